package projector

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// heartbeatHarness adds heartbeats to the harness. Every core receives each
// change at once, unless withheld is set.
type heartbeatHarness struct {
	*harness
	revision uint64
	keys     map[string]Heartbeat
	withheld bool
}

// newHeartbeatHarness returns a harness with one core, and a group with leases
// of 15 s.
func newHeartbeatHarness(t *testing.T, election string) (*heartbeatHarness, *testCore) {
	h := &heartbeatHarness{harness: newHarness(t), keys: map[string]Heartbeat{}}
	s := settings()
	rules := policy.Default()
	rules.Election = election
	s.Groups["g"] = Group{Policy: rules}
	core := h.start(s)
	core.HeartbeatWatchStarted()
	return h, core
}

func (h *heartbeatHarness) put(beat Heartbeat) {
	h.t.Helper()
	h.revision++
	beat.Group, beat.Revision = "g", h.revision
	h.keys[beat.Candidate] = beat
	if h.withheld {
		return
	}
	for _, core := range h.cores {
		core.HeartbeatReceived(beat, h.coreTime())
	}
	h.run()
}

// startWatch starts a new watch of the heartbeats.
func (h *heartbeatHarness) startWatch(core *testCore) {
	h.t.Helper()
	core.HeartbeatWatchStarted()
	for _, beat := range h.keys {
		core.HeartbeatReceived(beat, h.coreTime())
	}
	h.run()
}

func (h *heartbeatHarness) renew(names ...string) {
	h.t.Helper()
	for _, name := range names {
		h.put(Heartbeat{Candidate: name, Incarnation: "1"})
	}
}

// answerExpiry answers the oldest request for a tombstone. It writes the
// tombstone unless the key has changed.
func (h *heartbeatHarness) answerExpiry(core *testCore) bool {
	h.t.Helper()
	require.NotEmpty(h.t, core.expiries, "no tombstone was requested")
	e := core.expiries[0]
	core.expiries = core.expiries[1:]
	written := h.keys[e.Holder.Candidate].Revision == e.Revision
	if written {
		h.put(Heartbeat{Candidate: e.Holder.Candidate, Incarnation: e.Holder.Incarnation, Until: e.Until})
	}
	core.Expired(e, written)
	h.run()
	return written
}

func (h *heartbeatHarness) join(name, incarnation string) {
	h.t.Helper()
	h.report("", &journal.Join{Candidate: name, Incarnation: incarnation, Components: []string{"rest"}})
}

func (h *heartbeatHarness) health(name, status string, run uint64) {
	h.t.Helper()
	h.report("", &journal.Health{Candidate: name, Incarnation: "1", Check: "disk", Status: status, Run: run})
}

func (h *heartbeatHarness) policy(rules policy.Policy) {
	h.t.Helper()
	h.report("", &journal.Policy{Policy: rules, Order: order()})
}

func order() journal.Order { return journal.Order{Actor: "a", Reason: "r"} }

// term returns the open term.
func (h *heartbeatHarness) term(core *testCore) *view.Term {
	return core.View().Group("g").Components["rest"].Term
}

// confirmTerm confirms the open term.
func (h *heartbeatHarness) confirmTerm(core *testCore) {
	h.t.Helper()
	t := h.term(core)
	h.report("rest", &journal.Confirm{Session: t.Session, Candidate: t.Candidate, Address: "a", Attempt: uint64(len(h.log))})
}

// startWithLeader returns a harness in which k1 leads and k2 waits.
func startWithLeader(t *testing.T) (*heartbeatHarness, *testCore) {
	h, core := newHeartbeatHarness(t, policy.Managed)
	h.join("k1", "1")
	h.join("k2", "1")
	h.renew("k1", "k2")
	require.Equal(t, "k1", h.term(core).Candidate)
	h.confirmTerm(core)
	return h, core
}

// kinds returns the kinds of the records from an index of the log on.
func (h *heartbeatHarness) kinds(since int) (all []string) {
	for i := since; i < len(h.log); i++ {
		all = append(all, h.log[i].Event.Data.Kind())
	}
	return all
}

const leaseDuration = 15 * time.Second

func TestLeaseExpiresWithoutRenewal(t *testing.T) {
	h, core := startWithLeader(t)
	h.advance(leaseDuration - 1)
	h.renew("k2")
	require.Empty(t, core.expiries)
	require.Equal(t, h.now.Add(1), core.wake, "the core asks for a poll at the end of the lease")
	before := len(h.log)
	h.advance(1)
	require.Equal(t, []Expiry{{
		Holder: view.Holder{Group: "g", Candidate: "k1", Incarnation: "1"}, Revision: h.keys["k1"].Revision, Until: uint64(len(h.log)),
		Lease: leaseDuration,
	}}, core.expiries)
	h.health("k1", "pass", 1)
	h.advance(time.Second)
	require.Equal(t, []string{"health"}, h.kinds(before), "no decision before the tombstone is written")
	require.Len(t, core.expiries, 1, "the tombstone is requested once")
	before = len(h.log)

	require.True(t, h.answerExpiry(core))
	require.Equal(t, []string{"revoke", "grant"}, h.kinds(before))
	require.Equal(t, "k2", h.term(core).Candidate)
	require.Equal(t, "expired", h.log[before].Event.Data.(*journal.Revoke).Reason)
}

func TestRenewalKeepsTerm(t *testing.T) {
	h, core := startWithLeader(t)
	before := len(h.log)
	for range 10 {
		h.advance(leaseDuration - 1)
		h.renew("k1", "k2")
	}
	require.Empty(t, core.expiries)
	require.Len(t, h.log, before)

	h.advance(10 * time.Second)
	// A repeated revision is no renewal.
	core.HeartbeatReceived(h.keys["k1"], h.coreTime())
	h.advance(5 * time.Second)
	require.Len(t, core.expiries, 1)
}

