// Package yamltext checks a YAML text before it is parsed, for mistakes that
// the parser would choke on or report badly.
package yamltext

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/token"
)

// The parser keeps the whole path of each node, such as $.groups[0].name. So
// its memory grows with the square of the depth, and with the length of a key
// times the nodes below it. Configurations need six levels.
const (
	maxDepth      = 100
	maxPathLength = 1024 // bytes of the keys that lead to a value
)

// Fault is a mistake in a text.
type Fault struct {
	Line int
	Text string
}

// Error returns the line and the text.
func (f *Fault) Error() string { return fmt.Sprintf("line %d: %s", f.Line, f.Text) }

// Check returns the first fault of a text, or nil.
func Check(text []byte) *Fault {
	var open nesting
	for _, t := range lexer.Tokenize(string(text)) {
		problem := open.advance(t)
		if space, ok := strangeSpace(t); ok {
			problem = fmt.Sprintf("has the character %U, which looks like a space but is none; replace it, or put the text in quotes", space)
		}
		if problem != "" {
			return &Fault{Line: t.Position.Line, Text: problem}
		}
	}
	return nil
}

// nesting has the collections that are open, the outermost first.
type nesting []level

type level struct {
	column     int  // of the entries of a block
	isFlow     bool // it is in brackets
	pathLength int  // of the keys up to and including that of its current entry
}

// advance opens and closes the collections at a token. It returns the exceeded
// limit, or "".
func (n *nesting) advance(t *token.Token) (problem string) {
	switch t.Type {
	case token.SequenceStartType, token.MappingStartType:
		*n = append(*n, level{isFlow: true, pathLength: n.pathLength()})
	case token.CollectEntryType:
		n.closeBlocks(0)
	case token.SequenceEndType, token.MappingEndType:
		n.closeBlocks(0)
		*n = (*n)[:max(len(*n)-1, 0)]
	case token.SequenceEntryType, token.MappingKeyType:
		// A list may stand in the column of its key, and is within it still.
		n.openEntry(t.Position.Column+1, "")
	case token.MappingValueType:
		if key := t.Prev; key != nil {
			n.openEntry(key.Position.Column, key.Value)
		}
	}

	switch {
	case len(*n) > maxDepth:
		return fmt.Sprintf("is nested more than %d levels deep", maxDepth)
	case n.pathLength() > maxPathLength:
		return fmt.Sprintf("has a key that is longer than %d bytes, together with those above it", maxPathLength)
	}
	return ""
}

func (n *nesting) openEntry(column int, key string) {
	n.closeBlocks(column)
	*n = append(*n, level{column: column, pathLength: n.pathLength() + len(key)})
}

// closeBlocks ends the entries at or right of a column, up to an open bracket.
func (n *nesting) closeBlocks(column int) {
	for last := len(*n) - 1; last >= 0 && !(*n)[last].isFlow && (*n)[last].column >= column; last-- {
		*n = (*n)[:last]
	}
}

func (n *nesting) pathLength() int {
	if len(*n) == 0 {
		return 0
	}
	return (*n)[len(*n)-1].pathLength
}

// strangeSpace returns a character such as the no-break space, if it stands
// where a space was meant. Copying from a web page leaves those. YAML takes them
// for letters, and they are left alone within a text.
func strangeSpace(t *token.Token) (space rune, found bool) {
	if previous := t.PreviousType(); t.Type != token.StringType || previous == token.LiteralType || previous == token.FoldedType {
		return 0, false
	}
	isValue := t.PreviousType() == token.MappingValueType && t.Prev.Position.Line == t.Position.Line
	for i, r := range t.Value {
		if r <= unicode.MaxASCII || (!unicode.Is(unicode.Zs, r) && r != '\u200b' && r != '\ufeff') {
			continue
		}
		before, isLast := t.Value[:i], i+len(string(r)) == len(t.Value)
		if i == 0 || isLast || (!isValue && (before == "-" || strings.HasSuffix(before, ":"))) {
			return r, true
		}
	}
	return 0, false
}
