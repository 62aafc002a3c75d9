//go:build !race

package view_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/leadership-journal/journald/internal/sim"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/replay/verify"
	"github.com/leadership-journal/journald/replay/whatif"
	"github.com/leadership-journal/journald/view"
)

// publishers says what the grants of a true history carry.
type publishers struct {
	revisions, follows bool
	skew               time.Duration // each clock is right, or off by this in either direction
}

// trueHistory is a series of terms that never overlap, with its events in the order of arrival.
type trueHistory struct {
	publishers
	t          *rapid.T
	random     *rand.Rand
	now        time.Time
	maxDelay   time.Duration
	clocks     [3]time.Duration
	holders    []int // by term
	attempts   uint64
	deliveries []delivery

	view    *view.View
	records []journal.Record
}

type delivery struct {
	at    time.Time
	event journal.Event
}

func newTrueHistory(t *rapid.T, p publishers) *trueHistory {
	h := &trueHistory{publishers: p, t: t, now: epoch, view: view.New()}
	h.random = rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
	h.maxDelay = rapid.SampledFrom([]time.Duration{time.Second, 30 * time.Second, 5 * time.Minute}).Draw(t, "delay")
	for i := range h.clocks {
		h.clocks[i] = time.Duration(h.random.IntN(3)-1) * p.skew
	}
	h.apply(delivery{h.now, journal.Event{ID: "t", Source: "projector/p", Group: "_", Data: &journal.Takeover{Instance: "p", Rules: view.Rules}}})

	pace := rapid.SampledFrom([]time.Duration{20 * time.Millisecond, 20 * time.Second}).Draw(t, "pace")
	for term := range rapid.IntRange(2, 16).Draw(t, "terms") {
		if term > 0 && h.random.IntN(2) == 0 { // otherwise it was killed
			h.send(&journal.Revoke{Session: sessionOf(term - 1), Reason: "lost"})
		}
		h.holders = append(h.holders, h.random.IntN(len(h.clocks)))
		for range 1 + h.random.IntN(3) {
			h.now = h.now.Add(h.upTo(pace))
			h.report()
		}
	}
	return h
}

func sessionOf(term int) string { return fmt.Sprintf("S%02d", term) }

func (h *trueHistory) upTo(d time.Duration) time.Duration {
	return time.Duration(1 + h.random.Int64N(int64(d)))
}

// report sends the grant and the confirm of the last term.
func (h *trueHistory) report() {
	term := len(h.holders) - 1
	grant := &journal.Grant{Candidate: fmt.Sprint("k", h.holders[term]), Session: sessionOf(term)}
	if h.revisions {
		grant.Lock = &journal.Lock{Kind: "lease", Revision: uint64(100 + term)}
	}
	if h.follows {
		grant.Follows = sessionOf(term - 1)
	}
	h.attempts++
	h.send(grant)
	h.send(&journal.Confirm{Candidate: grant.Candidate, Session: grant.Session, Address: "http://" + grant.Candidate, Attempt: h.attempts})
}

// send delivers an event up to three times, each with a delay of its own.
func (h *trueHistory) send(data journal.Data) {
	e := journal.Event{
		ID: fmt.Sprint(data.Kind(), h.attempts), Source: "candidate/k", Group: "g", Component: "web",
		Time: h.now.Add(h.clocks[h.holders[len(h.holders)-1]]), Data: data,
	}
	for range 1 + h.random.IntN(5)/2 {
		h.deliveries = append(h.deliveries, delivery{h.now.Add(h.upTo(h.maxDelay)), e})
	}
}

// deliver applies what was sent, with journald's decisions, and returns the sessions that targets had to show.
func (h *trueHistory) deliver() (shown []string) {
	slices.SortStableFunc(h.deliveries, func(a, b delivery) int { return a.at.Compare(b.at) })
	for _, d := range h.deliveries {
		if c := h.apply(d).Component; c.Leader() != nil {
			shown = append(shown, c.Leader().Session)
		}
		for _, p := range h.view.Decide(d.at, emptyLiveness(), neverBusy) {
			e := p.Events("projector/p", 1, d.at)[0]
			require.Equal(h.t, view.Applied, h.apply(delivery{d.at, e}).Verdict)
		}
	}
	h.deliveries, h.now = nil, h.view.Time()
	h.view = restoreCopy(h.t, h.view)
	return slices.Compact(shown)
}

func (h *trueHistory) apply(d delivery) view.Result {
	r := newRecord(h.t, h.view.Sequence()+1, d.at, d.event)
	h.records = append(h.records, r)
	var foreseen view.Precedence
	if grant, ok := d.event.Data.(*journal.Grant); ok {
		foreseen = cmp.Or(h.view.Component("g", "web"), &view.Component{}).PrecedenceOf(grant.Lock)
	}
	result := h.view.Apply(&r)
	isOutranked, isDoubted := strings.Contains(result.Reason, "is below"), strings.Contains(result.Reason, "must report again")
	require.False(h.t, foreseen.Wins && (isOutranked || isDoubted) || isOutranked && !foreseen.IsLower, "%+v: %s", foreseen, result.Reason)
	h.t.Logf("%s %s %s %s: %s %s", d.at.Sub(epoch), d.event.ID, journal.SessionOf(d.event.Data), d.event.Time.Sub(epoch), result.Verdict, result.Reason)
	return result
}

