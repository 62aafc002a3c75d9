package projector

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

func TestDriftIsLoggedOnceAMinute(t *testing.T) {
	logger, out := newTestLogger()
	s := newAnomalyLog(logger)
	now := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	c := &view.Component{Name: "rest"}
	drift := func(target string) {
		sequence := uint64(20 + len(c.Anomalies))
		c.Anomalies = append(c.Anomalies, view.Anomaly{Name: "drift", Detail: "x", Sequences: []uint64{12, sequence}})
		r := &journal.Record{Sequence: sequence, Event: journal.Event{Data: &journal.Watch{Target: target, Revision: 7}}}
		for _, log := range s.messagesFor(r, view.Result{Group: &view.Group{Name: "g"}, Component: c}, now) {
			log()
		}
		now = now.Add(time.Second)
	}
	for range 61 {
		drift("cm")
	}
	drift("lease")
	line := "level=WARN msg=\"anomaly detected\" group=g sequence=%d component=rest target=%s revision=7 anomaly=drift detail=x suppressed=%d\n"
	require.Equal(t, fmt.Sprintf(line, 20, "cm", 0)+fmt.Sprintf(line, 80, "cm", 59)+fmt.Sprintf(line, 81, "lease", 0), out.String())
}

func TestOldAnomaliesAreNotLoggedAgain(t *testing.T) {
	logger, out := newTestLogger()
	s := newAnomalyLog(logger)
	g := &view.Group{Name: "g", Anomalies: []view.Anomaly{
		{Name: "duplicate-identity", Sequences: []uint64{4}}, {Name: "duplicate-identity", Sequences: []uint64{9}},
	}}
	c := &view.Component{Name: "rest", Anomalies: []view.Anomaly{{Name: "drift", Sequences: []uint64{8}}}}
	for sequence, want := range map[uint64]int{3: 0, 4: 0, 9: 1, 10: 0} {
		// 4 was logged when it was new.
		r := &journal.Record{Sequence: sequence, Event: journal.Event{Data: &journal.Health{}}}
		require.Len(t, s.messagesFor(r, view.Result{Group: g, Component: c}, time.Time{}), want, sequence)
	}
	require.Empty(t, s.messagesFor(&journal.Record{Sequence: 9}, view.Result{}, time.Time{}))
	require.Empty(t, out.String())
}

func TestGapsAreLoggedOnceAMinute(t *testing.T) {
	logger, out := newTestLogger()
	s := newAnomalyLog(logger)
	now := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	for i := range 1000 {
		s.logGap("g", "lease", Observation{Component: fmt.Sprintf("job-%d", i), Gap: true}, true, now)
	}
	require.Empty(t, out.String(), "the first watch is no gap")
	for i := range 1000 {
		s.logGap("g", "lease", Observation{Component: fmt.Sprintf("job-%d", i), Gap: true}, false, now)
	}
	s.logGap("g", "lease", Observation{Component: "job-0", Gap: true}, false, now.Add(logInterval))
	require.Equal(t, `level=INFO msg="watch restarted; events may have been missed" group=g target=lease component=job-0 suppressed=0
level=INFO msg="watch restarted; events may have been missed" group=g target=lease component=job-0 suppressed=999
`, out.String())
}

func TestLogEntriesAreBounded(t *testing.T) {
	logger, out := newTestLogger()
	s := newAnomalyLog(logger)
	for i := range 3 * maxLogRateLimits {
		s.logGap("g", fmt.Sprintf("t%d", i), Observation{Gap: true}, false, time.Time{})
	}
	require.LessOrEqual(t, len(s.entries), maxLogRateLimits)
	require.Equal(t, 3*maxLogRateLimits, strings.Count(out.String(), "INFO"))
}
