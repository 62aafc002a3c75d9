package projector

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

func TestBucketShowsAGrantOfABatchWithItsConfirmation(t *testing.T) {
	h, rules := newHarness(t), policy.Default()
	rules.Election, rules.Balance = policy.Managed, policy.Even
	core := h.start(Settings{Defaults: rules})
	core.opts.Leaders = true
	join := journal.Event{
		ID: "join", Source: "candidate/a", Group: "g", Time: h.now,
		Data: &journal.Join{Candidate: "a", Incarnation: "1", Components: []string{"prompt", "slow"}},
	}
	require.NoError(t, join.SetAttribute(journal.RulesAttribute, "4"))
	h.append(join)
	h.run()
	require.Empty(t, core.writes)

	session := core.View().Group("g").Components["prompt"].Term.Session
	h.report("prompt", &journal.Confirm{Session: session, Candidate: "a", Address: "http://a", Attempt: 1})
	require.Len(t, core.writes, 1)
	require.Equal(t, "confirmed", core.writes[0].Document.Entries["prompt"].Phase)

	h.advance(confirmWait)
	require.Len(t, core.writes, 2)
	require.Equal(t, "granted", core.writes[1].Document.Entries["slow"].Phase)
}
