package demo

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWalkthrough(t *testing.T) {
	var out strings.Builder
	require.NoError(t, Walkthrough(t.Context(), &out))
	requireNarrow(t, out.String())
	require.Regexp(t, `target is an object in memory.* web-2:8080 version 1 2\..* grant stale .* web-2:8080 version 1 3\.`+
		`.* NO ENTRY version 2 target web-2:8080 version 3 4\..* web-1:8080 .* 2 terms, 2 ignored events, 1 drift, 1 yield .* 0 violations`,
		strings.Join(strings.Fields(strings.ReplaceAll(out.String(), "http://", "")), " "))
}

// Without the newer term the late one wins, and the demo must not claim otherwise.
func TestWalkthroughChecksItsTarget(t *testing.T) {
	w, err := StartStory(t.Context(), t.Output(), inMemory())
	require.NoError(t, err)
	defer func() { require.NoError(t, w.Close()) }()
	require.ErrorIs(t, w.publishLate(t.Context()), ErrOutcome)
}
