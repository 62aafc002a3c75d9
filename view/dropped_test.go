package view_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// See rule OrderDropped.
func TestDroppedOrdersRaiseAnAlert(t *testing.T) {
	alice := journal.Order{Actor: "alice", Reason: "test"}
	schedule := &journal.Schedule{At: epoch.Add(time.Minute), To: "b", Force: true, Order: alice}
	leave := &journal.Leave{Candidate: "b", Incarnation: "1"}
	strict := policy.Default()
	strict.Approvals.Orders = []string{"pause"}
	for want, events := range map[string][]journal.Data{
		"a scheduled transfer was dropped at [^ ]+Z: b has not joined for this component": {schedule, leave},
		"a transfer was dropped at [^ ]+Z: b has not joined for this component": {
			&journal.Transfer{To: "b", Force: true, Order: alice}, leave,
		},
		"an order was dropped at [^ ]+Z: nobody approved it in time": {&journal.Policy{Policy: strict, Order: alice}, &journal.Pause{Order: alice}},
		"": {schedule, &journal.Reject{Sequence: 5, Order: alice}},
	} {
		v, now := view.New(), epoch
		apply := func(e journal.Event) { v.Apply(&journal.Record{Sequence: v.Sequence() + 1, Time: now, Event: e}) }
		for i, data := range append([]journal.Data{
			&journal.Takeover{Rules: view.Rules},
			&journal.Join{Candidate: "a", Incarnation: "1", Components: []string{"web"}},
			&journal.Join{Candidate: "b", Incarnation: "1", Components: []string{"web"}},
			&journal.Grant{Candidate: "a", Session: "S1"},
		}, events...) {
			component := map[string]string{"grant": "web", "schedule": "web", "transfer": "web", "reject": "web"}[data.Kind()]
			apply(journal.Event{ID: strconv.Itoa(i), Source: journal.SourceOf(data), Group: "g", Component: component, Data: data})
		}

		var raised string
		for ; now.Before(epoch.Add(3 * time.Hour)); now = now.Add(time.Minute) {
			for _, p := range v.Decide(now, view.Liveness{}, neverBusy) {
				if alert, ok := p.Data[0].(*journal.Alert); ok && alert.Name == "OrderDropped" {
					raised += alert.Reason
				}
				apply(p.Events("projector/p", 1, now)[0])
			}
		}
		require.Regexp(t, "^"+want+"$", raised)
		require.NotContains(t, stateOf(t, v), "OrderDropped", "it ends by itself")
	}
}