// TestUnobservedRenewalPreventsTombstone has the candidate renew between the
// request and the tombstone. The key then has another revision, and nothing
// expires. Before that revision is observed there is no new request.
func TestUnobservedRenewalPreventsTombstone(t *testing.T) {
	h, core := startWithLeader(t)
	h.advance(leaseDuration)
	h.withheld = true
	h.renew("k1")
	require.False(t, h.answerExpiry(core))
	h.advance(time.Minute)
	require.Empty(t, core.expiries, "the same revision would be refused again")
	require.Equal(t, "k1", h.term(core).Candidate)

	h.withheld = false
	h.renew("k1", "k2")
	h.advance(leaseDuration - 1)
	require.Empty(t, core.expiries)
	h.advance(1)
	require.Len(t, core.expiries, 1)
}

// TestRenewalIsObservedBeforeExpiryAnswer has the watch report the renewal
// before the answer that no tombstone was written.
func TestRenewalIsObservedBeforeExpiryAnswer(t *testing.T) {
	h, core := startWithLeader(t)
	h.advance(leaseDuration)
	h.renew("k1")
	require.False(t, h.answerExpiry(core))
	h.advance(leaseDuration)
	require.Len(t, core.expiries, 1)
	require.True(t, h.answerExpiry(core))
}

// TestLeasesIgnoreLogClock has the stream elect a leader whose clock is an hour
// ahead.
func TestLeasesIgnoreLogClock(t *testing.T) {
	h, core := startWithLeader(t)
	h.health("k1", "pass", 1)
	h.clockSkew = time.Hour
	h.advance(time.Hour)
	require.Empty(t, core.expiries)
	require.NotContains(t, h.kinds(0), "stale")
	h.advance(leaseDuration)
	require.Len(t, core.expiries, 1)
}

func TestNothingExpiresBeforeWatchStarts(t *testing.T) {
	h := &heartbeatHarness{harness: newHarness(t), keys: map[string]Heartbeat{}}
	rules := policy.Default()
	rules.Election = policy.Managed
	core := h.start(Settings{Groups: map[string]Group{"g": {Policy: rules}}})
	h.join("k1", "1")
	h.health("k1", "pass", 1)
	h.confirmTerm(core)
	h.policy(rules)
	core = h.start(core.opts.Settings)
	h.advance(time.Hour)
	require.Empty(t, core.expiries)
	require.NotContains(t, h.kinds(0), "stale")
	core.HeartbeatWatchStarted()
	h.advance(0) // leases begin here
	h.advance(leaseDuration - 1)
	require.Empty(t, core.expiries)
	h.advance(1)
	require.Len(t, core.expiries, 1)
}

func TestTakeoverRestartsLeases(t *testing.T) {
	h, first := startWithLeader(t)
	h.advance(leaseDuration - 1)
	second := h.start(first.opts.Settings)
	h.startWatch(second)
	h.advance(leaseDuration - 1)
	h.renew("k2")
	require.Empty(t, second.expiries)
	h.advance(1)
	require.Len(t, second.expiries, 1)
	require.Equal(t, h.keys["k1"].Revision, second.expiries[0].Revision)
	require.Empty(t, first.expiries, "the first instance was replaced")
}

// TestHeartbeatsBeforeTakeoverAreKept has an instance watch the heartbeats long
// before it acts.
func TestHeartbeatsBeforeTakeoverAreKept(t *testing.T) {
	h, first := startWithLeader(t)
	second := &testCore{Core: NewCore(first.opts)}
	h.cores = append(h.cores, second)
	h.startWatch(second)
	h.advance(10 * time.Second)
	second.Lead(h.append(journal.Event{ID: "t", Source: second.eventSource, Group: "_", Data: &journal.Takeover{Instance: "x", Rules: view.Rules}}))
	h.run()
	h.renew("k2")
	h.advance(leaseDuration - 1)
	require.Empty(t, second.expiries)
	h.advance(1)
	require.Len(t, second.expiries, 1)
	require.Equal(t, h.keys["k1"].Revision, second.expiries[0].Revision)
}

func TestLostBucketRestartsLeases(t *testing.T) {
	h, core := startWithLeader(t)
	h.health("k1", "pass", 1)
	h.advance(leaseDuration - 1)
	clear(h.keys)
	h.startWatch(core)
	h.advance(leaseDuration - 1)
	require.Empty(t, core.expiries)
	h.advance(1)
	require.Len(t, core.expiries, 1)
	require.Zero(t, core.expiries[0].Revision, "the new bucket has no such key")
	h.startWatch(core) // lost again, with the request
	core.Expired(core.expiries[0], true)
	for range 4 {
		h.advance(5 * time.Second)
		h.renew("k1", "k2")
	}
	require.Equal(t, "k1", h.term(core).Candidate, "the answer concerns the lost bucket")
}

// TestLostTombstoneEndsNoTerm loses the bucket before the holder can have found
// its tombstone. The holder may have created its key again.
func TestLostTombstoneEndsNoTerm(t *testing.T) {
	h, core := startWithLeader(t)
	h.transfer()
	h.advance(leaseDuration)
	h.renew("k1", "k2")
	h.advance(0)
	for len(core.expiries) > 0 {
		h.answerExpiry(core)
	}
	clear(h.keys)
	h.startWatch(core)
	for range 5 {
		h.renew("k1", "k2")
		h.advance(5 * time.Second)
	}
	require.Equal(t, "k1", h.term(core).Candidate)
}

