package projector

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

var (
	errBackendAway = errors.New("the backend is away")
	written        = Receipt{Revision: 1, Wrote: true}
	objectForEach  = journal.Target{Name: "lease", Kind: "test", Object: "x-{component}"}
)

// occupyTarget starts as many writes as a target takes at once.
func (h *harness) occupyTarget() {
	for i := range maxConcurrentWrites {
		h.confirm(fmt.Sprint("busy-", i), "S1", "http://a")
	}
}

// nextInTurn ends a write, and returns the component that takes its place.
func (h *harness) nextInTurn(core *testCore) string {
	h.finishPush(core, written, nil)
	return core.writes[len(core.writes)-1].Object.Component
}

func (h *harness) delistAfterAnHour(core *testCore) {
	core.Lead(h.append(journal.Event{
		ID: "forgets", Source: core.eventSource, Group: "_",
		Data: &journal.Takeover{Instance: core.opts.Instance, Rules: view.Rules, DelistAfter: policy.Duration(time.Hour)},
	}))
}

func TestWriterOrder(t *testing.T) {
	inOrder := []*writer{
		{hasChange: true, queuedAtSequence: 5, changedAt: 1},
		{hasChange: true, queuedAtSequence: 6, changedAt: 4},
		{changedAt: 3, queuedAtSequence: 4},
		{changedAt: 2, queuedAtSequence: 2, object: Object{Component: "z"}},
		{changedAt: 2, queuedAtSequence: 3, object: Object{Component: "a"}},
		{changedAt: 2, queuedAtSequence: 3, object: Object{Component: "b"}},
	}
	for i, a := range inOrder {
		for j, b := range inOrder {
			require.Equal(t, i < j, a.Before(b), "%d before %d", i, j)
		}
	}
}

func TestWritersTakeTurnsByTheirWait(t *testing.T) {
	h := newHarness(t)
	core := h.start(settings(objectForEach))
	h.occupyTarget()
	h.confirm("z", "S1", "http://a")
	h.confirm("a", "S1", "http://a")
	require.Equal(t, "z", h.nextInTurn(core))
}

func TestWriterKeepsItsTurnWhileItAwaitsTheLog(t *testing.T) {
	h := newHarness(t)
	core := h.start(settings(objectForEach))
	core.manualBarrier = true
	h.confirm("z", "S1", "http://a")
	h.finishPush(core, Receipt{}, ErrConflict)
	h.confirm("z", "S2", "http://b")
	h.occupyTarget()
	h.confirm("b", "S1", "http://a")
	h.confirm("a", "S1", "http://a")
	core.Last(uint64(len(h.log)) + 1)
	require.Equal(t, "b", h.nextInTurn(core), "the view is a record short")
	require.Equal(t, "z", h.nextInTurn(core))
}

func TestWriterWithAChangeOvertakesComparisons(t *testing.T) {
	h := newHarness(t)
	h.start(settings(objectForEach))
	h.confirm("oldest", "S1", "http://a")
	h.confirm("older", "S1", "http://a")
	h.occupyTarget()
	second := h.start(settings(objectForEach))
	h.confirm("oldest", "S2", "http://b")
	require.Equal(t, "oldest", h.nextInTurn(second))
}

func TestWritesToTheBucketHaveAHigherLimit(t *testing.T) {
	h := newHarness(t)
	core := h.start(settings())
	core.opts.Leaders = true
	for i := range maxConcurrentBucketWrites + 1 {
		h.report(fmt.Sprint("c", i), &journal.Grant{Candidate: "jm-1", Session: "S1"})
	}
	h.advance(slowWrite)
	require.Len(t, core.writes, maxConcurrentBucketWrites)
}

func TestSlowTargetHoldsUpNoNamesakeInAnotherGroup(t *testing.T) {
	h, both := newHarness(t), settings(objectForEach)
	both.Groups["other"] = both.Groups["g"]
	core := h.start(both)
	h.occupyTarget()
	h.confirm("waits", "S1", "http://a")
	for _, data := range []journal.Data{
		&journal.Grant{Candidate: "a", Session: "S1"}, &journal.Confirm{Candidate: "a", Session: "S1", Address: "http://a", Attempt: 1},
	} {
		h.append(journal.Event{ID: data.Kind(), Source: "candidate/a", Group: "other", Component: "web", Time: h.now, Data: data})
	}
	h.run()
	require.Len(t, core.writes, maxConcurrentWrites, "prompt writes share the limit")
	require.Equal(t, h.now.Add(slowWrite), core.wake)

	h.advance(slowWrite)
	require.Len(t, core.writes, maxConcurrentWrites+1)
	require.Equal(t, "other", core.writes[maxConcurrentWrites].Object.Group)
	require.Equal(t, "waits", h.nextInTurn(core))
}

