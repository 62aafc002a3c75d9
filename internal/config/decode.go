package config

import (
	"encoding"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"github.com/leadership-journal/journald/internal/lib/duration"
	"github.com/leadership-journal/journald/internal/lib/nearest"
	"github.com/leadership-journal/journald/policy"
)

// decoder decodes a YAML syntax tree into a struct by reflection. Unlike a
// plain Unmarshal, it remembers the line on which each value was set, and it
// continues after an error, so that all problems can be reported at once.
//
// The decoding methods take the node n, the destination v, and the key of the
// value, which is its path from the root, such as groups[2].policy.lease. A
// struct field that the file does not mention keeps its current value; this is
// how defaults work.
type decoder struct {
	file    string // base name, for messages
	example string // command that prints an example of the file
	// unsupportedKey returns the message for a key that is planned but not
	// implemented, in place of the usual one for an unknown key.
	unsupportedKey func(path string) (message string, ok bool)

	origins  map[string]Origin // where each key was set
	problems Problems
	defaults policy.Policy       // initial policy of each group
	anchors  map[string]ast.Node // YAML anchors (&name) seen so far
}

func (d *decoder) fail(n ast.Node, key, format string, args ...any) {
	d.problems = append(d.problems, &Problem{
		From: d.position(n),
		Key:  key,
		Text: fmt.Sprintf(format, args...),
	})
}

// position returns the place of a node as FILE:LINE.
func (d *decoder) position(n ast.Node) string {
	return fmt.Sprintf("%s:%d", d.file, n.GetToken().Position.Line)
}

func (d *decoder) recordOrigin(n ast.Node, key string) {
	d.origins[key] = Origin{Kind: FromFile, Detail: d.position(n)}
}

const undefinedAlias = "is an alias without an anchor before it"

// value decodes a YAML node into v, which already has the default value.
func (d *decoder) value(n ast.Node, key string, v reflect.Value) {
	original := n
	if n = d.resolve(n); n == nil {
		d.fail(original, key, undefinedAlias)
		return
	}
	if _, ok := n.(*ast.NullNode); ok {
		// A key without a value keeps the default. In a rule that would be all
		// groups, so there it is a list whose entries were removed.
		if v.Kind() == reflect.Slice && strings.HasPrefix(key, "auth.rules[") {
			v.Set(reflect.MakeSlice(v.Type(), 0, 0))
		}
		return
	}
	d.recordOrigin(n, key)

	// Types with their own syntax, such as sizes and durations, parse
	// themselves.
	switch target := v.Addr().Interface().(type) {
	case encoding.TextUnmarshaler:
		d.text(n, key, target)
		return
	case json.Unmarshaler:
		d.json(n, key, target)
		return
	}

	switch v.Kind() {
	case reflect.Struct:
		d.structure(n, key, v)
	case reflect.Slice:
		d.list(n, key, v)
	case reflect.Map:
		d.stringMap(n, key, v)
	default:
		d.scalar(n, key, v)
	}
}

// maxIndirections bounds resolve, so that it ends even if aliases form a cycle.
const maxIndirections = 100

// resolve strips anchors and tags from a node and follows aliases, recording
// the anchors that it passes. It returns nil for an alias without an anchor.
func (d *decoder) resolve(n ast.Node) ast.Node {
	for range maxIndirections {
		switch x := n.(type) {
		case *ast.AnchorNode:
			d.anchors[x.Name.GetToken().Value] = x.Value
			n = x.Value
		case *ast.AliasNode:
			n = d.anchors[x.Value.GetToken().Value]
		case *ast.TagNode:
			n = x.Value
		default:
			return n
		}
	}
	return n
}

// structure decodes a YAML map into a struct. Unknown and repeated keys are
// errors.
func (d *decoder) structure(n ast.Node, key string, v reflect.Value) {
	entries, ok := mapping(n)
	if !ok {
		d.fail(n, key, "is %s where a map is wanted", actualType(n))
		return
	}

	fields := fieldsOf(v.Type())
	seen := map[string]bool{}
	for _, e := range entries {
		name := e.Key.GetToken().Value
		path := join(key, name)
		index, known := fields.index[name]
		switch {
		case seen[name]:
			d.fail(e.Key, path, "is set twice")
		case !known:
			d.unknown(e.Key, path, name, fields.names)
		default:
			d.value(e.Value, path, v.Field(index))
		}
		seen[name] = true
	}
}