func TestNewIncarnationEndsOldLease(t *testing.T) {
	h, core := startWithLeader(t)
	h.advance(5 * time.Second)
	h.renew("k1", "k2")
	h.join("k1", "2")
	h.advance(3 * time.Second) // the old incarnation may have renewed meanwhile
	h.put(Heartbeat{Candidate: "k1", Incarnation: "2"})
	for i := range 14 { // other events do not delay the end
		h.advance(time.Second)
		h.health("k2", "pass", uint64(i+1))
		h.put(Heartbeat{Candidate: "k1", Incarnation: "2"})
	}
	require.Equal(t, "1", h.term(core).Incarnation)
	h.advance(time.Second)
	require.Empty(t, core.expiries, "the old incarnation has lost its key: no tombstone is needed")
	require.Equal(t, "k2", h.term(core).Candidate)
}

// TestTakeoverAfterNewIncarnation has a new incarnation take over the key
// before the projector starts its watch.
func TestTakeoverAfterNewIncarnation(t *testing.T) {
	h, first := startWithLeader(t)
	h.join("k1", "2")
	h.put(Heartbeat{Candidate: "k1", Incarnation: "2"})
	core := h.start(first.opts.Settings)
	h.startWatch(core)
	h.advance(leaseDuration - 1)
	h.put(Heartbeat{Candidate: "k1", Incarnation: "2", Replaces: h.keys["k1"].Revision})
	h.renew("k2")
	require.Equal(t, "1", h.term(core).Incarnation)
	h.advance(1)
	require.Empty(t, core.expiries, "a tombstone would take the key from the new incarnation")
	require.Equal(t, "k2", h.term(core).Candidate)
}

// TestYieldAfterRestartOfHolderAndProjector has a holder's next process take the
// key before the projector starts its watch. The old process can't renew its
// lease, so an ignored yield does not prolong it.
func TestYieldAfterRestartOfHolderAndProjector(t *testing.T) {
	h, first := startWithLeader(t)
	h.policy(shortReleasePolicy())
	h.join("k1", "2")
	h.put(Heartbeat{Candidate: "k1", Incarnation: "2"})
	core := h.start(first.opts.Settings)
	h.startWatch(core)
	h.transfer()
	h.advance(leaseDuration - 1)
	h.put(Heartbeat{Candidate: "k1", Incarnation: "2"})
	h.renew("k2")
	require.Equal(t, "1", h.term(core).Incarnation)
	h.advance(1)
	require.Empty(t, core.expiries)
	require.Equal(t, "k2", h.term(core).Candidate)
}

// TestKeyOfOlderIncarnationNeedsTombstone has a holder whose key still shows
// its previous incarnation. The holder may yet take the key over, so a
// tombstone has to prevent that.
func TestKeyOfOlderIncarnationNeedsTombstone(t *testing.T) {
	h, core := newHeartbeatHarness(t, policy.Managed)
	h.put(Heartbeat{Candidate: "k1", Incarnation: "0"})
	h.join("k1", "1")
	h.join("k2", "1")
	h.renew("k2")
	h.put(Heartbeat{Candidate: "k1", Incarnation: "0"})
	h.advance(leaseDuration - 1)
	h.renew("k2")
	h.advance(1)
	require.Equal(t, "k1", h.term(core).Candidate)
	require.Len(t, core.expiries, 1)
	require.Equal(t, h.keys["k1"].Revision, core.expiries[0].Revision)
	require.True(t, h.answerExpiry(core))
	require.Equal(t, "k2", h.term(core).Candidate)
}

// startWithOverdueRelease returns a harness in which k1 has not released its
// term in time after a yield.
func startWithOverdueRelease(t *testing.T) (*heartbeatHarness, *testCore) {
	h, core := startWithLeader(t)
	h.policy(shortReleasePolicy())
	h.advance(time.Second)
	h.transfer()
	h.advance(10 * time.Second)
	h.renew("k1", "k2")
	h.advance(2*time.Second - 1)
	require.Empty(t, core.expiries)
	require.Equal(t, h.now.Add(1), core.wake)
	h.advance(1)
	require.Len(t, core.expiries, 1)
	return h, core
}

// shortReleasePolicy gives a holder 12 s to release its term.
func shortReleasePolicy() policy.Policy {
	rules := policy.Default()
	rules.Election, rules.Lease.ReleaseWithin = policy.Managed, policy.Duration(12*time.Second)
	return rules
}

// transfer orders a transfer to k2, which makes the holder yield.
func (h *heartbeatHarness) transfer() {
	h.t.Helper()
	h.report("rest", &journal.Transfer{To: "k2", Force: true, Order: order()})
	require.NotNil(h.t, h.term(h.cores[0]).Yield)
}

func TestOverdueReleaseExpiresLease(t *testing.T) {
	h, core := startWithOverdueRelease(t)
	require.True(t, h.answerExpiry(core))
	h.advance(leaseDuration - 2*time.Second - 1)
	h.health("k1", "pass", 1)
	h.renew("k2")
	require.Equal(t, "k1", h.term(core).Candidate, "the renewal that the tombstone replaced has not run out")
	h.advance(1)
	require.Equal(t, "k2", h.term(core).Candidate)
	require.Empty(t, core.expiries)
}

func TestOverdueReleaseBetweenRenewals(t *testing.T) {
	h, core := startWithOverdueRelease(t)
	h.renew("k1") // the request is repeated with the new revision
	require.False(t, h.answerExpiry(core))
	require.True(t, h.answerExpiry(core))
}

