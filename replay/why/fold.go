package why

import (
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// Fold is an inquiry for a journal that can be read only once, from its
// beginning. It keeps only the records that an answer may need, so its memory
// does not grow with the journal.
type Fold struct {
	inquiry *Inquiry
	view    *view.View
	pruneAt int // number of kept events at which the next prune starts
}

// minPruneLength is the number of kept events below which none are pruned.
const minPruneLength = 1024

// NewFold returns an inquiry about a component, before the first record.
func NewFold(group, component string) *Fold {
	return &Fold{inquiry: New(group, component), view: view.New(), pruneAt: minPruneLength}
}

// Add applies the next record of the journal. It ignores records of other
// groups, so the caller may omit them.
func (f *Fold) Add(r *journal.Record) {
	if r.Err != nil || r.Event.Group != f.inquiry.group && r.Event.Group != "_" {
		return
	}
	f.view.Apply(r)
	f.inquiry.events[r.Sequence] = knownEvent{r.Time, r.Event}
	if len(f.inquiry.events) > f.pruneAt {
		f.prune()
	}
}

// Explain explains the component's state after the records so far. An error
// wraps [ErrUnknown].
func (f *Fold) Explain() (*Answer, error) { return f.inquiry.Explain(f.view) }

// ExplainNot explains why a candidate does not lead, as [Inquiry.ExplainNot]
// does.
func (f *Fold) ExplainNot(candidate string, now time.Time) (*Answer, error) {
	return f.inquiry.ExplainNot(f.view, candidate, now)
}

// prune removes the events that no answer can need any more.
func (f *Fold) prune() {
	kept := map[uint64]knownEvent{}
	for _, sequence := range f.referencedRecords() {
		f.keepWithCauses(kept, sequence, 2)
	}
	f.inquiry.events = kept
	f.pruneAt = max(minPruneLength, 2*len(kept))
}

// keepWithCauses keeps an event and the events that caused it, up to a depth: a
// grant, its yield, and the yield's failed health runs.
func (f *Fold) keepWithCauses(into map[uint64]knownEvent, sequence uint64, depth int) {
	n, ok := f.inquiry.events[sequence]
	if !ok {
		return
	}
	into[sequence] = n
	if o := journal.OrderOf(n.event.Data); o != nil && o.Approves < sequence {
		f.keepWithCauses(into, o.Approves, 0)
	}
	if depth == 0 {
		return
	}
	for _, cause := range causesOf(n.event.Data) {
		f.keepWithCauses(into, cause, depth-1)
	}
}

// referencedRecords returns the sequences to which the group's view refers.
func (f *Fold) referencedRecords() []uint64 {
	g := f.view.Group(f.inquiry.group)
	if g == nil {
		return nil
	}
	all := append(alertRecords(g.Alerts), g.Configured, g.PausedBy)
	for _, p := range g.Pending {
		all = append(all, p.Sequence)
	}
	for _, k := range g.Candidates {
		all = append(all, k.Joined, k.JoinedAnew, k.Expired, k.ExcludedBy, k.Left)
		if k.Silent != nil {
			all = append(all, k.Silent.Sequence)
		}
		if k.HeldDown != nil {
			all = append(all, k.HeldDown.By, k.HeldDown.Yield)
		}
		for _, check := range k.Checks {
			all = append(append(all, check.Failed...), check.Cause...)
		}
	}
	// The hold-down of a candidate may come from another component.
	for _, c := range g.Components {
		all = append(all, componentRecords(c)...)
	}
	return all
}

// componentRecords returns the sequences to which a component's state refers.
func componentRecords(c *view.Component) []uint64 {
	all := append(alertRecords(c.Alerts), c.Epoch)
	if c.Intent != nil {
		all = append(all, c.Intent.Sequence)
	}
	if t := c.Term; t != nil {
		all = append(all, t.Held, t.ReleasedBy)
		if t.Yield != nil {
			all = append(all, t.Yield.Sequence)
		}
	}
	if last := lastEnded(c); last != nil {
		all = append(all, last.Ended)
	}
	if h := c.Handover; h != nil {
		all = append(all, h.Told, h.Released)
		for _, s := range h.Stopping {
			all = append(all, s.Sequence)
		}
		if h.Transfer != nil {
			all = append(all, h.Transfer.Sequence)
		}
	}
	for _, t := range c.Targets {
		all = append(all, t.Trouble)
	}
	return all
}

func alertRecords(alerts []view.Alert) []uint64 {
	var all []uint64
	for _, a := range alerts {
		all = append(all, a.Sequence)
	}
	return all
}
