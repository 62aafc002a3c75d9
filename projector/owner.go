package projector

import (
	"cmp"
	"fmt"
	"maps"

	"github.com/leadership-journal/journald/internal/lib/shell"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// Admit returns nil if d may be written to an object with this owner and fence.
// Sequences are compared only within one journal. An object without an owner
// goes to the first journal that passes its fence.
func (d *Document) Admit(owner string, fence uint64) error {
	switch {
	case d.takesFrom(owner):
		return nil
	case isOtherJournal(owner, d.Owner):
		return fmt.Errorf("%w: it belongs to journal %s; remove the target here, or take it over with `%s`",
			ErrPermanent, owner, shell.Command("journald adopt", d.Group))
	case fence > d.Sequence:
		return fmt.Errorf("%w: %d, not %d", ErrSuperseded, fence, d.Sequence)
	}
	return nil
}

func (d *Document) takesFrom(owner string) bool {
	return owner != d.Owner && d.Adopts == cmp.Or(owner, journal.Unnamed)
}

// For returns [Document.WithoutSettled] for an object with this owner and fence.
// A write that takes the object over removes none of the former owner's leaders.
func (d *Document) For(owner string, fence uint64) *Document {
	if isOtherJournal(owner, d.Owner) {
		fence = 0
	}
	remaining := d.WithoutSettled(fence)
	if d.takesFrom(owner) {
		maps.DeleteFunc(remaining.Entries, func(_ string, e Entry) bool { return e.Leader == nil })
	}
	return remaining
}

// adoptsNow reports whether an order to take an object over is due. It waits for
// a confirmed leader, since the one that the object shows may be at work.
func adoptsNow(c *view.Component, t *view.Target) bool {
	return t != nil && t.Adopts && c.Leader() != nil && c.Term != nil && c.Term.Confirmed
}

func isOtherJournal(owner, own string) bool { return owner != "" && owner != own }

// ownFence returns 0 for another journal's object. The view then asks for a
// write, whose refusal names the owner.
func (o *Observation) ownFence(v *view.View) uint64 {
	if isOtherJournal(o.Owner, v.Owner()) {
		return 0
	}
	return o.Sequence
}

// otherOwner returns [journal.Watch.Owner].
func (o *Observation) otherOwner(v *view.View) string {
	if v.Owner() == "" || o.Owner == v.Owner() || (o.Owner == "" && o.Sequence == 0) {
		return ""
	}
	return shortErrorText(cmp.Or(o.Owner, journal.Unnamed))
}
