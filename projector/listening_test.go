package projector

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// These tests cover rule Listening.

var k1 = view.Holder{Group: "g", Candidate: "k1", Incarnation: "1"}

func (h *heartbeatHarness) stall(core *testCore, length time.Duration) {
	h.now = h.now.Add(length)
	core.leases.skipStall(h.coreTime(), length)
	h.run()
}

// takeOver starts another instance, which has loaded what the active one has stored before some further reports.
func (h *heartbeatHarness) takeOver(from *testCore, reports ...journal.Data) *testCore {
	unheard := from.leases.unheardProcesses(h.coreTime())
	for _, d := range reports {
		h.report("", d)
	}
	next := &testCore{Core: NewCore(from.opts)}
	h.cores = []*testCore{next}
	h.startWatch(next)
	next.leases.inherit(unheard)
	takeover := &journal.Takeover{Instance: "x", Rules: view.Rules}
	next.Lead(h.append(journal.Event{ID: h.now.String(), Source: next.eventSource, Group: "_", Data: takeover}))
	h.run()
	return next
}

func TestStallsPostponeAFailoverByTheirLength(t *testing.T) {
	for stall, listened := range map[time.Duration]time.Duration{
		8 * time.Second: leaseDuration,
		time.Minute:     time.Second + leaseDuration, // the first long one restarts the lease
	} {
		h, core := startWithLeader(t)
		for range listened / time.Second {
			require.Empty(t, core.expiries)
			h.advance(time.Second)
			h.stall(core, stall)
			h.renew("k2")
		}
		require.True(t, h.answerExpiry(core))
		require.Equal(t, "k2", h.term(core).Candidate)
	}
}

func TestStallsReplaceNoLeaderThatIsHeardInBetween(t *testing.T) {
	h, core := startWithLeader(t)
	for range 20 {
		h.advance(3 * time.Second)
		h.stall(core, time.Hour)
		h.advance(leaseDuration - 1)
		h.renew("k1", "k2")
	}
	require.Empty(t, core.expiries)
	require.Empty(t, core.leases.liveness.Stale)
}

func TestStallsPostponeASilenceByTheirLength(t *testing.T) {
	h, core := newHeartbeatHarness(t, policy.External)
	h.join("k1", "1")
	h.health("k1", "pass", 1)
	for range 9 {
		require.Empty(t, core.leases.liveness.Stale)
		h.stall(core, 3*time.Second)
		h.advance(10 * time.Second)
	}
	require.Contains(t, core.leases.liveness.Stale, k1)
}

func TestTakeoversShareOneLease(t *testing.T) {
	h, core := startWithLeader(t)
	h.advance(10 * time.Second)
	for range 3 {
		require.Empty(t, core.expiries)
		core = h.takeOver(core)
		h.advance(leaseDuration / 3)
		h.renew("k2")
	}
	require.True(t, h.answerExpiry(core))
	require.Equal(t, "k2", h.term(core).Candidate)
}

// The holder renews just before each restart, so the stored count is out of date (invariant ExclusiveLease).
func TestInheritedCountCutsNoLeaseShort(t *testing.T) {
	for _, isBucketLost := range []bool{false, true} {
		h, core := startWithLeader(t)
		core = h.takeOver(core)
		h.advance(leaseDuration - time.Second)
		h.withheld = true
		if h.renew("k1"); isBucketLost {
			clear(h.keys)
		}
		h.withheld = false

		core = h.takeOver(core)
		h.advance(leaseDuration - 1)
		require.Empty(t, core.expiries)
		_, pages := core.leases.liveness.Lapsed[k1]
		require.Equal(t, isBucketLost, pages, "in doubt")
		h.advance(1)
		require.Len(t, core.expiries, 1)
	}
}

// The reports of a restarted process say nothing about the one that has the term (rule Restart).
func TestTakeoversShareTheSilenceOfAFormerProcess(t *testing.T) {
	h, core := newHeartbeatHarness(t, policy.External)
	h.join("k1", "1")
	h.health("k1", "pass", 1)
	h.report("rest", &journal.Grant{Candidate: "k1", Session: "S1"})
	h.confirmTerm(core)
	h.advance(10 * time.Second)
	h.join("k1", "2")
	require.True(t, h.term(core).IsOfFormerProcess())

	for run := range uint64(3) {
		require.NotContains(t, core.leases.liveness.Stale, k1)
		core = h.takeOver(core, &journal.Health{Candidate: "k1", Incarnation: "2", Check: "disk", Status: "pass", Run: run + 1})
		h.advance(30 * time.Second)
	}
	require.Contains(t, core.leases.liveness.Stale, k1)
}
