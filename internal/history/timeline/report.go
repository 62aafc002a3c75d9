package timeline

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/tracker"
	"github.com/leadership-journal/journald/journal/words"
	"github.com/leadership-journal/journald/replay"
)

// maxCauses limits the causes of a component in a report, since a service may
// give another reason for each term. The rarest are added up as "other".
const maxCauses = 20

// Report returns the figures of components for the time after from, up to and
// including to. If the index does not reach back that far, the report is for a
// shorter range, and says so.
//
// Only the names of the components need to be set. One that had neither a term nor a need for one in the range is
// left out, unless it is a job that has never started. present is by group and component, and may be nil.
func (x *Index) Report(components []api.ComponentReport, from, to time.Time, present map[[2]string]tracker.Present) *api.Report {
	for {
		extent := x.Extent()
		r := &api.Report{From: from, To: to, Components: make([]api.ComponentReport, 0, len(components))}
		if !extent.StartsBefore(replay.Position{Time: from}) {
			r.From, r.RequestedFrom, r.IsStillIndexing = extent.StartTime, from, !extent.IsFull
			if r.From.After(to) {
				r.From = to
			}
		}
		if extent.JournalBegan.After(r.From) {
			r.JournalBegan = extent.JournalBegan
		}

		for _, c := range components {
			if x.fillReport(&c, tracker.Between(r.From, to), present[[2]string{c.Group, c.Component}]) {
				r.Components = append(r.Components, c)
			}
		}
		// The lock is held for one lane at a time, since new records wait for
		// it. So entries of the range may have been dropped meanwhile.
		if x.Extent().Start <= extent.Start {
			r.Sort()
			return r
		}
	}
}

// fillReport sets the figures of a component, and reports whether it has any.
func (x *Index) fillReport(out *api.ComponentReport, r tracker.Interval, present tracker.Present) bool {
	x.mu.RLock()
	defer x.mu.RUnlock()
	l := x.lanes[componentKey{out.Group, out.Component}]
	if l == nil || r.Length() == 0 {
		return false
	}

	endings := x.endingsOf(componentKey{out.Group, out.Component})
	periods := l.track.All(math.MaxInt64, present)
	born := l.born.unixNanos
	if len(periods) > 0 { // a first record may tell of the past
		born = min(born, periods[0].Since)
	}
	if born > r.Until {
		return false
	}
	window := l.track.Window(tracker.Interval{Since: max(r.Since, born), Until: r.Until}, endings.group, present)
	f := window.Sum(periods)
	out.Unhealthy = l.track.UnhealthyIn(&window, periods).Seconds()
	out.Availability = api.Availability(f.Led, f.Downtime)
	out.Led, out.Downtime, out.Unobserved = f.Led.Seconds(), f.Downtime.Seconds(), f.Unknown.Seconds()
	out.Outages, out.LongestOutage, out.LongestOutageSince = f.Outages, f.Longest.Length().Seconds(), tracker.Time(f.Longest.Since)
	l.countCauses(out, r, endings)
	out.NeverStarted = l.isJob && !l.firstGrant.isSet()
	return f != tracker.Figures{} || len(out.Causes) > 0 || out.NeverStarted
}

// maxIncidents is the number of incidents that a report names for a component.
const maxIncidents = 100

// countCauses counts the terms whose holders have stopped in a range.
func (l *lane) countCauses(out *api.ComponentReport, r tracker.Interval, endings *endings) {
	counts := map[api.CauseCount]int{}
	for i := range l.terms {
		t := &l.terms[i]
		if t.ended.unixNanos <= r.Since || t.ended.unixNanos > r.Until {
			continue
		}
		e := endings.of(t)
		if e.IsUnmeasured {
			out.Unmeasured++
		}
		if e.IsChange() {
			cause := e.Cause()
			counts[api.CauseCount{Cause: cause.Name, Kind: cause.Kind}]++
			if t.isRun && cause.Kind == words.Failover {
				out.FailedRuns++
			}
		}
		if e.Incident != "" && !slices.Contains(out.Incidents, e.Incident) && len(out.Incidents) < maxIncidents {
			out.Incidents = append(out.Incidents, e.Incident)
		}
	}

	totals := map[string]*int{words.Failover: &out.Failovers, words.Handover: &out.Handovers, words.Unclear: &out.Unclear}
	out.Causes = make([]api.CauseCount, 0, len(counts))
	for cause, n := range counts {
		cause.Count = n
		*totals[cause.Kind] += n
		out.Causes = append(out.Causes, cause)
	}
	slices.SortFunc(out.Causes, func(a, b api.CauseCount) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Cause, b.Cause), cmp.Compare(a.Kind, b.Kind))
	})
	out.Causes = withoutRareReasons(out.Causes)
}

// withoutRareReasons merges the unclear causes after the first maxCauses. The
// other kinds have few names.
func withoutRareReasons(causes []api.CauseCount) []api.CauseCount {
	kept, other := causes[:0], api.CauseCount{Cause: "other", Kind: words.Unclear}
	for i, cause := range causes {
		if i < maxCauses || cause.Kind != words.Unclear {
			kept = append(kept, cause)
		} else {
			other.Count += cause.Count
		}
	}
	if other.Count > 0 {
		kept = append(kept, other)
	}
	return kept
}
