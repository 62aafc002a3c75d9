package report

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFurtherNameFitsIntoAnEvent(t *testing.T) {
	nameFor := func(pod, lease string) string {
		return (&member{config: Config{Candidate: pod, Component: "leases/" + lease}}).furtherName()
	}
	require.Equal(t, "web-0:lease:jobs", nameFor("web-0", "jobs"))
	pod, lease := strings.Repeat("p", 63), strings.Repeat("l", 100)
	require.Len(t, nameFor(pod, lease+"1"), maxName)
	require.NotEqual(t, nameFor(pod, lease+"1"), nameFor(pod, lease+"2"))
}