func TestTimeOfASlowWriteCountsTowardItsBackoff(t *testing.T) {
	h := newHarness(t)
	core := h.start(settings(configMap("cm")))
	h.confirm("rest", "S1", "http://a")
	for range 8 {
		h.advance(RequestTimeout)
		h.finishPush(core, Receipt{}, errRequestTimeout)
		require.Len(t, core.writes, 1)
	}
}

func TestWriterNeedsALogEndFromAfterItsFailure(t *testing.T) {
	h := newHarness(t)
	core := h.start(settings(objectForEach))
	core.manualBarrier = true
	for _, name := range []string{"first", "second"} {
		h.confirm(name, "S1", "http://a")
		h.finishPush(core, Receipt{}, ErrConflict)
	}
	for i, name := range []string{"first", "second"} {
		require.Equal(t, i+1, core.barriers)
		core.Last(uint64(len(h.log)))
		h.run()
		require.Len(t, core.writes, 1)
		require.Equal(t, name, h.finishPush(core, written, nil).Object.Component)
	}
}

func TestRetryAfterConflicts(t *testing.T) {
	for failures, want := range map[int]time.Duration{1: 0, 2: 2 * minConflictWait, 100: maxConflictWait} {
		require.Equal(t, want, retryWait(failures, ErrConflict, func(d time.Duration) time.Duration { return d }))
	}
}

func TestBackoffBeginsAnewForANewerIntent(t *testing.T) {
	h := newHarness(t)
	core := h.start(settings(configMap("cm")))
	h.confirm("rest", "S1", "http://a")
	h.finishPush(core, Receipt{}, errBackendAway)
	for range 4 {
		h.advance(maxRetryWait)
		h.finishPush(core, Receipt{}, errBackendAway)
	}
	h.confirm("rest", "S2", "http://b")
	h.finishPush(core, Receipt{}, errBackendAway)
	h.advance(minRetryWait)
	require.Len(t, core.writes, 1)
}

// Rule Drift.
func TestWriterRepairsADriftDuringItsWriteAtOnce(t *testing.T) {
	h := newHarness(t)
	core := h.start(settings(configMap("cm")))
	h.confirm("rest", "S1", "http://a")
	h.finishPush(core, written, nil)
	h.confirm("other", "S1", "http://a")
	h.report("rest", &journal.Watch{Target: "cm", Revision: 3})
	h.finishPush(core, Receipt{Revision: 2, Wrote: true}, nil)
	require.Len(t, core.writes, 1)
}

func TestWriterKeepsAComparisonThroughAFailure(t *testing.T) {
	for _, w := range []*writer{{}, {mustVerifyObject: true, componentsToPush: []string{"rest"}}} {
		w.updateRetryState(errBackendAway)
		require.True(t, w.mustVerifyObject)
	}
}

func TestWriterTriesTheIntentAfterARejectedOne(t *testing.T) {
	h := newHarness(t)
	core := h.start(settings(configMap("cm")))
	h.confirm("rest", "S1", "http://long")
	h.finishPush(core, Receipt{Revision: 1, Rejected: map[string]error{"rest": errors.New("too long")}}, nil)
	h.confirm("rest", "S2", "http://b")
	require.Len(t, core.writes, 1)
}

func TestWriterTakesOneAnswer(t *testing.T) {
	h := newHarness(t)
	core := h.start(settings(configMap("cm")))
	h.confirm("rest", "S1", "http://a")
	core.Pushed(h.finishPush(core, Receipt{}, errBackendAway), written, nil, h.now)
	h.run()
	require.Len(t, h.pushRecords(), 1)
}

// Rule LockHandover: journald takes the lock once for each yield, without a record.
func TestWriterTakesALockOnceForEachYield(t *testing.T) {
	h := newHarness(t)
	p := policy.Default()
	p.Handover = policy.Lock
	lock := journal.Target{Name: "lock", Kind: "k8s/election", Object: "lock-{component}", Observe: true}
	core := h.start(Settings{Defaults: p, Groups: map[string]Group{"g": {Policy: p, Targets: []journal.Target{lock}}}})
	observe := func() {
		h.report("rest", &journal.Watch{Target: "lock", Revision: uint64(len(h.log)), Entry: &journal.LeaderInfo{Candidate: "jm-1"}})
	}
	transfer := func(id string) {
		h.append(journal.Event{
			ID: id, Source: "operator/alice", Group: "g", Component: "rest", Time: h.now,
			Data: &journal.Transfer{Order: journal.Order{Actor: "alice", Reason: "test"}},
		})
		h.run()
	}
	h.confirm("rest", "S1", "http://a")
	observe()
	transfer("first")
	h.finishPush(core, Receipt{}, errBackendAway)
	connected := core.opts.PerComponent
	core.opts.PerComponent = func(string, journal.Target) bool { return false }
	h.advance(minRetryWait)
	require.Equal(t, "rest", h.finishPush(core, Receipt{}, ErrPermanent).Object.Component, "also if the target can't be connected")
	core.opts.PerComponent = connected
	require.Empty(t, core.writes)
	h.advance(2 * time.Minute)
	require.Empty(t, core.writes, "the transfer has expired")

	transfer("second")
	require.Equal(t, "jm-1", h.finishPush(core, written, nil).Document.Reelect, "a new yield ends the backoff")
	observe()
	require.Empty(t, core.writes)
	require.Empty(t, h.pushRecords())
}

