package timeline

import (
	"cmp"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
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
// Only the names of the components need to be set. One that had neither a term nor
// a need for one in the range is left out.
func (x *Index) Report(components []api.ComponentReport, from, to time.Time) *api.Report {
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
			if x.fillReport(&c, interval{r.From.UnixNano(), to.UnixNano()}) {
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
func (x *Index) fillReport(out *api.ComponentReport, r interval) bool {
	x.mu.RLock()
	defer x.mu.RUnlock()
	l := x.lanes[componentKey{out.Group, out.Component}]
	if l == nil || r.length() == 0 {
		return false
	}

	t := tally{within: r, ownHidden: l.unobservedIn(r)}
	t.allHidden = union(append(x.lanes[componentKey{out.Group, ""}].unobservedIn(r), t.ownHidden...))
	for _, p := range l.work {
		t.addWork(p)
	}
	for _, p := range l.vacancies {
		t.addVacancy(p)
	}
	open := period{since: l.ledSince, until: journalPoint{unixNanos: r.until}, isOnlyObserved: l.isOnlyObserved}
	if l.ledSince.isSet() {
		t.addWork(open)
	}
	if !l.leaderlessSince.IsZero() {
		open.since = pointAt(x.end.sequence, l.leaderlessSince)
		t.addVacancy(open)
	}

	t.fill(out)
	l.countCauses(out, r)
	return t.hasPeriods || out.Unobserved > 0 || len(out.Causes) > 0
}

// tally adds up the periods of one component within a range.
type tally struct {
	within interval
	// ownHidden has the times in which the component alone was not observed, and
	// allHidden also those of its group.
	ownHidden, allHidden []interval

	hasPeriods, isOnlyObserved bool
	led, downtime              time.Duration
	outages                    int
	longest                    interval
}

// observed returns the parts of a period that lie in the range, and were observed.
func (t *tally) observed(p period) []interval {
	part := interval{p.since.unixNanos, p.until.unixNanos}.clip(t.within)
	if part.length() == 0 {
		return nil
	}
	t.hasPeriods, t.isOnlyObserved = true, t.isOnlyObserved || p.isOnlyObserved
	if p.isOnlyObserved {
		return part.without(t.allHidden)
	}
	return part.without(t.ownHidden)
}

func (t *tally) addWork(p period) { t.led += totalLength(t.observed(p)) }

func (t *tally) addVacancy(p period) {
	for _, part := range t.observed(p) {
		t.outages++
		t.downtime += part.length()
		if p.isLate {
			t.led -= part.length()
		}
		if part.length() > t.longest.length() {
			t.longest = part
		}
	}
}

func (t *tally) fill(out *api.ComponentReport) {
	led, hidden := max(t.led, 0), t.ownHidden
	if t.isOnlyObserved {
		hidden = t.allHidden
	}
	out.Availability = api.Availability(led, t.downtime)
	out.Led, out.Downtime, out.Unobserved = led.Seconds(), t.downtime.Seconds(), totalLength(hidden).Seconds()
	out.Outages, out.LongestOutage = t.outages, t.longest.length().Seconds()
	out.LongestOutageSince = journalPoint{unixNanos: t.longest.since}.time()
}

// unobservedIn returns the times of a range in which a component or a group was
// not observed, as by [union]. l may be nil.
func (l *lane) unobservedIn(r interval) (hidden []interval) {
	if l == nil {
		return nil
	}
	for _, g := range l.gaps {
		hidden = append(hidden, interval{g.since.unixNanos, g.until.unixNanos}.clip(r))
	}
	if !l.unobservedSince.IsZero() {
		hidden = append(hidden, interval{l.unobservedSince.UnixNano(), r.until}.clip(r))
	}
	return union(hidden)
}

// maxIncidents is the number of incidents that a report names for a component.
const maxIncidents = 100

// countCauses counts the terms that ended in a range. The end of a whole
// election is no change of its leader, nor is a grant to a candidate that had no lease.
func (l *lane) countCauses(out *api.ComponentReport, r interval) {
	counts := map[api.CauseCount]int{}
	for i := range l.terms {
		t := &l.terms[i]
		if !t.ended.isSet() || t.ended.unixNanos <= r.since || t.ended.unixNanos > r.until {
			continue
		}
		e := t.ending.Value()
		if e.isUnmeasured {
			out.Unmeasured++
		}
		if e.End != journal.EndDeleted && (!e.hasNotWorked || e.Release != "lost") {
			cause := e.Cause()
			counts[api.CauseCount{Cause: cause.Name, Kind: cause.Kind}]++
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