// TestNewerTermDelaysNoEndOfLease has a holder lose its lease for one term, win
// another one, and restart.
func TestNewerTermDelaysNoEndOfLease(t *testing.T) {
	h, core := startWithOverdueRelease(t)
	require.True(t, h.answerExpiry(core))
	h.renew("k1", "k2")
	h.report("", &journal.Join{Candidate: "k1", Incarnation: "1", Components: []string{"rest", "other"}})
	require.NotNil(t, core.View().Group("g").Components["other"].Term)
	h.advance(5 * time.Second)
	h.put(Heartbeat{Candidate: "k1", Incarnation: "2"})
	h.renew("k2")
	h.advance(leaseDuration - 7*time.Second - 1)
	require.Equal(t, "k1", h.term(core).Candidate)
	h.advance(1)
	require.Equal(t, "k2", h.term(core).Candidate)
}

// TestSilentHolderLosesLease has a holder ignore a transfer, and then fall
// silent long before its lease expires. Only a holder that is silent alone
// counts as failing.
func TestSilentHolderLosesLease(t *testing.T) {
	for name, alone := range map[string]bool{"alone": true, "as all others": false} {
		t.Run(name, func(t *testing.T) {
			h, core := startWithLeader(t)
			rules := shortReleasePolicy()
			rules.Lease.Duration, rules.Health.SilentLeader = policy.Duration(time.Hour), policy.Yield
			h.policy(rules)
			h.health("k1", "pass", 1)
			h.report("rest", &journal.Transfer{To: "k2", Order: order()})
			h.health("k2", "pass", 1)
			require.NotNil(t, h.term(core).Yield)
			h.advance(time.Minute)
			if alone {
				h.health("k2", "pass", 2)
			}
			h.advance(30*time.Second - 1)
			require.Empty(t, core.expiries)
			h.advance(1)
			require.Contains(t, h.kinds(0), "stale")
			if alone {
				require.Len(t, core.expiries, 1)
				return
			}
			h.advance(time.Minute)
			require.Empty(t, core.expiries)
			h.health("k2", "pass", 3)
			require.Len(t, core.expiries, 1)
		})
	}
}

// TestReleasedTermOfPausedGroupNeedsNoTombstone has a released term that stays
// open, because the group is paused.
func TestReleasedTermOfPausedGroupNeedsNoTombstone(t *testing.T) {
	h, core := startWithLeader(t)
	h.report("", &journal.Join{Candidate: "k1", Incarnation: "1", Components: []string{"rest", "other"}})
	h.report("other", &journal.Confirm{
		Session: core.View().Group("g").Components["other"].Term.Session, Candidate: "k1", Address: "a", Attempt: 1,
	})
	h.transfer()
	h.report("", &journal.Pause{Order: order()})
	h.report("rest", &journal.Release{Session: h.term(core).Session, Reason: "yielded"})
	for range 10 {
		h.advance(5 * time.Second)
		h.renew("k1", "k2")
	}
	require.Empty(t, core.expiries)
	other := core.View().Group("g").Components["other"].Term
	h.report("other", &journal.Release{Session: other.Session, Reason: "yielded"})
	h.advance(time.Hour)
	require.Empty(t, core.expiries, "k1 holds no term")
}

// TestYieldOfPreviousIncarnation checks that a yield does not apply to the
// candidate's next incarnation.
func TestYieldOfPreviousIncarnation(t *testing.T) {
	h, core := startWithLeader(t)
	h.policy(shortReleasePolicy())
	h.transfer()
	h.report("", &journal.Join{Candidate: "k1", Incarnation: "2", Components: []string{"other"}})
	h.put(Heartbeat{Candidate: "k1", Incarnation: "2"})
	require.Equal(t, "2", core.View().Group("g").Components["other"].Term.Incarnation)
	h.advance(14 * time.Second)
	h.put(Heartbeat{Candidate: "k1", Incarnation: "2"})
	h.renew("k2")
	require.Equal(t, "k1", h.term(core).Candidate)
	h.advance(time.Second)
	require.Equal(t, "k2", h.term(core).Candidate)
	require.Empty(t, core.expiries)
}

// TestTermOfPreviousIncarnationNeedsNoTombstone has a term of the previous
// incarnation stay open, because the group is paused.
func TestTermOfPreviousIncarnationNeedsNoTombstone(t *testing.T) {
	h, core := startWithLeader(t)
	h.report("", &journal.Pause{Order: order()})
	h.join("k1", "2")
	h.put(Heartbeat{Candidate: "k1", Incarnation: "2"})
	h.advance(time.Minute)
	require.Equal(t, "1", h.term(core).Incarnation)
	require.Empty(t, core.expiries)
}

// TestGrantToPreviousIncarnation has the grant cross the start of the next
// incarnation, which has taken the key over.
func TestGrantToPreviousIncarnation(t *testing.T) {
	h, core := startWithLeader(t)
	h.put(Heartbeat{Candidate: "k1", Incarnation: "2"})
	h.health("k1", "pass", 1)
	// As if the grant had been folded later.
	core.leases.leases[candidateKey{"g", "k1"}][0].fence.newest().upTo = 0
	h.advance(leaseDuration)
	h.advance(leaseDuration)
	h.renew("k2")
	require.Empty(t, core.expiries, "a tombstone would take the key from the incarnation that is about to join")
	require.Equal(t, "k2", h.term(core).Candidate)
}

func TestTimelyReleaseNeedsNoTombstone(t *testing.T) {
	h, core := startWithLeader(t)
	h.transfer()
	session := h.term(core).Session
	h.advance(10 * time.Second)
	h.renew("k1", "k2")
	before := len(h.log)
	h.report("rest", &journal.Release{Session: session, Reason: "yielded"})
	require.Equal(t, []string{"release", "revoke", "grant"}, h.kinds(before))
	h.advance(10 * time.Second)
	require.Empty(t, core.expiries)
}

