package projector

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// See rule ShorterLease.
func TestLongerLeaseCountsUntilNobodyUsesIt(t *testing.T) {
	h, core := startWithLeader(t)
	h.shortenLeases(6 * time.Second)
	g := core.View().Group("g")
	for _, lease := range []time.Duration{15 * time.Second, 6 * time.Second} {
		for range 10 {
			h.renewWithLease("k1", lease)
			h.renew("k2")
			h.advance(2 * time.Second)
		}
		require.EqualValues(t, lease, g.LongestLease)
	}

	clear(h.keys)
	h.startWatch(core)
	for range 3 {
		h.renew("k2")
		h.advance(2 * time.Second)
	}
	require.True(t, h.answerExpiry(core))
	require.Equal(t, "k2", h.term(core).Candidate)

	released := view.New()
	for _, r := range h.log {
		if d, ok := r.Event.Data.(*journal.Policy); ok {
			unknown := *d
			unknown.Settles, r.Event.Data = 0, &unknown
		}
		released.Apply(&r)
	}
	require.Equal(t, g.Version, released.Group("g").Version)
}

func TestOmittedElectionKeepsAGroupManaged(t *testing.T) {
	h, core := startWithLeader(t)
	configure := func(omits bool) policy.Policy {
		p := policy.Default()
		p.Lease.LockDelay = policy.Duration(time.Second)
		core.Configure(Settings{Groups: map[string]Group{"g": {Policy: p, OmitsElection: omits}}})
		h.run()
		return core.View().Group("g").Policy
	}
	require.Equal(t, policy.Managed, configure(true).Election)
	require.NotZero(t, configure(true).Lease.LockDelay)
	require.Equal(t, policy.External, configure(false).Election)
	require.Equal(t, policy.External, configure(true).Election)

	h.shortenLeases(6 * time.Second)
	require.EqualValues(t, 6*time.Second, configure(true).Lease.Duration, "an operator's policy outlasts an unchanged file")
}
