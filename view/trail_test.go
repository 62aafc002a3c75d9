package view_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// A grant with a revoke in it is applied in two steps, and is still one record of the trail.
func TestAHandOverKeepsTheTrail(t *testing.T) {
	f := newTestJournal(t)
	f.view.KeepVerdicts()
	f.publish("rest", &journal.Grant{Candidate: "a", Session: "S1"})
	first := f.view.Sequence()
	f.append("g", "rest", "projector/p", &journal.Grant{
		Candidate: "b", Session: "S2", Revokes: &journal.Revoke{Session: "S1", Reason: "released"},
		Decision: &journal.Decision{Projector: 1, Seen: first},
	})

	verdict, _, _ := f.view.Trail().Verdicts.Get(first)
	require.Equal(t, view.Applied, verdict)
	require.Empty(t, f.view.Trail().TiesAfter(first))
}
