package config

import "bytes"

// maxDepth is the maximum nesting depth of brackets in a file. Configurations
// need six levels. The limit is necessary because the memory of the YAML parser
// grows with the square of the depth.
const maxDepth = 100

// bracketDepth returns the maximum nesting depth of [ and {, ignoring quoted
// strings and comments. It has to run before the parser, so it only
// approximates YAML's syntax.
func bracketDepth(text []byte) (deepest int) {
	depth := 0
	previous := byte('\n')
	for i := 0; i < len(text); i++ {
		c := text[i]
		switch {
		case c == '[' || c == '{':
			depth++
			deepest = max(deepest, depth)
		case c == ']' || c == '}':
			depth = max(depth-1, 0)
		case c == '#' && bytes.IndexByte([]byte(" \t\n"), previous) >= 0:
			// Skip the comment.
			i += max(bytes.IndexByte(text[i:], '\n'), 0)
		case (c == '"' || c == '\'') && bytes.IndexByte([]byte(" \t\n[{,:-"), previous) >= 0:
			// Skip to the closing quote. A quote opens a string only at the
			// start of a value; elsewhere it is part of a word, as in it's.
			i += bytes.IndexByte(text[i+1:], c) + 1
		}
		previous = text[i]
	}
	return deepest
}
