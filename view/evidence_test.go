package view_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

func TestEvidenceOf64Sessions(t *testing.T) {
	s := playScript(t, "grant a S0; wait 1m; grant a S0; "+strings.Repeat("grant k$sequence S$sequence late=30s; ", 70))
	require.Len(t, s.web().Evidence.Claims, 64)
	require.Equal(t, "S0", s.web().Term.Session, "the last report of the newest term is never dropped")
}

func TestEvidenceOf1024EarlyComponents(t *testing.T) {
	s := playScript(t, "policy")
	for i := range 1025 {
		require.NoError(t, s.Play(fmt.Sprint("confirm a S1 in=c", i)))
	}
	require.NoError(t, s.Play("grant a S1 in=c0; grant a S1 in=c1"))
	require.False(t, s.group().Components["c0"].Term.Confirmed)
	require.True(t, s.group().Components["c1"].Term.Confirmed)
}

func TestEvidenceTakesNoMemoryAfterOrderlyTerms(t *testing.T) {
	for _, lines := range []string{
		"grant a S1; grant b S2 follows=S1",
		"grant a S1; again 2",
		"grant a S1; confirm b S2; revoke lost S2",
	} {
		require.Nil(t, playScript(t, lines).web().Evidence, lines)
	}
}

// Rule EarlyConfirm: one that can't take effect must not push out one that can.
func TestEvidenceHasOnlyConfirmsThatMayTakeEffect(t *testing.T) {
	for lines, want := range map[string][]uint64{
		"grant a S1":                                                       nil,
		"grant a S1; grant b S2; confirm a S1":                             {4},
		"grant a S1; grant b S2; confirm c S1":                             nil,
		"grant a S1; grant b S2; revoke lost S1; confirm a S1":             nil,
		"grant a S1; confirm; release; grant b S2":                         nil,
		"grant a S1; confirm; revoke; grant b S2; grant c S3":              nil,
		"takeover 5; grant a S1; confirm; grant b S2; confirm; takeover 6": {4},
	} {
		require.Equal(t, want, playScript(t, lines).web().Evidence.Sequences(), lines)
	}
}

func TestEvidenceWithoutACredibleTimeCountsAtItsArrival(t *testing.T) {
	for _, stated := range []time.Time{{}, epoch.AddDate(500, 0, 0)} {
		s := playScript(t, "grant a S1")
		e := journal.Event{ID: "second", Time: stated, Source: "candidate/b", Group: "g", Component: "web", Data: &journal.Grant{Candidate: "b", Session: "S2"}}
		require.Equal(t, view.Applied, s.View.Apply(&journal.Record{Sequence: 3, Time: epoch.Add(time.Second), Event: e}).Verdict)
	}
}

// Rule ReleasedFold.
func TestReleasedFoldBeginsWithTheFirstDifference(t *testing.T) {
	for lines, differs := range map[string]bool{
		"grant a S1; grant b S2":                      false,
		"grant a S1; grant b S2; wait 1s; grant a S1": true,
		"confirm a S1; grant a S1":                    true,
	} {
		s := playScript(t, "takeover 10; "+lines)
		require.Equal(t, differs, s.group().Released != nil, lines)
		require.NoError(t, s.Play("takeover 11"))
		require.Nil(t, s.group().Released, "rules 11 drop it")
		require.Nil(t, playScript(t, lines).group().Released, "and begin none")
	}
}

func TestEvidenceAfterAnUpgradeLacksForgottenSessions(t *testing.T) {
	s := playScript(t, "takeover 5; grant a A; grant b B; revoke; "+strings.Repeat("revoke lost S$sequence; ", 256)+"takeover 6")
	require.Nil(t, s.web().Evidence)
}
