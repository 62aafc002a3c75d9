package incident

import (
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// omitUnapproved leaves r out of the scenario if it is an operator's order that
// has not taken effect under an approval policy. It reports whether it did.
//
// A policy can require a second identity to approve an order. The journal then
// has two records, the pending order and its approval. A scenario has no
// identities and runs without that requirement, so replaying the first record
// would carry out the order too early. Only the record that took effect becomes
// a step.
//
// It must be called before r is applied to t.view.
func (t *translator) omitUnapproved(r *journal.Record) bool {
	order := journal.AsOrder(r.Event.Data)
	if order == nil {
		return false
	}

	g := t.view.Group(t.group)
	isApproval := order.Approves != 0
	groupUsesApprovals := g != nil && len(g.Policy.Approvals.Orders) > 0
	if !isApproval && !groupUsesApprovals {
		return false
	}

	effect, err := t.view.DryRun(&r.Event, r.Time, view.Liveness{})
	switch {
	case err != nil:
		t.noteOmission("record %d: %s", r.Sequence, err)
	case effect.Verdict != view.Applied:
		t.noteOmission("record %d, an order without effect: %s", r.Sequence, effect.Reason)
	default:
		return false
	}
	return true
}
