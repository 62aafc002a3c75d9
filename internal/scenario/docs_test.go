package scenario

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestDocumentation runs the example of `journald help scenarios`, and checks that the help has every verb.
func TestDocumentation(t *testing.T) {
	help, err := os.ReadFile("../../cmd/journald/topics/scenarios.txt")
	require.NoError(t, err)
	s, err := Parse([]byte(strings.Split(string(help), "\n\n")[1]))
	require.NoError(t, err)
	require.NoError(t, Run(t.Context(), s, Options{}))
	for _, verb := range verbs() {
		require.Contains(t, string(help), "`"+verb+"`")
	}
}