func (h *trueHistory) requireLastLeads() {
	c, last := h.view.Component("g", "web"), sessionOf(len(h.holders)-1)
	require.Equal(h.t, "confirmed", c.Phase())
	require.Equal(h.t, []string{last, last}, []string{c.Term.Session, c.Leader().Session})

	// An auditor finds the same leader, and every decision in order.
	var confirmed string
	timeline := replay.NewTimeline(replay.Options{Emit: func(e *replay.Entry) error {
		if e.Address != "" {
			confirmed = e.Session
		}
		return nil
	}})
	for i := range h.records {
		require.NoError(h.t, timeline.Add(&h.records[i]))
	}
	require.Equal(h.t, last, confirmed)
	_, err := verify.Run(h.t.Context(), sim.Records(h.records), verify.Options{Report: func(v verify.Violation) {
		require.Fail(h.t, v.Rule, v.Detail)
	}})
	require.NoError(h.t, err)
	_, err = whatif.Run(h.t.Context(), sim.Records(h.records), whatif.Options{})
	require.NoError(h.t, err)
}

// reportAgain delivers the leader's next report promptly.
func (h *trueHistory) reportAgain() {
	h.now, h.maxDelay = h.now.Add(time.Second+h.upTo(time.Minute)), 50*time.Millisecond
	h.report()
	h.deliver()
}

// TestOrderOfArrivalDoesNotMatter checks invariant NoReturn.
func TestOrderOfArrivalDoesNotMatter(t *testing.T) {
	for name, p := range map[string]publishers{
		"revisions":              {revisions: true},
		"revisions, wrong clock": {revisions: true, skew: time.Hour},
		"follows":                {follows: true},
		"both":                   {revisions: true, follows: true},
	} {
		t.Run(name, rapid.MakeCheck(func(t *rapid.T) {
			h := newTrueHistory(t, p)
			shown := h.deliver()
			require.True(t, slices.IsSorted(shown), "targets have returned to an earlier term: %v", shown)
			h.requireLastLeads()
		}))
	}
}

// TestWrongGuessHeals covers rule Correction.
func TestWrongGuessHeals(t *testing.T) {
	for name, p := range map[string]publishers{
		"no evidence":              {},
		"no evidence, wrong clock": {skew: time.Hour},
		"follows, wrong clock":     {follows: true, skew: time.Hour},
	} {
		t.Run(name, rapid.MakeCheck(func(t *rapid.T) {
			h := newTrueHistory(t, p)
			h.deliver()
			h.reportAgain()
			h.requireLastLeads()
		}))
	}
}

// A backlog of old confirmations does not push out that of the newest term (rule EarlyConfirm).
func TestLimitOfEarlyConfirms(t *testing.T) {
	f := newTestJournal(t)
	for age := range 40 {
		f.now = epoch.Add(-time.Duration(age) * time.Second / 4)
		f.publish("web", &journal.Confirm{Candidate: "k", Session: sessionOf(age), Address: "a", Attempt: 1})
	}
	f.now = epoch
	for age := 39; age >= 0; age-- {
		f.publish("web", &journal.Grant{Candidate: "k", Session: sessionOf(age)})
		require.Equal(t, age < 16, f.component("web").Term.Confirmed, age)
		f.publish("web", &journal.Revoke{Session: sessionOf(age), Reason: "lost"})
	}
	require.Nil(t, f.component("web").Evidence, "terms that end in order leave no claims")
}

func TestTermFromOlderRulesIsCorrected(t *testing.T) {
	for upgradeAfter := range 2 {
		f := newTestJournalWithRules(t, 5)
		for i, name := range []string{"present", "late"} {
			f.publish("web", &journal.Grant{Candidate: name, Session: name})
			f.publish("web", &journal.Confirm{Candidate: name, Session: name, Address: name, Attempt: 1})
			if i == upgradeAfter {
				f.append("_", "", "projector/p", &journal.Takeover{Instance: "p", Rules: view.Rules})
			}
		}
		f.now = f.now.Add(time.Second)
		f.publish("web", &journal.Grant{Candidate: "present", Session: "present"})
		require.Equal(t, "present", f.component("web").Leader().Address)
	}
}

// The higher revision came with a term that was over already, so it is not that of the newest term.
func TestLateReportsDoNotInsistAgainstARefusedSuccessor(t *testing.T) {
	f := newTestJournal(t)
	grant := func(revision uint64, stated, heard int) view.Verdict {
		f.sequence++
		return f.view.Apply(new(newRecord(t, f.sequence, epoch.Add(time.Duration(heard)*time.Second), journal.Event{
			ID: fmt.Sprint(f.sequence), Source: "candidate/k", Group: "g", Component: "web",
			Time: epoch.Add(time.Duration(stated) * time.Second),
			Data: &journal.Grant{
				Candidate: fmt.Sprint("k", revision), Session: fmt.Sprint(revision), Lock: &journal.Lock{Kind: "lease", Revision: revision},
			},
		}))).Verdict
	}
	require.Equal(t, view.Applied, grant(1, 0, 0))
	f.publish("web", &journal.Revoke{Session: "3", Reason: "lost"})
	require.Equal(t, view.Stale, grant(3, 30, 30))
	require.Equal(t, view.Stale, grant(2, 10, 40))
	require.Equal(t, view.Stale, grant(2, 20, 60))
}

func TestRepeatedGrantOfAnObserverUndoesNoFall(t *testing.T) {
	f := newTestJournal(t)
	observed := &journal.Grant{Candidate: "old", Session: "old", Lock: &journal.Lock{Kind: "lease", Revision: 9}}
	f.append("g", "web", "observer/kubernetes", observed)
	for range 3 {
		f.now = f.now.Add(time.Minute)
		f.publish("web", &journal.Grant{Candidate: "new", Session: "new", Lock: &journal.Lock{Kind: "lease", Revision: 2}})
	}
	require.Equal(t, view.Stale, f.append("g", "web", "observer/kubernetes", observed).Verdict)
	require.EqualValues(t, 2, f.component("web").Locks[0].Revision)
}
