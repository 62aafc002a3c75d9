package candidate

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

func (s *simulation) becomeManaged() {
	s.publish("", &journal.Policy{Policy: managedPolicy(), Order: journal.Order{Actor: "alice", Reason: "test"}})
}

// A service moves from its own elector to journald's, while the old leader still works.
func TestElectorLeavesAManagedGroupOnlyAfterItsWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim, election := newSimulation(t, policy.Default()), newManualElection()
		startService(t, sim, "a", election.configure)
		synctest.Wait()
		lose := election.win(t)
		b := startService(t, sim, "b")
		advance(time.Minute)
		require.Equal(t, 1, sim.countRecords("join"))

		sim.becomeManaged()
		advance(time.Minute)
		require.False(t, b.isLeading())

		lose()
		advance(16 * time.Second)
		require.True(t, b.isLeading())
		require.Equal(t, 1, sim.countRecords("leave"))
	})
}

func TestStandbyThatWinsTheFreedLockHoldsBackTheElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim, first, second := newSimulation(t, policy.Default()), newManualElection(), newManualElection()
		startService(t, sim, "a", first.configure)
		startService(t, sim, "b", second.configure)
		synctest.Wait()
		lose := first.win(t)
		advance(time.Second)
		sim.becomeManaged()
		elected := startService(t, sim, "c")
		advance(time.Minute)

		lose()
		advance(3 * time.Second)
		lose = second.win(t)
		for range 600 {
			advance(time.Second)
			require.False(t, elected.isLeading())
		}
		lose()
		advance(16 * time.Second)
		require.True(t, elected.isLeading())
	})
}

func TestElectorIsPublishedAtOnceWhenTheGroupIsExternalAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newSimulation(t, managedPolicy())
		startService(t, sim, "a", newLatch().configure)
		advance(10 * time.Minute)
		sim.publish("", &journal.Policy{Policy: policy.Default(), Order: journal.Order{Actor: "alice", Reason: "test"}})
		advance(time.Second)
		require.Equal(t, 1, sim.countRecords("confirm"))
	})
}

func TestWorkOfAnElectorDoesNotWaitForAManagedGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newSimulation(t, managedPolicy())
		a := startService(t, sim, "a", newLatch().configure)
		began := time.Now()
		synctest.Wait()
		require.True(t, a.isLeading())
		_, err := a.lastTerm(t).Epoch(t.Context())
		require.ErrorContains(t, err, "the journal rejected the term")
		a.stop()
		require.Zero(t, time.Since(began))
		require.Zero(t, sim.countRecords("join")+sim.countRecords("confirm")+sim.countRecords("leave"))
	})
}
