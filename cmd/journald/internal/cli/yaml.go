package cli

import (
	"bytes"
	"regexp"
	"strconv"

	"encoding/json/jsontext"

	"github.com/goccy/go-yaml/token"
)

// toYAML converts a JSON value to block-style YAML. It translates token by
// token, so members keep their order and numbers their exact digits. For
// example, {"a":{"b":1},"c":[{"d":2,"e":[]}]} becomes:
//
//	a:
//	  b: 1
//	c:
//	- d: 2
//	  e: []
func toYAML(value jsontext.Value) ([]byte, error) {
	const noIndent = ""
	w := &yamlWriter{in: jsontext.NewDecoder(bytes.NewReader(value))}
	err := w.value(documentStart, noIndent)
	return w.out.Bytes(), err
}

// yamlWriter reads JSON and writes it as YAML.
type yamlWriter struct {
	in  *jsontext.Decoder
	out bytes.Buffer
}

// yamlPosition is the place where a value begins. It decides the layout: a
// nested block starts on a new line only after a key.
type yamlPosition int

const (
	documentStart yamlPosition = iota
	afterDash                  // the output ends in "- "
	afterKey                   // the output ends in "key:"
)

// value translates the next JSON value, and ends the line. indent is the
// indentation of the enclosing block.
func (w *yamlWriter) value(at yamlPosition, indent string) error {
	t, err := w.in.ReadToken()
	if err != nil {
		return err
	}

	text := t.String()
	switch t.Kind() {
	case '{', '[':
		if !w.atEnd() {
			return w.members(t.Kind() == '{', at, indent)
		}
		// An empty object or list has no block form.
		text = map[jsontext.Kind]string{'{': "{}", '[': "[]"}[t.Kind()]
		if _, err := w.in.ReadToken(); err != nil {
			return err
		}
	case '"':
		text = yamlString(text)
	}

	if at == afterKey {
		text = " " + text
	}
	w.out.WriteString(text + "\n")
	return nil
}

// atEnd reports whether the object or list has no more members.
func (w *yamlWriter) atEnd() bool {
	next := w.in.PeekKind()
	failed := next == 0 // the next ReadToken returns the error
	return next == '}' || next == ']' || failed
}

// members writes the members of an object or a list, each on its own line. The
// first one stays on the line of a dash.
func (w *yamlWriter) members(isObject bool, at yamlPosition, indent string) error {
	if at == afterKey {
		w.out.WriteString("\n")
	}

	// An object is indented below its key, while a list stays level with it.
	if at == afterKey && isObject {
		indent += "  "
	}

	for sameLine := at != afterKey; !w.atEnd(); sameLine = false {
		if !sameLine {
			w.out.WriteString(indent)
		}
		if !isObject {
			w.out.WriteString("- ")
			if err := w.value(afterDash, indent+"  "); err != nil {
				return err
			}
			continue
		}

		key, err := w.in.ReadToken()
		if err != nil {
			return err
		}

		w.out.WriteString(yamlString(key.String()) + ":")
		if err := w.value(afterKey, indent); err != nil {
			return err
		}
	}
	_, err := w.in.ReadToken() // the closing bracket
	return err
}

var (
	// plainText matches strings with only characters that may appear unquoted.
	// Some of them, such as "true" and "12", still need quotes.
	plainText = regexp.MustCompile(`^[A-Za-z0-9_./(][A-Za-z0-9 _./:@+,;()=-]*$`)

	// numberLike matches strings that a parser may read as numbers, such as 1e3
	// or, in YAML 1.1, 12:30.
	numberLike = regexp.MustCompile(`^([0-9_.]+([eE][-+_0-9]+|(:[0-5]?[0-9])+[0-9_.]*)?|0[A-Za-z][0-9A-Fa-f_]+)$`)
)

// yamlString returns a string as it is if every YAML parser reads it as the same
// string, or else with quotes and escapes.
func yamlString(s string) string {
	if plainText.MatchString(s) && !numberLike.MatchString(s) && !token.IsNeedQuoted(s) {
		return s
	}
	return strconv.Quote(s)
}