// unknown reports an unknown key. It suggests a similar one, or else lists the
// valid keys.
func (d *decoder) unknown(n ast.Node, path, name string, known []string) {
	if message, ok := d.unsupportedKey(path); ok {
		d.fail(n, path, "%s", message)
		return
	}
	hint := nearest.Hint(name, known)
	if hint == "" {
		hint = "; known are " + strings.Join(known, ", ")
	}
	d.fail(n, path, "is not a known key%s", hint)
}

// plannedKey returns the message for a setting that is planned, but does not
// exist in this version.
func plannedKey(path string) (string, bool) {
	if path == "partitions" {
		return "is not in this version, which keeps the journal in one partition; remove it", true
	}
	return "", false
}

// list decodes a YAML sequence. It replaces the default slice rather than
// appending to it.
func (d *decoder) list(n ast.Node, key string, v reflect.Value) {
	sequence, ok := n.(*ast.SequenceNode)
	if !ok {
		d.fail(n, key, "is %s where a list is wanted", actualType(n))
		return
	}

	list := reflect.MakeSlice(v.Type(), len(sequence.Values), len(sequence.Values))
	for i, element := range sequence.Values {
		elementKey := fmt.Sprintf("%s[%d]", key, i)
		// A group inherits the default policy and overrides parts of it.
		if g, ok := list.Index(i).Addr().Interface().(*Group); ok {
			g.Policy = d.defaults
		}
		d.value(element, elementKey, list.Index(i))
	}
	v.Set(list)
}

// stringMap decodes a map that may have any keys.
func (d *decoder) stringMap(n ast.Node, key string, v reflect.Value) {
	entries, ok := mapping(n)
	if !ok {
		d.fail(n, key, "is %s where a map is wanted", actualType(n))
		return
	}

	decoded := reflect.MakeMap(v.Type())
	for _, e := range entries {
		name := e.Key.GetToken().Value
		element := reflect.New(v.Type().Elem()).Elem()
		d.value(e.Value, join(key, name), element)
		decoded.SetMapIndex(reflect.ValueOf(name), element)
	}
	v.Set(decoded)
}

// scalar decodes a string, a boolean or a number. The only conversion is from
// an integer to a float; in particular, a number is not accepted as a string.
func (d *decoder) scalar(n ast.Node, key string, v reflect.Value) {
	if word, ok := wordWithColon(n); ok && v.Kind() == reflect.String {
		v.SetString(word)
		return
	}

	switch x := n.(type) {
	case *ast.StringNode:
		if v.Kind() == reflect.String {
			v.SetString(x.Value)
			return
		}
	case *ast.LiteralNode:
		if v.Kind() == reflect.String {
			v.SetString(x.Value.Value)
			return
		}
	case *ast.BoolNode:
		if v.Kind() == reflect.Bool {
			v.SetBool(x.Value)
			return
		}
	case *ast.IntegerNode:
		number, ok := integer(x)
		if ok && v.CanInt() {
			v.SetInt(number)
			return
		}
		if ok && v.CanFloat() {
			v.SetFloat(float64(number))
			return
		}
	case *ast.FloatNode:
		if v.CanFloat() {
			v.SetFloat(x.Value)
			return
		}
	}
	d.fail(n, key, "is %s where %s is wanted", actualType(n), expectedType(v))
}

// wordWithColon recovers a string such as token:alice that was parsed as a map
// with one entry. The parser makes this mistake within braces, although YAML
// requires a space after the colon of a key.
func wordWithColon(n ast.Node) (string, bool) {
	entries, _ := mapping(n)
	if len(entries) != 1 || n.GetToken().Value == "{" {
		return "", false
	}

	e := entries[0]
	_, isScalar := e.Value.(ast.ScalarNode)
	key, value := e.Key.GetToken(), e.Value.GetToken()
	// Origin is the source text of a token. It differs from Value if the token
	// is quoted, or if a space follows the colon as in a real map.
	isPlain := strings.TrimSpace(key.Origin) == key.Value && strings.TrimRight(value.Origin,
		" \r\n") == value.Value
	return key.Value + ":" + value.Value, isScalar && isPlain
}

