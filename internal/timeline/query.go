package timeline

import (
	"cmp"
	"slices"
	"sort"
	"time"
	"unique"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/view"
)

// A query returns data for a chart, with one row (a lane) for each component. A
// long range can hold far more entries than can be drawn, so results are
// truncated or thinned out at these limits.
const (
	// maxLaneEntries limits the terms of a lane, and the spans of a target.
	maxLaneEntries = 5000
	// markSlots is the number of marks of a lane above which repetitions are
	// combined, and the number of time slots into which they are combined.
	markSlots = 500
	// manySpans is the number of spans above which routine writes are left
	// out. They are half of the spans, and too short to be drawn.
	manySpans = 200
)

// Range is a part of the journal, including both ends. A zero position leaves
// that end unbounded.
type Range struct{ From, To replay.Position }

// startsAfter reports whether p lies before the range. It is false for an unset
// p, such as the end of a term that is still open.
func (r Range) startsAfter(p point) bool {
	return p.isSet() && (p.sequence < r.From.Sequence || p.time().Before(r.From.Time))
}

// overlaps reports whether a period intersects the range. If until is unset,
// the period has not ended.
func (r Range) overlaps(since, until point) bool {
	return !r.startsAfter(until) && !r.To.After(since.sequence, since.time())
}

// FillLane fills in the history of the component that out names: its terms of
// leadership and, for each target, the spans in which the target's content did
// not change. It adds those that overlap r, the newest first, and returns their
// number.
func (x *Index) FillLane(out *api.Lane, r Range) int {
	x.mu.RLock()
	defer x.mu.RUnlock()
	l := x.lanes[key{out.Group, out.Component}]
	if l == nil {
		return 0
	}

	out.LedBefore = r.startsAfter(l.firstGrant)
	for _, t := range slices.Backward(l.terms) {
		if !r.overlaps(t.granted, t.ended) {
			continue
		}
		if len(out.Terms) == maxLaneEntries {
			out.HasOlder = true
			break
		}
		out.Terms = append(out.Terms, t.describe())
	}

	count := len(out.Terms)
	for _, t := range l.targets {
		if targetLane := t.describe(r); len(targetLane.Spans) > 0 {
			out.Targets = append(out.Targets, targetLane)
			count += len(targetLane.Spans)
		}
	}
	slices.SortFunc(out.Targets, func(a, b api.TargetLane) int { return cmp.Compare(a.Name, b.Name) })
	return count
}

func (t *term) describe() api.LaneTerm {
	out := api.LaneTerm{
		Epoch:       t.granted.sequence,
		Candidate:   t.candidate.Value(),
		Since:       t.granted.time(),
		Confirmed:   t.confirmed.isSet(),
		ConfirmedAt: t.confirmed.time(),
	}
	if t.ended.isSet() {
		out.Ended = t.ended.time()
		out.EndSequence = t.ended.sequence
		out.Reason = t.reason.Value()
	}
	return out
}

// describe returns the spans of t that overlap r, the newest first.
func (t *target) describe(r Range) api.TargetLane {
	out := api.TargetLane{Name: t.name}

	// Spans are in chronological order; t.spans[first:end] overlap the range.
	first := sort.Search(len(t.spans), func(i int) bool { return !r.startsAfter(t.spanEnd(i)) })
	end := sort.Search(len(t.spans), func(i int) bool { return !r.overlaps(t.spans[i].since, point{}) })
	if end-first > maxLaneEntries {
		first, out.HasOlder = end-maxLaneEntries, true
	}

	out.Spans = make([]api.Span, 0, max(end-first, 0))
	for i := end - 1; i >= first; i-- {
		until := t.spanEnd(i)
		if end-first > manySpans && i > first && t.isRoutineWrite(i) {
			// Omit the write, and stretch the previous span over its time.
			i--
		}
		s := &t.spans[i]
		if s.state.Value() == removed {
			continue
		}
		out.Spans = append(out.Spans, api.Span{
			Since:     s.since.time(),
			Ended:     until.time(),
			State:     s.state.Value(),
			Candidate: s.candidate.Value(),
			Address:   s.address.Value(),
		})
	}
	return out
}

// isRoutineWrite reports whether span i is only the normal delay between a
// change of leader and its publication: a write was pending for less than a
// second, while the target kept its previous address. i must be positive.
func (t *target) isRoutineWrite(i int) bool {
	s, until := &t.spans[i], t.spanEnd(i)
	isBrief := until.isSet() && time.Duration(until.nanos-s.since.nanos) < time.Second
	return isBrief && s.state.Value() == view.Pending && s.address == t.spans[i-1].address
}

// Marks returns the notable events of a component in a range, such as alerts,
// the oldest first. If component is empty, it returns those of the group.
//
// A health check that keeps failing adds a mark with every run. So if there are
// more than markSlots marks, those with the same label within one time slot are
// merged into the first, which counts them in Repeats.
func (x *Index) Marks(group, component string, r Range) []api.Mark {
	marks := x.marksIn(key{group, component}, r)
	var slotNanos int64 // if 0, nothing is merged
	if len(marks) > markSlots {
		slotNanos = (marks[len(marks)-1].at.nanos-marks[0].at.nanos)/markSlots + 1
	}

	out := make([]api.Mark, 0, min(len(marks), markSlots))
	newest := map[unique.Handle[label]]int{} // index in out of each label's last mark
	for _, m := range marks {
		if i, ok := newest[m.label]; ok && m.at.nanos-out[i].Time.UnixNano() < slotNanos {
			out[i].Repeats++
			continue
		}

		newest[m.label] = len(out)
		markLabel := m.label.Value()
		out = append(out, api.Mark{
			Sequence:  m.at.sequence,
			Time:      m.at.time(),
			Group:     group,
			Component: component,
			Kind:      markLabel.kind,
			Name:      markLabel.name,
			Candidate: markLabel.candidate,
			Reason:    m.reason.Value(),
		})
	}
	return out
}

// marksIn returns the marks of a lane that lie in r. The result shares memory
// with the index, but can be read without the lock, because marks are never
// changed in place.
func (x *Index) marksIn(k key, r Range) []mark {
	x.mu.RLock()
	defer x.mu.RUnlock()
	l := x.lanes[k]
	if l == nil {
		return nil
	}

	first := sort.Search(len(l.marks), func(i int) bool { return !r.startsAfter(l.marks[i].at) })
	marks := l.marks[first:]
	end := sort.Search(len(marks), func(i int) bool { return !r.overlaps(marks[i].at, marks[i].at) })
	return marks[:end]
}

// Unobserved returns the times in a range in which the elections of a group
// could not be observed.
func (x *Index) Unobserved(group string, r Range) (out []api.Unobserved) {
	x.mu.RLock()
	defer x.mu.RUnlock()
	l := x.lanes[key{group: group}]
	if l == nil {
		return nil
	}

	for _, g := range l.gaps {
		if r.overlaps(g.since, g.until) {
			out = append(out, api.Unobserved{
				Group: group,
				Since: g.since.time(),
				Until: g.until.time(),
			})
		}
	}
	return out
}
