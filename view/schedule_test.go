package view_test

import (
	"errors"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// Stored decisions count on the versions of a fold that can't read a schedule, and sees
// no decision in a transfer, also if a record overtakes the scheduled one.
func TestAScheduleKeepsTheVersionsOfOlderRules(t *testing.T) {
	alice := journal.Order{Actor: "alice", Reason: "test"}
	for name, c := range map[string]struct {
		approvals []string
		overtakes journal.Data
		verdict   view.Verdict
	}{
		"alone":     {verdict: view.Applied},
		"approvals": {approvals: []string{"transfer"}, verdict: view.Applied},
		"canceled":  {overtakes: &journal.Reject{Sequence: 5, Order: alice}, verdict: view.Void},
		"overtaken": {overtakes: &journal.Confirm{Session: "S1", Candidate: "a", Address: "a", Attempt: 1}, verdict: view.Void},
	} {
		t.Run(name, func(t *testing.T) {
			current, released, now := view.New(), view.New(), epoch
			add := func(component string, data journal.Data) view.Verdict {
				r := journal.Record{Sequence: current.Sequence() + 1, Time: now}
				r.Event = journal.Event{ID: strconv.FormatUint(r.Sequence, 10), Source: journal.SourceOf(data), Group: "g", Component: component, Data: data}
				result := current.Apply(&r)
				switch d := data.(type) {
				case *journal.Takeover:
					r.Event.Data = &journal.Takeover{Rules: 2}
				case *journal.Schedule:
					r.Err = errors.New("unknown kind")
				case *journal.Transfer:
					r.Event.Data = &journal.Transfer{To: d.To, Force: d.Force, Order: d.Order}
				}
				if released.Apply(&r); result.Group != nil {
					require.Equal(t, released.Group("g").Version, result.Group.Version, data.Kind())
				}
				return result.Verdict
			}
			add("", &journal.Takeover{Rules: 10})
			add("", &journal.Join{Candidate: "a", Incarnation: "1", Components: []string{"web"}})
			add("", &journal.Join{Candidate: "b", Incarnation: "1", Components: []string{"web"}})
			add("web", &journal.Grant{Candidate: "a", Session: "S1"})
			require.Equal(t, view.Applied, add("web", &journal.Schedule{At: now.Add(time.Second), To: "b", Force: true, Order: alice}))
			p := policy.Default()
			p.Approvals.Orders = c.approvals
			add("", &journal.Policy{Policy: p, Order: alice})

			now = now.Add(time.Second)
			transfer := current.Decide(now, view.Liveness{}, neverBusy)[0].Events("projector/p", 1, now)[0].Data
			if c.overtakes != nil {
				require.Equal(t, view.Applied, add("web", c.overtakes))
			}
			require.Equal(t, c.verdict, add("web", transfer))
			require.Equal(t, name == "overtaken", current.Group("g").Components["web"].Schedule() != nil, "it is tried again")
		})
	}
}
