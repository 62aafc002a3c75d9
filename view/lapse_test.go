package view_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Rule LeaseExpiry.
func TestClearCoversALeaseThatHasEnded(t *testing.T) {
	const (
		leads  = "join a; decide; confirm; "
		clears = "policy managed onRevoke=clear; " + leads
	)
	for story, keepsAddress := range map[string]bool{
		clears + "expired a":                     false,
		clears + "join b; pause; expired a":      false,
		clears + "overdue a; wait 10m":           true, // it may still renew its lease
		"takeover 11; " + clears + "expired a":   true,
		"policy managed; " + leads + "expired a": true,
	} {
		c := playScript(t, story+"; decide").web()
		require.Equal(t, keepsAddress, c.Leader() != nil, story)
		require.Equal(t, keepsAddress, c.Term != nil, "a term without an address must not resume: %s", story)
	}
}