// TestTombstoneEndsOnlyEarlierTerms has a candidate go on in the same
// incarnation after a tombstone. Earlier terms have ended, later ones have not.
func TestTombstoneEndsOnlyEarlierTerms(t *testing.T) {
	h, core := startWithOverdueRelease(t)
	require.True(t, h.answerExpiry(core))
	h.advance(time.Second)
	h.report("", &journal.Join{Candidate: "k1", Incarnation: "1", Components: []string{"rest", "other"}})
	require.Nil(t, core.View().Group("g").Components["other"].Term, "the candidate may have stopped leading")
	h.renew("k1", "k2")
	other := core.View().Group("g").Components["other"].Term
	require.Equal(t, "k1", other.Candidate)
	h.report("other", &journal.Confirm{Session: other.Session, Candidate: "k1", Address: "a", Attempt: 1})
	for range 10 {
		h.advance(5 * time.Second)
		h.renew("k1", "k2")
	}
	require.Equal(t, "k2", h.term(core).Candidate)
	require.Equal(t, other.Granted, core.View().Group("g").Components["other"].Term.Granted)
	require.Empty(t, core.expiries)
}

// TestTakeoverFindsTombstone has a tombstone of the previous projector, which
// was replaced before it decided anything.
func TestTakeoverFindsTombstone(t *testing.T) {
	h, first := startWithLeader(t)
	h.advance(leaseDuration)
	e := first.expiries[0]
	h.put(Heartbeat{Candidate: "k1", Incarnation: "1", Until: e.Until})
	core := h.start(first.opts.Settings)
	h.startWatch(core)
	h.advance(5 * time.Second)
	h.renew("k1", "k2") // k1 goes on as a candidate without a term
	h.advance(leaseDuration - 5*time.Second - 1)
	h.renew("k1", "k2")
	require.Equal(t, "k1", h.term(core).Candidate)
	h.advance(1)
	require.Equal(t, "k2", h.term(core).Candidate)
}

func TestSilentCandidateIsNotElected(t *testing.T) {
	h, core := startWithLeader(t)
	h.advance(leaseDuration - 1)
	h.renew("k1")
	h.advance(1) // k2 has expired
	require.Empty(t, core.expiries, "k2 holds no term")
	h.advance(leaseDuration)
	require.True(t, h.answerExpiry(core))
	require.Equal(t, "k1", h.term(core).Candidate, "a term stays open without a successor")
	h.renew("k2")
	require.Equal(t, "k2", h.term(core).Candidate)
}

// TestHealthReportRenewsNoLeaderLease checks that a health report makes a
// candidate eligible, but does not renew the lease of a holder.
func TestHealthReportRenewsNoLeaderLease(t *testing.T) {
	h, core := startWithLeader(t)
	h.advance(leaseDuration - 1)
	h.health("k1", "pass", 1)
	h.health("k2", "pass", 1)
	h.advance(1)
	require.Len(t, core.expiries, 1)
	require.True(t, h.answerExpiry(core))
	require.Equal(t, "k2", h.term(core).Candidate)
	h.advance(leaseDuration - 1)
	require.Empty(t, core.expiries, "a term begins with a full lease")
	h.advance(1)
	require.Len(t, core.expiries, 1)
}

// TestExpiredSoleCandidateIsElectedAgain has one candidate, whose lease
// expires. It gets a new term after its next health report.
func TestExpiredSoleCandidateIsElectedAgain(t *testing.T) {
	h, core := newHeartbeatHarness(t, policy.Managed)
	h.join("k1", "1")
	h.renew("k1")
	h.confirmTerm(core)
	h.health("k1", "pass", 1)
	epoch := h.term(core).Granted
	h.advance(leaseDuration)
	require.True(t, h.answerExpiry(core))
	h.renew("k1")
	require.Equal(t, epoch, h.term(core).Granted)
	h.health("k1", "pass", 2)
	require.Greater(t, h.term(core).Granted, epoch)
}

func TestSilentCandidateIsReportedStale(t *testing.T) {
	const staleAfter = 90 * time.Second
	for name, report := range map[string]func(h *heartbeatHarness){
		"a heartbeat": func(h *heartbeatHarness) { h.renew("k1") },
		"a report":    func(h *heartbeatHarness) { h.health("k1", "fail", 2) },
		"a join":      func(h *heartbeatHarness) { h.join("k1", "1") },
	} {
		t.Run(name, func(t *testing.T) {
			h, core := newHeartbeatHarness(t, policy.External)
			h.join("k1", "1")
			h.join("k2", "1") // which never reports
			h.health("k1", "pass", 1)
			h.advance(staleAfter - 1)
			report(h)
			since := h.now
			h.advance(staleAfter - 1)
			require.NotContains(t, h.kinds(0), "stale")
			require.Equal(t, h.now.Add(1), core.wake)
			before := len(h.log)
			h.advance(1)
			h.advance(time.Hour)
			require.Equal(t, []string{"stale"}, h.kinds(before))
			stale := h.log[before].Event.Data.(*journal.Stale)
			require.Equal(t, "k1", stale.Candidate)
			require.True(t, since.Equal(stale.Since), "%s", stale.Since)

			h.health("k1", "pass", 3)
			h.advance(staleAfter - 1)
			require.Len(t, h.kinds(before), 2)
			h.advance(1)
			require.Equal(t, []string{"stale", "health", "stale"}, h.kinds(before))
			require.Empty(t, core.expiries, "another system elects")
			require.Empty(t, core.leases.liveness.Lapsed)
		})
	}
}

