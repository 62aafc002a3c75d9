package projector

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/alive"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// A renewal that has waited for a frozen instance may be that of a holder that has died since.
func TestOnlyPromptRenewalsProveWork(t *testing.T) {
	l, g, start := renewalLog{}, &view.Group{Policy: policy.Default()}, time.Now()
	g.Policy.Lease.RenewEvery = policy.Duration(3 * time.Second)
	for i, step := range []struct{ arrived, proven int }{{0, 0}, {2, 2}, {12, 2}, {12, 2}, {14, 14}, {19, 14}, {24, 19}} {
		c := &alive.Change{Received: start.Add(time.Duration(step.arrived) * time.Second)}
		c.Incarnation, c.Revision = "1", uint64(i+1)
		l.heartbeatReceived(c, g)
		if until := l[c.Key].proof.until; i == 0 {
			require.Zero(t, until, "it may be from before the watch")
		} else {
			require.Equal(t, time.Duration(step.proven)*time.Second, until.Sub(start), step)
		}
	}
}

// A holder that could not renew for a lease has stopped, whatever it sends afterwards.
func TestRenewalsAfterABreakProveNoWork(t *testing.T) {
	v := view.New()
	v.Apply(&journal.Record{Sequence: 1, Time: time.Now(), Event: journal.Event{
		Group: "g", Data: &journal.Join{Candidate: "a", Incarnation: "1", Components: []string{"c"}},
	}})
	v.Group("g").Policy.Election = policy.Managed
	l := &lapseTracker{view: v, renewals: renewalLog{}, clock: clockReading{log: v.Time(), own: v.Time()}}
	start := time.Now().Add(-time.Hour)
	renew := func(seconds ...int) time.Time {
		for _, second := range seconds {
			c := &alive.Change{Key: alive.Key{Group: "g", Candidate: "a"}, Received: start.Add(time.Duration(second) * time.Second)}
			c.Incarnation, c.Revision = "1", uint64(second+1)
			l.renewals.heartbeatReceived(c, v.Group("g"))
		}
		return l.provenUntil(view.Holder{Group: "g", Candidate: "a", Incarnation: "1"})
	}
	require.WithinDuration(t, start.Add(3*time.Second), renew(0, 3, 60, 63, 66), time.Second)
	require.WithinDuration(t, start.Add(78*time.Second), renew(69, 72, 75, 78), time.Second)
}

// The holder's last renewal is at 7 s. At 11 s a new watch reads from a member that was frozen.
func TestReplicaThatCatchesUpProvesNoWork(t *testing.T) {
	type heartbeat struct{ revision, stored, arrived int }
	for name, tc := range map[string]struct {
		heartbeats []heartbeat
		proven     int
	}{
		"seen before":  {[]heartbeat{{6, 6, 6}, {7, 7, 7}, {1, 1, 11}, {7, 7, 12}}, 7},
		"slowly":       {[]heartbeat{{6, 6, 6}, {7, 7, 7}, {1, 1, 11}, {2, 2, 12}, {7, 7, 15}}, 7},
		"never seen":   {[]heartbeat{{1, 1, 1}, {2, 2, 2}, {3, 3, 11}, {7, 7, 12}}, 2},
		"a new bucket": {[]heartbeat{{6, 6, 6}, {7, 7, 7}, {1, 11, 11}, {2, 12, 12}}, 12},
	} {
		l, g, start := renewalLog{}, &view.Group{Policy: policy.Default()}, time.Now()
		g.Policy.Lease.RenewEvery = policy.Duration(time.Second)
		at := func(second int) time.Time { return start.Add(time.Duration(second) * time.Second) }
		for _, h := range tc.heartbeats {
			c := &alive.Change{Received: at(h.arrived), Stored: at(h.stored).Add(-time.Hour)}
			c.Incarnation, c.Revision = "1", uint64(h.revision)
			l.heartbeatReceived(c, g)
		}
		require.Equal(t, at(tc.proven), l[alive.Key{}].proof.until, name)
	}
}

// A member starts 100 s after a leader's death, and reads its last heartbeat.
func TestOldHeartbeatDatesADeathByItsOwnTime(t *testing.T) {
	died := time.Now()
	for _, clockError := range []time.Duration{0, -time.Hour} {
		l := &lapseTracker{renewals: renewalLog{}, clock: clockReading{log: died, own: died}}
		c := &alive.Change{Received: died.Add(100 * time.Second), Stored: died.Add(clockError)}
		c.Incarnation, c.Revision = "1", 1
		l.renewals.heartbeatReceived(c, &view.Group{Policy: policy.Default()})
		require.WithinDuration(t, died, l.silentSince(&supersededTerm{
			holder: view.Holder{Incarnation: "1"}, began: died.Add(-24 * time.Hour), interval: 5 * time.Second,
			lastSign: died.Add(-time.Second), until: died.Add(120 * time.Second),
		}), time.Second)
	}
}
