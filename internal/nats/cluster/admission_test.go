package cluster

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/nats/identity"
)

func TestAdmission(t *testing.T) {
	const upgraded = "0123456789abcdef.1.0"
	restored, again := string(identity.Journal(upgraded).Restored()), string(identity.Journal(upgraded).Restored())
	founded := string(identity.New())
	admitted := map[string][]string{
		empty:    {empty, unnamed},
		unnamed:  {empty, unnamed, upgraded},
		upgraded: {empty, unnamed, upgraded},
		restored: {empty, restored},
		again:    {empty, again},
		founded:  {empty, founded},
	}
	for own, want := range admitted {
		for other := range admitted {
			require.Equal(t, slices.Contains(want, other), admits(own, other), "%s is called by %s", own, other)
		}
	}
}
