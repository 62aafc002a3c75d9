package view

import (
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/lib/feature"
)

// The policy's maxYields limits two lists. Handover.Yields has the yields of leaders that
// fell ill in their term. It leaves out those that were failing when they won: a broken node must give
// way however often it wins its lock. Handover.Futile has the yields of both kinds until a healthy
// leader confirms, so that broken nodes can't pass the lead among themselves (rule FutileYields).

// yieldHistory is this file's part of a [Handover].
type yieldHistory struct {
	// Yields has the times of the last yields for health reasons. The policy's maxYields limits their number.
	Yields []timestamp `json:"yields,omitempty"`
	// Futile has the times of the yields for health since a healthy leader last confirmed its term.
	Futile []timestamp `json:"futile,omitempty"`
}

// isYieldAllowed reports whether maxYields allows another yield for health.
func (d *decider) isYieldAllowed() bool {
	h := d.component.handoverState()
	return (d.group.hasBrokenWinner(d.component) || d.isBelowMaxYields(h.Yields)) && d.isBelowMaxYields(h.Futile)
}

// hasBrokenWinner reports whether the holder was failing when it won, and can give way without downtime.
// Taking a lock away costs a lease, so that always counts (rule LockHandover).
func (g *Group) hasBrokenWinner(c *Component) bool {
	return c.Term != nil && c.Term.notes().WasFailing && !g.YieldsByLockSeizure(c)
}

func (d *decider) isBelowMaxYields(yields []timestamp) bool {
	health := &d.group.Policy.Health
	oldest := len(yields) - health.MaxYields
	return oldest < 0 || d.deadlinePassed(yields[oldest].time().Add(time.Duration(health.Window)))
}

// countHealthYield counts the yield of the open term.
func (f *recordApplier) countHealthYield() {
	c := f.component
	if (!c.Term.Unfit && !c.Term.notes().WasFailing) || f.group.YieldsByLockSeizure(c) {
		f.countYield(&c.Handover.Yields)
	}
	if f.group.has(feature.FutileYields) {
		f.countYield(&c.Handover.Futile)
	}
}

func (f *recordApplier) countYield(yields *[]timestamp) {
	*yields = keepNewest(append(*yields, timestampOf(f.view.time)), timestampsToKeep(f.group.Policy.Health.MaxYields))
}

// clearFutileYields is called when the open term is first confirmed.
func (f *recordApplier) clearFutileYields() {
	c := f.component
	if k := f.group.Candidates[c.Term.Candidate]; c.Handover != nil && c.Term.Yield == nil && (k == nil || !k.isFailing()) {
		c.Handover.Futile = nil
	}
}

// exemptIgnoredYieldFromRateLimit stops counting a yield that the leader has ignored.
func (c *Component) exemptIgnoredYieldFromRateLimit() {
	if c.Term == nil || c.Term.Yield == nil {
		return
	}
	h := c.mutableHandover()
	isIgnored := func(at timestamp) bool { return at == timestampOf(c.Term.Yield.Since) }
	h.Yields, h.Futile = slices.DeleteFunc(h.Yields, isIgnored), slices.DeleteFunc(h.Futile, isIgnored)
}
