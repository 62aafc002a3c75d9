package incident

import (
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// omitUnapproved omits a pending order or a failed approval, and reports
// whether it did. A scenario has no identities, so it gives the order once, at
// the time of its approval.
func (t *translator) omitUnapproved(r *journal.Record) bool {
	o, g := journal.OrderOf(r.Event.Data), t.view.Group(t.group)
	if o == nil || o.Approves == 0 && (g == nil || len(g.Policy.Approvals.Orders) == 0) {
		return false
	}
	effect, err := t.view.DryRun(&r.Event, r.Time, view.Liveness{})
	switch {
	case err != nil:
		t.omit("record %d: %s", r.Sequence, err)
	case effect.Verdict != view.Applied:
		t.omit("record %d, an order without effect: %s", r.Sequence, effect.Reason)
	default:
		return false
	}
	return true
}
