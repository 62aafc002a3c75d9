package status

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/view"
)

// stepShownFor is the time for which a step of a clock is a warning.
const stepShownFor = time.Hour

// wallClock finds the steps of this instance's wall clock, by comparing it with the monotonic one.
type wallClock struct {
	readAt, steppedAt time.Time
	step              time.Duration
}

func (w *wallClock) read() {
	now := time.Now()
	if step := now.Round(0).Sub(w.readAt) - now.Sub(w.readAt); !w.readAt.IsZero() && step.Abs() > api.MaxClockSkew {
		w.steppedAt, w.step = now, step
	}
	w.readAt = now
}

// skewOf returns how far the clock of a peer is ahead. One announcement may have been held up,
// so this is the smaller of two measurements.
func skewOf(previous, next *peer) time.Duration {
	if previous.Time.IsZero() || next.Time.IsZero() {
		return 0
	}
	if next.heardAt.Sub(previous.heardAt) < announceInterval/2 { // both were held up
		return previous.skew
	}
	a, b := previous.Time.Sub(previous.heardAt), next.Time.Sub(next.heardAt)
	if a.Abs() < b.Abs() {
		return a
	}
	return b
}

// reportClock adds a warning if clocks differ, or have stepped lately. The caller must hold s.mu.
func (s *Sampler) reportClock(r *Report, last view.ClockStep) {
	var faults []string
	if last.Sequence != 0 && last.Undone == 0 && time.Since(last.To).Abs() < stepShownFor {
		faults = append(faults, fmt.Sprintf("the journal's clock stepped back from %s to %s at record %d",
			last.From.Format(time.RFC3339), last.To.Format(time.RFC3339), last.Sequence))
	}
	if w := &s.clock; w.step != 0 && time.Since(w.steppedAt) < stepShownFor {
		faults = append(faults, fmt.Sprintf("the clock of %s stepped from %s to %s", s.opts.Instance,
			w.steppedAt.Add(-w.step).UTC().Format(time.RFC3339), w.steppedAt.UTC().Format(time.RFC3339)))
	}
	for _, name := range slices.Sorted(maps.Keys(s.peers)) {
		if p := s.peers[name]; p.skew.Abs() > api.MaxClockSkew && time.Since(p.heardAt) < silentAfter {
			faults = append(faults, api.DescribeSkew(name, p.skew, s.opts.Instance))
		}
	}
	if len(faults) > 0 {
		r.Checks = append(r.Checks,
			api.Concern{Name: api.FindingClock, Severity: api.Warning, Detail: strings.Join(faults, "; ") + api.ClockAdvice})
	}
}
