//go:build faults

package outage_test

import (
	"slices"
	"testing"
	"time"

	"encoding/json/v2"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/view"
)

const (
	maxMedianDelay = 5 * time.Second // median delay of targets that are available
	// shorter than the maximum backoff, which a recovery has to end
	maxRecoveryTime    = 20 * time.Second
	maxWritesPerChange = 1.2 // for each change that an object has to show
	publishedDrift     = "PublishedDrift"
	targetFailing      = "TargetFailing"
)

// checkEvents checks that there was a load, and that the journal has every
// acknowledged event once, at its sequence.
func (h *harness) checkEvents(t *testing.T, length time.Duration) {
	stored := map[string]uint64{}
	for _, kind := range []string{"grant", "confirm"} {
		for _, r := range h.records(kind) {
			var event struct {
				ID string `json:"id"`
			}
			require.NoError(t, json.Unmarshal(r.Event, &event))
			require.Zero(t, stored[event.ID], "%s is stored twice", event.ID)
			stored[event.ID] = r.Sequence
		}
	}
	t.Logf("%d events, %d responses lost, slowest acknowledgement %s", len(stored), h.load.lost,
		h.load.longest.Round(time.Millisecond))
	require.Equal(t, h.load.acked, stored)
	require.Greater(t, float64(len(stored)), 0.9*2*busy*float64(length/period))
}

// checkView checks that the view has the newest leader of each component and no
// drift.
func (h *harness) checkView(t *testing.T) {
	components := h.view().Components
	for name, n := range h.load.wantLeaders() {
		want, c := leaderOf(name, n), components[name]
		require.NotNil(t, c, name)
		require.Equal(t, &want, c.Intent.Leader)
		require.Equal(t, want.Session, c.Term.Session)
		for target, s := range c.Targets {
			require.Zero(t, s.DriftTotal,
				"unexpected drift in target %s of %s: %+v", target, name, c.Anomalies)
		}
	}
}

// checkDelays checks that the outage of one backend does not delay writes to
// another. It uses the median, because a busy machine may pause for seconds.
func (b *monitoredBackend) checkDelays(t *testing.T) {
	slices.Sort(b.delays)
	median, longest := b.delays[len(b.delays)/2], b.delays[len(b.delays)-1]
	t.Logf("delay: median %s, max %s",
		median.Round(time.Millisecond), longest.Round(time.Millisecond))
	require.Less(t, median, maxMedianDelay)
}

// checkRecoveryTime checks that a backend's recovery ends the backoff of its
// writes.
func (b *monitoredBackend) checkRecoveryTime(t *testing.T) {
	t.Logf("after recovery: first observation in %s, in sync in %s",
		b.firstObservation(t).Round(time.Millisecond), b.converged.Round(time.Millisecond))
	require.Less(t, b.converged, maxRecoveryTime)
}

// firstObservation returns the time from recovery to the first watch record.
func (b *monitoredBackend) firstObservation(t *testing.T) (after time.Duration) {
	for _, r := range b.harness.records("watch") {
		var seen struct {
			Data struct {
				Target string `json:"target"`
			} `json:"data"`
		}
		require.NoError(t, json.Unmarshal(r.Event, &seen))
		if at := r.Time.Sub(b.recovered); seen.Data.Target == b.name && at > 0 &&
			(after == 0 || at < after) {
			after = at
		}
	}
	return after
}

// ratio compares the number of writes with the number of changes to show. All
// changes of an object during the outage count as one.
type ratio struct{ writes, changes int }

func (r ratio) check(t *testing.T) {
	t.Logf("%d writes of %d changes", r.writes, r.changes)
	require.GreaterOrEqual(t, r.writes, busy)
	require.LessOrEqual(t, float64(r.writes)/float64(r.changes), maxWritesPerChange)
}

// checkAlerts checks that PublishedDrift was raised and cleared once for each
// component, and in time. A backend that recovers by itself causes
// TargetFailing only by keeping a former leader.
func (h *harness) checkAlerts(t *testing.T, length time.Duration) {
	raised, cleared := map[string]time.Duration{}, map[string]time.Duration{}
	began, back := h.backends[kubernetesTarget].lost, h.backends[kubernetesTarget].starting
	for _, a := range h.alerts(t, "alert") {
		if a.Data.Name == targetFailing {
			require.Contains(t, a.Data.Reason, "which is not the leader")
			require.Greater(t, a.at.Sub(began), driftAlertDelay, a.Subject)
		}
		if a.Data.Name == publishedDrift {
			require.NotContains(t, raised, a.Subject)
			require.Regexp(t, "has (been out of sync|not been known) since", a.Data.Reason)
			raised[a.Subject] = a.at.Sub(began)
			require.Greater(t, raised[a.Subject], driftAlertDelay, a.Subject)
		}
	}
	for _, a := range h.alerts(t, "clear") {
		if a.Data.Name == publishedDrift {
			cleared[a.Subject] = a.at.Sub(back)
			require.Greater(t, cleared[a.Subject], driftAlertDelay, a.Subject)
		}
	}
	t.Logf("%s of %d components, the last one %s after the outage began",
		publishedDrift, len(raised), latest(raised))
	require.Len(t, cleared, len(raised))
	if length > driftAlertDelay+slack {
		require.Len(t, raised, size)
		require.Less(t, latest(raised), driftAlertDelay+slack)
	}
}

func latest(all map[string]time.Duration) (last time.Duration) {
	for _, at := range all {
		last = max(last, at)
	}
	return last.Round(time.Millisecond)
}

// alert is an alert that was raised or cleared.
type alert struct {
	Subject string `json:"subject"` // group/component
	Data    struct {
		Name   string `json:"name"`
		Reason string `json:"reason"`
	} `json:"data"`
	at time.Time
}

// alerts returns the records of a kind that were applied. A decision is not
// applied if the group has changed since.
func (h *harness) alerts(t *testing.T, kind string) (all []alert) {
	for _, r := range h.records(kind) {
		if r.Verdict == view.Applied {
			a := alert{at: r.Time}
			require.NoError(t, json.Unmarshal(r.Event, &a))
			all = append(all, a)
		}
	}
	return all
}
