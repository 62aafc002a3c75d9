package view_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// During YieldIgnored a new transfer replaces the yield, even if an older
// decision is recorded after it (rule YieldIgnored).
func TestTransferAfterIgnoredYield(t *testing.T) {
	f := newIgnoredYieldTest(t)
	f.transfer("web-3")
	first := f.decide()
	f.transfer("web-2") // before what was decided on the first is stored
	require.Equal(t, view.Stale, f.append(first).Verdict)

	second := f.decide()
	require.Equal(t, "web-2", second.Data.(*journal.Yield).To)
	require.NotEqual(t, first.ID, second.ID)
	require.Equal(t, view.Applied, f.append(second).Verdict)

	ended := f.decide()
	require.Equal(t, "clear", ended.Data.Kind())
	f.transfer("web-3") // before the end of the alert is stored
	require.Equal(t, view.Applied, f.append(ended).Verdict)
	third := f.decide()
	require.Equal(t, "web-3", third.Data.(*journal.Yield).To)
	require.Equal(t, view.Applied, f.append(third).Verdict)

	order := &journal.Transfer{To: "web-2", Order: newOrder()}
	require.Equal(t, view.Invalid, f.append(journal.Event{Source: "operator/alice", Data: order}).Verdict)
}

// ignoredYieldTest is a journal in which web-1 ignores its yield.
type ignoredYieldTest struct {
	t    *testing.T
	view *view.View
	now  time.Time
}

func newIgnoredYieldTest(t *testing.T) *ignoredYieldTest {
	t.Helper()
	f := &ignoredYieldTest{t: t, view: view.New(), now: epoch}
	f.view.Apply(&journal.Record{Sequence: 1, Time: epoch, Event: journal.Event{
		Source: "projector/p", Group: "_", Data: &journal.Takeover{Instance: "p", Rules: view.Rules},
	}})
	for _, name := range []string{"web-1", "web-2", "web-3"} {
		f.view.Apply(&journal.Record{Sequence: f.view.Sequence() + 1, Time: epoch, Event: journal.Event{
			ID: name, Source: "agent/" + name, Group: "g", Data: &journal.Join{Candidate: name, Incarnation: "1", Components: []string{"web"}},
		}})
		f.view.Apply(&journal.Record{Sequence: f.view.Sequence() + 1, Time: epoch, Event: journal.Event{
			Source: "agent/" + name, Group: "g",
			Data: &journal.Health{Candidate: name, Incarnation: "1", Check: "c", Run: 1, Status: "pass"},
		}})
	}
	f.append(journal.Event{Source: "watcher", Data: &journal.Grant{Candidate: "web-1", Session: "S1"}})
	f.append(journal.Event{Source: "web-1", Data: &journal.Confirm{Candidate: "web-1", Session: "S1", Address: "a"}})
	forHealth := &journal.Yield{Session: "S1", To: "web-2", Decision: journal.Decision{Projector: 1, Basis: f.view.Group("g").Version}}
	f.append(journal.Event{Source: "projector/p", Data: forHealth})
	f.now = f.now.Add(5 * time.Minute)
	raised := f.decide()
	require.Equal(t, "YieldIgnored", raised.Data.(*journal.Alert).Name)
	f.append(raised)
	return f
}

func (f *ignoredYieldTest) append(e journal.Event) view.Result {
	e.Group, e.Component = "g", "web"
	return f.view.Apply(&journal.Record{Sequence: f.view.Sequence() + 1, Time: f.now, Event: e})
}

func (f *ignoredYieldTest) transfer(to string) {
	f.t.Helper()
	e := journal.Event{ID: f.now.String() + to, Source: "operator/alice", Data: &journal.Transfer{To: to, Order: newOrder()}}
	f.now = f.now.Add(time.Millisecond)
	require.Equal(f.t, view.Applied, f.append(e).Verdict)
}

func (f *ignoredYieldTest) decide() journal.Event {
	f.t.Helper()
	f.view.RequeueGroup("g")
	all := f.view.Decide(f.now, emptyLiveness(), neverBusy)
	require.Len(f.t, all, 1)
	return all[0].Events("projector/p", 1, f.now)[0]
}

// After an outage of journald, the leader may ask before the expiry is recorded (rule Withdrawal).
func TestExpiredTransferIsInNoStanding(t *testing.T) {
	s := playScript(t, aLeads+"transfer b; decide")
	require.NotNil(t, s.group().YieldInForce(s.web(), s.web().Term.Yield.Since.Add(74*time.Second)))
	require.Nil(t, s.group().YieldInForce(s.web(), s.web().Term.Yield.Since.Add(75*time.Second)))
}