// TestHeartbeatAloneDoesNotEndSilence checks that a silent candidate stays so
// until it reports its health.
func TestHeartbeatAloneDoesNotEndSilence(t *testing.T) {
	h, core := newHeartbeatHarness(t, policy.External)
	h.join("k1", "1")
	h.health("k1", "pass", 1)
	h.advance(90 * time.Second)
	h.renew("k1")
	require.NotNil(t, core.View().Group("g").Candidates["k1"].Silent)
	require.Empty(t, core.leases.liveness.Stale)
	before := len(h.log)
	h.advance(time.Hour)
	require.Len(t, h.log, before, "silence is recorded once")
}

func TestShorterLeaseAppliesAtOnce(t *testing.T) {
	h, core := startWithLeader(t)
	rules := policy.Default()
	rules.Election, rules.Lease.Duration, rules.Lease.RenewEvery = policy.Managed, policy.Duration(6*time.Second), policy.Duration(time.Second)
	h.advance(5 * time.Second)
	h.policy(rules)
	h.renew("k2")
	require.Empty(t, core.expiries)
	h.advance(time.Second)
	require.Len(t, core.expiries, 1)
}

func TestLeaseOfFormerCandidateIsDropped(t *testing.T) {
	h, core := startWithLeader(t)
	h.advance(time.Hour)
	require.NotEmpty(t, core.leases.liveness.Lapsed)
	h.report("", &journal.Leave{Candidate: "k1", Incarnation: "1"})
	h.report("", &journal.Leave{Candidate: "k2", Incarnation: "1"})
	require.Nil(t, h.term(core))
	h.advance(2 * time.Minute)
	require.Empty(t, core.leases.leases)
	require.Zero(t, core.leases.deadlines.Len())
	require.Empty(t, core.leases.liveness.Lapsed)
	require.Empty(t, core.leases.liveness.Stale)
}

// TestHeartbeatsLeaveNoRecords checks also that renewals add no deadlines.
func TestHeartbeatsLeaveNoRecords(t *testing.T) {
	h, core := startWithLeader(t)
	before := len(h.log)
	for range 100 {
		h.advance(time.Second)
		h.renew("k1", "k2")
	}
	require.Len(t, h.log, before)
	require.Equal(t, 2, core.leases.deadlines.Len())
}

// coreWithCandidates returns an active core, in whose groups the candidates k0, k1 and so on have joined at the time now.
func coreWithCandidates(b *testing.B, many int, groupOf func(i int) string) (c *Core, now time.Time) {
	b.Helper()
	c = NewCore(Options{Instance: "x", Settings: Settings{Defaults: policy.Default()}})
	c.HeartbeatWatchStarted()
	now = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	record := func(sequence uint64, e journal.Event) {
		raw, err := e.Encode()
		require.NoError(b, err)
		r := journal.NewRecord(sequence, now, e.Subject(), raw)
		require.NoError(b, r.Err)
		c.Apply(&r)
	}
	record(1, journal.Event{ID: "t", Source: "projector/x", Group: "_", Data: &journal.Takeover{Instance: "x", Rules: view.Rules}})
	c.Lead(1)
	for i := range many {
		record(uint64(i+2), journal.Event{ID: fmt.Sprint(i), Source: "candidate/k", Group: groupOf(i), Data: &journal.Join{
			Candidate: fmt.Sprint("k", i), Incarnation: "1", Components: []string{"rest"},
		}})
	}
	return c, now
}

// BenchmarkWatchRestart compares a new watch of the heartbeats for 20,000 groups with one for 2,000. Nobody can read the view meanwhile.
func BenchmarkWatchRestart(b *testing.B) {
	ownGroup := func(i int) string { return fmt.Sprint("g", i) }
	few, _ := coreWithCandidates(b, 2000, ownGroup)
	many, _ := coreWithCandidates(b, 20_000, ownGroup)
	took := map[*Core]time.Duration{}
	for b.Loop() {
		for _, c := range []*Core{few, many} {
			began := time.Now()
			c.HeartbeatWatchStarted()
			took[c] += time.Since(began)
		}
	}
	b.ReportMetric(took[many].Seconds()/took[few].Seconds(), "x-of-2000")
}

// BenchmarkHeartbeats measures one round of 10,000 candidates that each renew
// their lease once.
func BenchmarkHeartbeats(b *testing.B) {
	const many = 10_000
	c, now := coreWithCandidates(b, many, func(int) string { return "g" })
	var revision uint64
	at := time.Duration(0)
	for b.Loop() {
		at += 5 * time.Second
		for i := range many {
			revision++
			c.HeartbeatReceived(Heartbeat{Group: "g", Candidate: fmt.Sprint("k", i), Incarnation: "1", Revision: revision}, at)
		}
		c.Poll(now.Add(at), at)
	}
}

// TestHeartbeatBeforeJoinCounts checks that a key observed before the join
// belongs to the incarnation that joins.
func TestHeartbeatBeforeJoinCounts(t *testing.T) {
	h, core := newHeartbeatHarness(t, policy.Managed)
	h.renew("k1")
	h.join("k1", "1")
	h.join("k2", "1")
	h.put(Heartbeat{Candidate: "k1", Incarnation: "2"})
	h.advance(leaseDuration - 1)
	h.renew("k2")
	require.Equal(t, "k1", h.term(core).Candidate)
	h.advance(1)
	require.Empty(t, core.expiries)
	require.Equal(t, "k2", h.term(core).Candidate)
}

