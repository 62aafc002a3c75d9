package docs_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWalkthroughQuotesThePublisher(t *testing.T) {
	words := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	blocks := regexp.MustCompile("(?s)```go\n(.*?)```").FindAllStringSubmatch(readFiles(t, root+"docs/guides/walkthrough.md"), -1)
	require.NotEmpty(t, blocks)
	for _, block := range blocks {
		for excerpt := range strings.SplitSeq(block[1], "// …") {
			require.Contains(t, words(readFiles(t, root+"examples/publisher/main.go")), words(excerpt))
		}
	}
}
