package projector

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
)

// In these tests a term must outlast its holder's lease (invariant ExclusiveLease).

// The answer to a tombstone arrives before the first check after a stall.
func TestTombstoneAnsweredAfterStallKeepsTheLease(t *testing.T) {
	h, core := startWithOverdueRelease(t)
	require.Len(t, core.expiries, 1)

	core.leases.skipStall(core.leases.updatedAt, leaseDuration)
	core.Expired(core.expiries[0], true)
	h.run()
	h.advance(leaseDuration - 2*time.Second - 1) // since its last renewal
	h.renew("k2")
	require.Equal(t, "k1", h.term(core).Candidate, "it may still work")
	h.advance(1)
	require.Equal(t, "k2", h.term(core).Candidate)
}

// A silent holder may only be slow, so `journald forget` revokes its term no earlier than a failover would.
func TestForgottenTermWaitsForItsLease(t *testing.T) {
	h, core := startWithLeader(t)
	core.reviewsWithdrawals = true
	h.report("", &journal.Pause{Order: order()}) // no failover ends the term
	h.health("k1", "pass", 1)
	h.advance(2 * time.Minute)
	require.False(t, core.View().Group("g").Candidates["k1"].SilentSince().IsZero())
	require.Len(t, core.expiries, 1, "until this tombstone is written, the holder can renew its lease")

	h.append(journal.Event{
		ID: "forget", Source: "operator/a", Group: "g", Component: "rest", Time: h.now,
		Data: &journal.Withdraw{Ends: true, Actor: "a", Reason: "retired"},
	})
	h.run()
	require.True(t, core.View().Component("g", "rest").HasEnded())
	require.NotNil(t, h.term(core))

	require.True(t, h.answerExpiry(core))
	core.reviewWithdrawals(nil)
	h.run()
	require.Nil(t, h.term(core))
}
