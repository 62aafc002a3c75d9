package jsonscan

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTooDeep(t *testing.T) {
	nested := func(n int) string { return strings.Repeat("[", n) + strings.Repeat("]", n) }
	for text, deep := range map[string]bool{
		"":                                     false,
		nested(MaxDepth):                       false,
		nested(MaxDepth + 1):                   true,
		strings.Repeat("[", MaxDepth+1):        true,
		strings.Repeat(`{"a":`, MaxDepth+1):    true,
		strings.Repeat("[],", 10*MaxDepth):     false,
		`"` + nested(MaxDepth+1) + `"`:         false,
		`"\"` + nested(MaxDepth+1) + `"`:       false,
		`"\\"` + nested(MaxDepth+1):            true,
		`["` + nested(MaxDepth+1) + `", [[]]]`: false,
	} {
		require.Equal(t, deep, TooDeep([]byte(text)), text)
	}
}
