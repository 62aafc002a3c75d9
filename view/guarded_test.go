package view_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

func TestLateWithdrawalOfAStoppedSystemIsVoid(t *testing.T) {
	s := newStoryPlayer(t, view.Rules)
	s.append(journal.Event{Source: "projector/p", Group: "_", Data: &journal.Takeover{Instance: "p", Rules: view.Rules}})
	for _, line := range []string{
		"policy authority=backend targets=cm:guarded",
		"watch rest cm 5 S1@a holder=jm-1",
		"watch rest cm 6 nothing",
		"revoke rest S1",
		"wait 6s",
	} {
		s.playLine(line)
	}
	output := s.playLine("before grant rest jm-2 S2")
	require.Contains(t, strings.Join(output, "\n"), "withdraw\n8 void")

	// A withdrawal without a basis is valid in older journals.
	old := s.records[len(s.records)-1].Event
	old.Data = &journal.Withdraw{Session: "S1", Reason: "stopped"}
	require.NoError(t, old.Validate())
}
