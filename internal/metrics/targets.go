package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/leadership-journal/journald/view"
)

// targetCollector exports how well each target keeps up with the journal. A
// target is a place where a group's leaders are published, such as a ConfigMap,
// and an intent is the leader info that it should show.
//
// To bound the number of series, values are aggregated over the components of a
// target. A target that journald only observes cannot be out of sync, so only
// its revision is exported.
type targetCollector struct {
	state, pushedSequence, revision, drift, attempts, lastFailureTime, outOfSync *prometheus.Desc
}

// targetKey names a target. Several groups may have targets of the same name.
type targetKey struct{ group, target string }

func newTargetCollector() *targetCollector {
	return &targetCollector{
		state: newDesc("target_state",
			"Number of components for which the target is in this state.", "group", "target", "state"),
		pushedSequence: newDesc("target_shown_sequence",
			"Journal sequence of the newest leader change written to the target.",
			"group", "target"),
		revision: newDesc("target_revision",
			"Newest revision at which the target was written or observed, in the backend's numbering.",
			"group", "target"),
		drift: newDesc("target_drift_total", "Changes to the target not made by journald.",
			"group", "target"),
		attempts: newDesc("target_attempts",
			"Number of attempts to write the newest leader change, if the target is out of sync (the maximum over its components).",
			"group", "target"),
		lastFailureTime: newDesc("target_last_error_timestamp_seconds",
			"Time of the last failed write to the target. It is reset to 0 once the retries have succeeded.",
			"group", "target"),
		outOfSync: newDesc("target_out_of_sync_seconds",
			"How long the target has been out of sync (the maximum over its components).",
			"group", "target"),
	}
}

func (s *targetCollector) describe(ch chan<- *prometheus.Desc) {
	descs := []*prometheus.Desc{
		s.state, s.pushedSequence, s.revision, s.drift, s.attempts, s.lastFailureTime, s.outOfSync,
	}
	for _, d := range descs {
		ch <- d
	}
}

// targetStateNames returns all states of a target.
func targetStateNames() []string {
	return []string{view.InSync, view.Pending, view.Failing, view.Drifted, view.Unclear}
}

// targetStats aggregates the targets that share one set of labels. That is a
// single target, except under the label "other". Counts are summed; the other
// fields are maxima.
type targetStats struct {
	isKeptInSync      bool // false if the targets are only observed
	componentsByState map[string]int
	pushedSequence    uint64
	revision          uint64
	drifts            int
	maxPushAttempts   int
	lastFailure       time.Time
	longestOutOfSync  time.Duration
}

// collect sends the metrics of all targets. label maps a target to the labels
// under which it is reported.
func (s *targetCollector) collect(
	tallies *Tallies, label func(targetKey) targetKey, ch chan<- prometheus.Metric,
) {
	tallies.mu.Lock()
	defer tallies.mu.Unlock()

	now := time.Now()
	byLabels := map[targetKey]*targetStats{}
	for group, targets := range tallies.groups {
		for name, tally := range targets {
			key := label(targetKey{group, name})
			if byLabels[key] == nil {
				byLabels[key] = &targetStats{componentsByState: map[string]int{}}
			}
			byLabels[key].add(tally, now)
		}
	}

	for key, t := range byLabels {
		s.send(ch, key, t)
	}
}

func (t *targetStats) add(tally *targetTally, now time.Time) {
	t.revision = max(t.revision, tally.revision)
	if !tally.isKeptInSync {
		return
	}

	t.isKeptInSync = true
	for state, n := range tally.componentsByState {
		t.componentsByState[state] += n
	}
	t.pushedSequence = max(t.pushedSequence, tally.pushedSequence)
	t.drifts += tally.drifts
	for _, delay := range tally.outOfSyncEntries {
		t.maxPushAttempts = max(t.maxPushAttempts, delay.pushAttempts)
		if delay.failedAt.After(t.lastFailure) {
			t.lastFailure = delay.failedAt
		}
		if !delay.outOfSyncSince.IsZero() {
			t.longestOutOfSync = max(t.longestOutOfSync, now.Sub(delay.outOfSyncSince))
		}
	}
}

func (s *targetCollector) send(ch chan<- prometheus.Metric, key targetKey, t *targetStats) {
	send := func(d *prometheus.Desc, kind prometheus.ValueType, value float64, extraLabels ...string) {
		ch <- prometheus.MustNewConstMetric(d, kind, value,
			append([]string{key.group, key.target}, extraLabels...)...)
	}

	send(s.revision, prometheus.GaugeValue, float64(t.revision))
	if !t.isKeptInSync {
		return
	}

	for _, state := range targetStateNames() {
		send(s.state, prometheus.GaugeValue, float64(t.componentsByState[state]), state)
	}
	send(s.pushedSequence, prometheus.GaugeValue, float64(t.pushedSequence))
	send(s.drift, prometheus.CounterValue, float64(t.drifts))
	send(s.attempts, prometheus.GaugeValue, float64(t.maxPushAttempts))
	failed := 0.0
	if !t.lastFailure.IsZero() {
		failed = float64(t.lastFailure.UnixMilli()) / 1000
	}
	send(s.lastFailureTime, prometheus.GaugeValue, failed)
	send(s.outOfSync, prometheus.GaugeValue, t.longestOutOfSync.Seconds())
}
