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

// Range is a part of the journal, with both ends. A zero position is open.
type Range struct{ From, To replay.Position }

func (r Range) startsAfter(p point) bool {
	return p.sequence != 0 && (p.sequence < r.From.Sequence || p.time().Before(r.From.Time))
}

func (r Range) overlaps(since, until point) bool {
	return !r.startsAfter(until) && !r.To.After(since.sequence, since.time())
}

// FillLane adds the terms and targets in a range to the lane of a component.
// It returns the number of terms and spans.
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
		if one := t.describe(r); len(one.Spans) > 0 {
			out.Targets = append(out.Targets, one)
			count += len(one.Spans)
		}
	}
	slices.SortFunc(out.Targets, func(a, b api.TargetLane) int { return cmp.Compare(a.Name, b.Name) })
	return count
}

func (t *term) describe() api.LaneTerm {
	out := api.LaneTerm{
		Epoch: t.granted.sequence, Candidate: t.candidate.Value(), Since: t.granted.time(),
		Confirmed: t.confirmed.sequence != 0, ConfirmedAt: t.confirmed.time(),
	}
	if t.ended.sequence != 0 {
		out.Ended, out.EndSequence, out.Reason = t.ended.time(), t.ended.sequence, t.reason.Value()
	}
	return out
}

func (t *target) describe(r Range) api.TargetLane {
	out := api.TargetLane{Name: t.name}
	first := sort.Search(len(t.spans), func(i int) bool { return !r.startsAfter(t.spanEnd(i)) })
	end := sort.Search(len(t.spans), func(i int) bool { return !r.overlaps(t.spans[i].since, point{}) })
	if end-first > maxLaneEntries {
		first, out.HasOlder = end-maxLaneEntries, true
	}
	out.Spans = make([]api.Span, 0, max(end-first, 0))
	for i := end - 1; i >= first; i-- {
		until := t.spanEnd(i)
		if end-first > manySpans && i > first && t.isRoutineWrite(i) {
			i-- // the span before takes its time
		}
		s := &t.spans[i]
		if s.state.Value() == removed {
			continue
		}
		out.Spans = append(out.Spans, api.Span{
			Since: s.since.time(), Ended: until.time(),
			State: s.state.Value(), Candidate: s.candidate.Value(), Address: s.address.Value(),
		})
	}
	return out
}

// isRoutineWrite reports whether a span is a wait of less than a second for a
// write, in which the target kept its address.
func (t *target) isRoutineWrite(i int) bool {
	s, until := &t.spans[i], t.spanEnd(i)
	return s.state.Value() == view.Pending && s.address == t.spans[i-1].address &&
		until.sequence != 0 && time.Duration(until.nanos-s.since.nanos) < time.Second
}

// Marks returns the marks of a component in a range, the oldest first. With an
// empty component it returns those of the group.
func (x *Index) Marks(group, component string, r Range) []api.Mark {
	marks := x.marksIn(key{group, component}, r)
	var slot int64
	if len(marks) > markSlots {
		slot = (marks[len(marks)-1].at.nanos-marks[0].at.nanos)/markSlots + 1
	}
	out := make([]api.Mark, 0, min(len(marks), markSlots))
	newest := map[unique.Handle[label]]int{} // positions in out
	for _, m := range marks {
		if i, ok := newest[m.label]; ok && m.at.nanos-out[i].Time.UnixNano() < slot {
			out[i].Repeats++
			continue
		}
		newest[m.label] = len(out)
		what := m.label.Value()
		out = append(out, api.Mark{
			Sequence: m.at.sequence, Time: m.at.time(), Group: group, Component: component,
			Kind: what.kind, Name: what.name, Candidate: what.candidate, Reason: m.reason.Value(),
		})
	}
	return out
}

// marksIn returns a part of a lane's marks. The caller needs no lock, because
// marks are never changed in place.
func (x *Index) marksIn(k key, r Range) []mark {
	x.mu.RLock()
	defer x.mu.RUnlock()
	l := x.lanes[k]
	if l == nil {
		return nil
	}
	marks := l.marks[sort.Search(len(l.marks), func(i int) bool { return !r.startsAfter(l.marks[i].at) }):]
	return marks[:sort.Search(len(marks), func(i int) bool { return !r.overlaps(marks[i].at, marks[i].at) })]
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
			out = append(out, api.Unobserved{Group: group, Since: g.since.time(), Until: g.until.time()})
		}
	}
	return out
}
