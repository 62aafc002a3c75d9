// Package timeline indexes the terms of all components, the contents of their
// targets, and notable events. The index is small because most records change
// none of these, and a query reads no records.
package timeline

import (
	"strings"
	"sync"
	"time"
	"unique"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
	"github.com/leadership-journal/journald/view/compare"
)

// Index covers consecutive records of a journal. It grows forward with Add and
// backward with Prepend. It is safe for concurrent use.
type Index struct {
	mu     sync.RWMutex
	start  point // the index covers the records after this one
	end    point
	lanes  map[key]*lane
	size   int // number of entries, without open terms and current spans
	limit  int
	isFull bool // old entries were dropped
}

// key names a component, or a group if component is empty.
type key struct{ group, component string }

// lane has the entries of a component or a group, the oldest first.
type lane struct {
	firstGrant point // or the start of the index, if the grant is older
	terms      []term
	targets    []*target
	marks      []mark
	gaps       []gap
}

// point is a position in the journal. The zero value means none.
type point struct {
	sequence uint64
	nanos    int64
}

func pointAt(sequence uint64, t time.Time) point {
	if t.IsZero() {
		return point{sequence: sequence}
	}
	return point{sequence, t.UnixNano()}
}

func (p point) time() time.Time {
	if p.nanos == 0 {
		return time.Time{}
	}
	return time.Unix(0, p.nanos).UTC()
}

// text is an interned string, since names and reasons repeat.
type text = unique.Handle[string]

// maxReasonBytes limits the reasons in the index. The record has the rest.
const maxReasonBytes = 256

func reasonText(s string) text {
	if len(s) > maxReasonBytes {
		s = strings.ToValidUTF8(s[:maxReasonBytes], "") + "…"
	}
	return unique.Make(s)
}

type term struct {
	granted, confirmed, ended point
	candidate, reason         text
}

type target struct {
	name   string
	drifts int
	spans  []span // each lasts until the next one
}

type span struct {
	since                     point
	state, candidate, address text
}

type mark struct {
	at     point
	label  unique.Handle[label]
	reason text
}

// label is the part of a mark that its repetitions share.
type label struct{ kind, name, candidate string }

// gap is a time without observation.
type gap struct{ since, until point }

// removed is the state of a target that no longer shows a component.
const removed = "removed"

// New returns an index that begins with the state of a view. With more than
// limit entries it drops the oldest ones.
func New(v *view.View, limit int) *Index {
	at := pointAt(v.Sequence(), v.Time())
	x := &Index{start: at, end: at, lanes: map[key]*lane{}, limit: limit}
	for _, g := range v.Groups() {
		for _, c := range g.Components {
			l := x.lane(g.Name, c.Name)
			if c.Epoch != 0 {
				l.firstGrant = at
			}
			if c.Term != nil {
				l.terms = []term{newTerm(c.Term)}
				l.terms[0].confirmed.sequence = c.Term.ConfirmedBy
			}
			x.updateTargets(l, g, c)
		}
	}
	return x
}

func newTerm(t *view.Term) term {
	return term{granted: pointAt(t.Epoch, t.Since), candidate: unique.Make(t.Candidate)}
}

func (x *Index) lane(group, component string) *lane {
	l := x.lanes[key{group, component}]
	if l == nil {
		l = &lane{}
		x.lanes[key{group, component}] = l
	}
	return l
}

// Add indexes the next record, with the result of applying it to the view.
func (x *Index) Add(r *journal.Record, result view.Result) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.end = point{r.Sequence, max(x.end.nanos, r.Time.UnixNano())}
	g := result.Group
	if g == nil {
		return
	}
	for _, c := range result.Concerned {
		l := x.lane(g.Name, c.Name)
		x.updateTerms(l, c, r)
		x.updateTargets(l, g, c)
	}
	if result.Verdict == view.Applied {
		x.addEvent(g, &r.Event)
	}
	x.trim()
}

func (l *lane) openTerm() *term {
	if n := len(l.terms); n > 0 && l.terms[n-1].ended.sequence == 0 {
		return &l.terms[n-1]
	}
	return nil
}