// integer returns the value of n, and whether it fits into an int64.
func integer(n *ast.IntegerNode) (int64, bool) {
	switch x := n.Value.(type) {
	case int64:
		return x, true
	case uint64:
		return int64(x), x <= math.MaxInt64
	}
	return 0, false
}

// text decodes a string or a number by calling UnmarshalText.
func (d *decoder) text(n ast.Node, key string, target encoding.TextUnmarshaler) {
	switch n.(type) {
	case *ast.StringNode, *ast.IntegerNode, *ast.FloatNode:
		if err := setText(target, n.GetToken().Value); err != nil {
			d.fail(n, key, "%s", err)
		}
	default:
		d.fail(n, key, "is %s where a word is wanted", actualType(n))
	}
}

// json decodes a scalar, a list of texts or a flat map of scalars, by converting
// it to JSON strings and calling UnmarshalJSON.
func (d *decoder) json(n ast.Node, key string, target json.Unmarshaler) {
	var plain any = n.GetToken().Value
	if _, ok := n.(*ast.SequenceNode); ok {
		var words []string
		before := len(d.problems)
		if d.list(n, key, reflect.ValueOf(&words).Elem()); len(d.problems) > before {
			return
		}
		plain = words
	}
	if entries, ok := mapping(n); ok {
		words := map[string]string{}
		for _, e := range entries {
			name := e.Key.GetToken().Value
			value := d.resolve(e.Value)
			if value == nil {
				d.fail(e.Value, join(key, name), undefinedAlias)
				return
			}
			words[name] = value.GetToken().Value
		}
		plain = words
	}

	text, err := json.Marshal(plain)
	if err == nil {
		err = target.UnmarshalJSON(text)
	}
	if err != nil {
		d.fail(n, key, "%s", err)
	}
}

// mapping returns the entries of n, and false if n is not a map.
func mapping(n ast.Node) ([]*ast.MappingValueNode, bool) {
	switch x := n.(type) {
	case *ast.MappingNode:
		return x.Values, true
	case *ast.MappingValueNode:
		return []*ast.MappingValueNode{x}, true
	}
	return nil, false
}

// actualType describes a node for an error message.
func actualType(n ast.Node) string {
	switch x := n.(type) {
	case *ast.MappingNode, *ast.MappingValueNode:
		return "a map"
	case *ast.SequenceNode:
		return "a list"
	case *ast.StringNode:
		return fmt.Sprintf("the text %q", x.Value)
	}
	return n.GetToken().Value
}

func expectedType(v reflect.Value) string {
	switch {
	case v.Kind() == reflect.Bool:
		return "true or false"
	case v.CanInt():
		return "a whole number"
	case v.CanFloat():
		return "a number"
	}
	return "a text (put it in quotes)"
}

// fields lists the YAML keys of a struct in declaration order, and maps each
// key to the index of its field.
type fields struct {
	names []string
	index map[string]int
}

func fieldsOf(t reflect.Type) fields {
	f := fields{index: map[string]int{}}
	for i := range t.NumField() {
		name, _, _ := strings.Cut(t.Field(i).Tag.Get("json"), ",")
		f.names = append(f.names, name)
		f.index[name] = i
	}
	return f
}

// rootKey is the key of the whole document.
const rootKey = ""

// join returns the key of the entry name in the section at key.
func join(key, name string) string {
	if key == rootKey {
		return name
	}
	return key + "." + name
}

// setText calls UnmarshalText. A duration may also have days and weeks.
func setText(target encoding.TextUnmarshaler, text string) error {
	if _, isDuration := target.(*policy.Duration); isDuration {
		if d, err := duration.Parse(text); err == nil {
			text = d.String()
		}
	}
	return target.UnmarshalText([]byte(text))
}