// Rule Reelection.
func TestWriterForcesAnElectionOnlyAfterConfirmWithin(t *testing.T) {
	h := newHarness(t)
	p := policy.Default()
	p.Authority, p.OnErase.Default = policy.Backend, policy.Reelect
	guarded := journal.Target{Name: "cm", Kind: "k8s/configmap", Object: "leaders", Guarded: true}
	core := h.start(Settings{Defaults: p, Groups: map[string]Group{"g": {Policy: p, Targets: []journal.Target{guarded}}}})
	h.report("rest", &journal.Watch{Target: "cm", Revision: 1, Holder: "jm-1", Entry: &journal.LeaderInfo{Session: "S1", Address: "http://a"}})
	h.report("rest", &journal.Watch{Target: "cm", Revision: 2, Holder: "jm-1"})
	h.report("rest", &journal.Watch{Target: "cm", Revision: 3, Holder: "jm-1", Renewed: true})
	h.advance(time.Duration(p.ConfirmWithin) - time.Second)
	require.Empty(t, core.writes)
	h.advance(time.Second)
	require.Equal(t, "jm-1", h.finishPush(core, written, nil).Document.Reelect)
}

// Rule Delist.
func TestWriterEndsWithItsForgottenGroup(t *testing.T) {
	h := newHarness(t)
	core := h.start(Settings{Defaults: policy.Default()})
	core.opts.Leaders = true
	h.delistAfterAnHour(core)
	h.report("rest", &journal.Grant{Candidate: "jm-1", Session: "S1"})
	h.report("rest", &journal.Revoke{Session: "S1", Reason: "finished"})
	for range 3 {
		h.advance(time.Hour)
	}
	require.Nil(t, core.View().Group("g"))
	h.finishPush(core, Receipt{}, errBackendAway)
	require.Empty(t, core.writers)
}

func TestWriterTakesNoTurnDuringItsBackoff(t *testing.T) {
	h := newHarness(t)
	core := h.start(settings(objectForEach))
	h.confirm("failed", "S1", "http://a")
	h.finishPush(core, Receipt{}, errBackendAway)
	h.occupyTarget()
	h.run()
	require.Zero(t, core.writerQueues[objectForEach.Name].length())
}

// The configuration may have other targets, and a pending decision puts off the comparison.
func TestWriterWaitsUntilThePolicyIsCompared(t *testing.T) {
	h := newHarness(t)
	core := h.start(settings(configMap("cm")))
	core.pendingDecisions["g"] = true
	core.schedulePolicyChecks()
	h.confirm("rest", "S1", "http://a")
	require.Empty(t, core.writes)
	delete(core.pendingDecisions, "g")
	h.run()
	require.Len(t, core.writes, 1)
}

// The layout of a target is only known once it is connected.
func TestWritersOfANewLayoutStartWithTheNextPoll(t *testing.T) {
	h := newHarness(t)
	core := h.start(settings(configMap("cm")))
	h.confirm("rest", "S1", "http://a")
	h.finishPush(core, Receipt{}, errBackendAway)
	core.opts.PerComponent = func(string, journal.Target) bool { return true }
	h.now = h.now.Add(minRetryWait)
	work := core.Poll(h.now, h.coreTime())
	require.Empty(t, work.Pushes)
	require.Equal(t, h.now, work.Wake)
	h.run()
	require.Equal(t, "rest", h.finishPush(core, written, nil).Object.Component)
}

// Rule Delist: the record of a push would bring the group back.
func TestWriterRecordsNothingForAForgottenGroup(t *testing.T) {
	h := newHarness(t)
	core := h.start(settings(configMap("cm")))
	h.delistAfterAnHour(core)
	h.confirm("rest", "S1", "http://a")
	h.report("rest", &journal.Revoke{Session: "S1", Reason: "finished"})
	core.Configure(Settings{Defaults: policy.Default()})
	for range 4 {
		h.advance(time.Hour)
	}
	require.Nil(t, core.View().Group("g"))
	h.finishPush(core, written, nil)
	require.Empty(t, h.pushRecords())
}