// updateTerms compares a lane with the view rather than interpreting the
// record, so the rules for terms exist only once.
func (x *Index) updateTerms(l *lane, c *view.Component, r *journal.Record) {
	within := func(t *term) point {
		return point{r.Sequence, max(t.granted.nanos, view.OccurredAt(r).UnixNano())}
	}
	if t := l.openTerm(); t != nil && (c.Term == nil || c.Term.Epoch != t.granted.sequence) {
		t.ended, t.reason = within(t), reasonText(EndReason(r.Event.Data))
		x.size++
	}
	if c.Term == nil {
		return
	}
	if l.openTerm() == nil {
		l.terms = append(l.terms, newTerm(c.Term))
	}
	t := l.openTerm()
	if l.firstGrant.sequence == 0 {
		l.firstGrant = t.granted
	}
	if c.Term.ConfirmedBy == r.Sequence {
		t.confirmed = within(t)
	}
}

// EndReason returns the reason for which an event has ended a term.
func EndReason(data journal.Data) string {
	if d, ok := data.(*journal.Revoke); ok {
		return d.Reason
	}
	return "superseded"
}

func (x *Index) updateTargets(l *lane, g *view.Group, c *view.Component) {
	for name := range c.Targets {
		l.target(name)
	}
	for _, t := range l.targets {
		spec, now := g.TargetSpec(t.name), c.Targets[t.name]
		if spec == nil || now == nil || !spec.Shows(c.Name) {
			x.addSpan(t, removed, nil)
			continue
		}
		state := now.State
		if state == "" || !g.KeepsInSync(spec) {
			state = compare.Observed
		}
		x.addSpan(t, state, now.Entry)
		if now.DriftTotal > t.drifts && x.end != x.start {
			shown := "nothing"
			if now.Entry != nil {
				shown = now.Entry.Address
			}
			x.addMark(l, label{kind: "drift", name: t.name}, "it shows "+shown)
		}
		t.drifts = now.DriftTotal
	}
}

func (l *lane) target(name string) *target {
	for _, t := range l.targets {
		if t.name == name {
			return t
		}
	}
	t := &target{name: name}
	l.targets = append(l.targets, t)
	return t
}

// addSpan records the content of a target, if it has changed.
func (x *Index) addSpan(t *target, state string, entry *journal.LeaderInfo) {
	var candidate, address string
	if entry != nil {
		candidate, address = entry.Candidate, entry.Address
	}
	if n := len(t.spans); n > 0 {
		last := t.spans[n-1]
		if last.state.Value() == state && last.candidate.Value() == candidate && last.address.Value() == address {
			return
		}
		x.size++
	}
	t.spans = append(t.spans, span{x.end, unique.Make(state), unique.Make(candidate), unique.Make(address)})
}

func (x *Index) addEvent(g *view.Group, e *journal.Event) {
	switch d := e.Data.(type) {
	case *journal.Yield:
		x.addMark(x.lane(g.Name, e.Component), label{kind: d.Kind()}, d.Reason)
	case *journal.Alert:
		x.addMark(x.lane(g.Name, e.Component), label{kind: d.Kind(), name: d.Name}, d.Reason)
	case *journal.Health:
		if d.Status != "pass" {
			x.addMark(x.lane(g.Name, ""), label{d.Kind(), d.Check, d.Candidate}, d.Reason)
		}
	case *journal.Watch:
		if !d.Until.IsZero() {
			l := x.lane(g.Name, "")
			l.gaps = append(l.gaps, gap{pointAt(x.end.sequence, d.Since), pointAt(x.end.sequence, d.Until)})
			x.size++
		}
	case *journal.Policy: // may change the targets of all components
		for _, c := range g.Components {
			x.updateTargets(x.lane(g.Name, c.Name), g, c)
		}
	}
}

func (x *Index) addMark(l *lane, what label, reason string) {
	l.marks = append(l.marks, mark{x.end, unique.Make(what), reasonText(reason)})
	x.size++
}