// TestLostBucketRestartsStaleness is the same as TestLostBucketRestartsLeases
// for health.staleAfter.
func TestLostBucketRestartsStaleness(t *testing.T) {
	h, core := newHeartbeatHarness(t, policy.External)
	h.join("k1", "1")
	h.health("k1", "pass", 1)
	h.advance(89 * time.Second)
	h.startWatch(core)
	h.advance(89 * time.Second)
	require.NotContains(t, h.kinds(0), "stale")
	h.advance(time.Second)
	require.Contains(t, h.kinds(0), "stale")
}

// TestNoLeaderCountsFromLastRenewal checks that later checks of the lease do not
// delay the alert.
func TestNoLeaderCountsFromLastRenewal(t *testing.T) {
	h, core := startWithLeader(t)
	h.advance(leaseDuration)
	h.report("", &journal.Pause{Order: order()})
	require.True(t, h.answerExpiry(core))
	h.advance(29*time.Second - leaseDuration)
	h.health("k1", "pass", 1)
	require.NotContains(t, h.kinds(0), "alert")
	h.advance(time.Second)
	require.Contains(t, h.kinds(0), "alert")
}

// renewWithLease writes a renewal of a candidate that relies on a lease of this
// duration.
func (h *heartbeatHarness) renewWithLease(name string, lease time.Duration) {
	h.t.Helper()
	h.put(Heartbeat{Candidate: name, Incarnation: "1", Lease: lease})
}

// shortenLeases sets the duration of the group's leases.
func (h *heartbeatHarness) shortenLeases(to time.Duration) {
	h.t.Helper()
	rules := policy.Default()
	rules.Election = policy.Managed
	rules.Lease.Duration, rules.Lease.RenewEvery = policy.Duration(to), policy.Duration(to/3)
	h.policy(rules)
}

// TestShorterPolicyKeepsRunningLease shortens the leases after the holder's
// last renewal. The holder may not know that.
func TestShorterPolicyKeepsRunningLease(t *testing.T) {
	h, core := startWithLeader(t)
	h.renewWithLease("k1", 15*time.Second)
	h.shortenLeases(6 * time.Second)
	h.advance(15*time.Second - 1)
	h.renew("k2")
	require.Empty(t, core.expiries)
	h.advance(1)
	require.Len(t, core.expiries, 1)
	require.Equal(t, 15*time.Second, core.expiries[0].Lease)
	require.True(t, h.answerExpiry(core))
	require.Equal(t, "k2", h.term(core).Candidate)
}

func TestRenewalAdoptsShorterLease(t *testing.T) {
	h, core := startWithLeader(t)
	h.renewWithLease("k1", 15*time.Second)
	h.shortenLeases(6 * time.Second)
	h.renewWithLease("k1", 6*time.Second)
	h.advance(6 * time.Second)
	require.Len(t, core.expiries, 1)
}

func TestTakeoverReadsLeaseFromKey(t *testing.T) {
	h, first := startWithLeader(t)
	h.renewWithLease("k1", 15*time.Second)
	h.shortenLeases(6 * time.Second)
	second := h.start(first.opts.Settings)
	h.shortenLeases(6 * time.Second)
	h.startWatch(second)
	h.advance(15*time.Second - 1)
	require.Empty(t, second.expiries)
	h.advance(1)
	require.NotEmpty(t, second.expiries)
}

// TestCutoffWaitsForLongerLease has the holder's key taken by a tombstone,
// which holds the duration of its last lease, or by its next incarnation.
func TestCutoffWaitsForLongerLease(t *testing.T) {
	for name, taken := range map[string]Heartbeat{
		"tombstone":   {Candidate: "k1", Incarnation: "1", Until: 1000, Lease: 15 * time.Second},
		"incarnation": {Candidate: "k1", Incarnation: "2", Lease: 6 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			h, core := startWithLeader(t)
			h.shortenLeases(6 * time.Second)
			if taken.Until == 0 {
				h.renewWithLease("k1", 15*time.Second)
			}
			h.put(taken)
			h.advance(15*time.Second - 1)
			h.renew("k2")
			require.Equal(t, "k1", h.term(core).Candidate)
			h.advance(1)
			require.Equal(t, "k2", h.term(core).Candidate)
		})
	}
}

func TestNothingExpiresWhileWatchIsLost(t *testing.T) {
	h, core := startWithLeader(t)
	h.health("k1", "pass", 1)
	core.HeartbeatWatchLost()
	h.advance(time.Hour)
	h.join("k3", "1")
	h.advance(time.Hour)
	require.Empty(t, core.expiries)
	require.NotContains(t, h.kinds(0), "stale")
	h.startWatch(core)
	h.advance(leaseDuration - 1)
	require.Empty(t, core.expiries)
	h.advance(1)
	require.Len(t, core.expiries, 1)
	h.advance(90 * time.Second)
	require.Contains(t, h.kinds(0), "stale")
}

// TestNoTombstoneBeforeKeyIsObserved loses the bucket while a holder's release
// is overdue. The tombstone in the new bucket could get the revision that the
// holder has from the old one.
func TestNoTombstoneBeforeKeyIsObserved(t *testing.T) {
	h, core := startWithLeader(t)
	h.policy(shortReleasePolicy())
	h.transfer()
	clear(h.keys)
	h.advance(10 * time.Second)
	h.startWatch(core)
	h.advance(10 * time.Second)
	require.Empty(t, core.expiries)
	h.renew("k1", "k2")
	require.Len(t, core.expiries, 1, "the holder has a revision of the new bucket")
	require.True(t, h.answerExpiry(core))

	h, core = startWithLeader(t)
	h.policy(shortReleasePolicy())
	h.transfer()
	clear(h.keys)
	h.startWatch(core)
	h.advance(leaseDuration)
	require.Len(t, core.expiries, 1, "the lease has expired")
}

