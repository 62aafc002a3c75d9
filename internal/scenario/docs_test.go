package scenario

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestDocumentation runs the example of docs/reference/scenarios.md, and checks that the
// page has every verb.
func TestDocumentation(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/scenarios.md")
	require.NoError(t, err)
	_, example, found := strings.Cut(string(page), "```yaml\n")
	require.True(t, found)
	example, _, _ = strings.Cut(example, "```")
	s, err := Parse([]byte(example))
	require.NoError(t, err)
	require.NoError(t, Run(t.Context(), s, Options{}))
	for _, verb := range verbs() {
		require.Contains(t, string(page), "`"+verb+"`")
	}
}
