package jsonscan

import "bytes"

// MaxDepth is the maximum nesting depth of an event. Events need much less.
// JSON readers accept much more, so a reader also accepts a larger document
// that contains an event.
const MaxDepth = 64

// TooDeep reports whether a text nests deeper than [MaxDepth]. The text need
// not be valid JSON.
func TooDeep(text []byte) bool {
	// Fast path: most texts have too few brackets to nest that deep.
	if bytes.Count(text, []byte{'['})+bytes.Count(text, []byte{'{'}) <= MaxDepth {
		return false
	}

	depth, inString := 0, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case inString && c == '\\':
			i++ // skip the escaped character, which may be a quote
		case c == '"':
			inString = !inString
		case inString:
			// Brackets in a string don't count.
		case c == '[' || c == '{':
			depth++
			if depth > MaxDepth {
				return true
			}
		case c == ']' || c == '}':
			depth--
		}
	}
	return false
}