// TestTombstoneIsRequestedAgainAfterKeyIsObserved has the answer to the first
// request arrive before the new revision.
func TestTombstoneIsRequestedAgainAfterKeyIsObserved(t *testing.T) {
	h, core := startWithOverdueRelease(t)
	h.withheld = true
	h.renew("k1")
	require.False(t, h.answerExpiry(core))
	require.Empty(t, core.expiries)
	h.withheld = false
	h.renew("k1")
	require.Len(t, core.expiries, 1)
}

func TestNeedsPoll(t *testing.T) {
	h, core := startWithLeader(t)
	hear := func(name string) {
		h.revision++
		core.HeartbeatReceived(Heartbeat{Group: "g", Candidate: name, Incarnation: "1", Revision: h.revision}, h.coreTime())
	}
	hear("k1")
	hear("k1")
	require.False(t, core.NeedsPoll())
	h.advance(leaseDuration)
	require.False(t, core.NeedsPoll())
	hear("k2")
	require.True(t, core.NeedsPoll(), "k2 is eligible again")
	core.Resign()
	require.False(t, core.NeedsPoll())
}

// TestTakeoverAssumesLongestLease has the holder's key belong to its next
// incarnation when the projector starts. The duration of the holder's lease
// can't be read any more: it may be the longest that the group has had.
func TestTakeoverAssumesLongestLease(t *testing.T) {
	h, first := startWithLeader(t)
	h.renewWithLease("k1", 15*time.Second)
	h.shortenLeases(6 * time.Second)
	h.join("k1", "2")
	h.put(Heartbeat{Candidate: "k1", Incarnation: "2", Lease: 6 * time.Second})
	second := h.start(first.opts.Settings)
	h.shortenLeases(6 * time.Second)
	h.startWatch(second)
	for range 5 {
		h.advance(3*time.Second - 1)
		h.renew("k2")
		require.Equal(t, "k1", h.term(second).Candidate)
	}
	h.advance(5)
	require.Equal(t, "k2", h.term(second).Candidate)
}

// TestSnapshotKeepsLongestLease is the same for a projector that starts from a
// snapshot taken after the policy change.
func TestSnapshotKeepsLongestLease(t *testing.T) {
	h, first := startWithLeader(t)
	h.renewWithLease("k1", 15*time.Second)
	h.shortenLeases(6 * time.Second)
	var snapshot bytes.Buffer
	require.NoError(t, first.View().Snapshot(&snapshot))
	restored, err := view.Restore(&snapshot)
	require.NoError(t, err)
	require.Equal(t, policy.Duration(15*time.Second), restored.Group("g").LongestLease)
	require.Equal(t, policy.Duration(6*time.Second), restored.Group("g").Policy.Lease.Duration)
	second := NewCore(Options{Instance: "p2", View: restored})
	require.Equal(t, 15*time.Second, second.leases.duration(restored.Group("g"), &candidateLease{}))
}

// TestTakeoverEndsNoAlert checks that an alert stays until a leader is
// confirmed alive, also when an instance takes over again whose watch never
// ended.
func TestTakeoverEndsNoAlert(t *testing.T) {
	h, core := startWithLeader(t)
	h.report("", &journal.Leave{Candidate: "k2", Incarnation: "1"})
	h.report("", &journal.Exclude{Candidate: "k1", Order: order()})
	h.join("k1", "2")
	renewForMinutes := func() {
		for range 30 {
			h.put(Heartbeat{Candidate: "k1", Incarnation: "2"})
			h.advance(5 * time.Second)
		}
	}
	renewForMinutes()
	require.Contains(t, h.kinds(0), "alert")
	before := len(h.log)
	h.startWatch(h.start(core.opts.Settings))
	renewForMinutes()
	core.Lead(h.append(journal.Event{ID: "again", Source: core.eventSource, Group: "_", Data: &journal.Takeover{Instance: core.opts.Instance, Rules: view.Rules}}))
	h.run()
	renewForMinutes()
	require.NotContains(t, h.kinds(before), "clear")
	require.NotContains(t, h.kinds(before), "alert")
}

// The restart of a member that stands by can make the watch repeat a frozen leader's last heartbeat.
func TestNewWatchIsNoSignOfLife(t *testing.T) {
	for page, c := range map[string]struct {
		failures     int
		frozen, then time.Duration
	}{"LeaderSilent": {0, 75 * time.Second, 31 * time.Second}, "NoLeader": {4, 35 * time.Second, 14 * time.Second}} {
		h, core := newHeartbeatHarness(t, policy.External)
		core.proven = core.lapses.provenUntil
		h.report("", &journal.Join{Candidate: "k1", Incarnation: "1", Components: []string{"rest"}, Heartbeats: true})
		for term := range c.failures + 1 {
			h.report("rest", &journal.Grant{Candidate: "k1", Session: fmt.Sprint(term)})
			h.confirmTerm(core)
			for range 3 {
				h.advance(5 * time.Second)
				h.renew("k1")
			}
			if term < c.failures {
				h.report("rest", &journal.Revoke{Session: fmt.Sprint(term), Reason: "failed"})
			}
		}
		h.advance(c.frozen)
		h.startWatch(core)
		h.advance(c.then)
		require.Contains(t, fmt.Sprint(core.View().Component("g", "rest").Alerts), page)
		h.renew("k1")
		require.NotContains(t, fmt.Sprint(core.View().Component("g", "rest").Alerts), "LeaderSilent", "its return ends that page for good")
	}
}
