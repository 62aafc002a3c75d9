package projector

import (
	"context"
	"time"

	"github.com/leadership-journal/journald/alive"
	"github.com/leadership-journal/journald/internal/lib/feature"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// A leader that reports its own terms can't report that it was killed, so its term lasts
// until the successor's grant. This file dates its end by its heartbeats (rule Downtime).

// supersededTerm is a reported term that nothing but the next grant has ended.
type supersededTerm struct {
	holder    view.Holder
	component string
	epoch     uint64
	until     time.Time     // the next grant, by the log's clock
	interval  time.Duration // between two heartbeats
}

// openReportedTerm returns the term that a record would supersede, or nil. The caller must hold p.mu.
func (p *Projector) openReportedTerm(r *journal.Record) *supersededTerm {
	d, isGrant := r.Event.Data.(*journal.Grant)
	if !isGrant || p.cfg.Alive == nil || !p.core.Active() || !feature.Downtime.In(p.core.View().Rules()) {
		return nil
	}
	g := p.core.View().Group(r.Event.Group)
	if g == nil || g.Policy.Election == policy.Managed {
		return nil
	}
	c := g.Components[r.Event.Component]
	if c == nil || c.Term == nil || c.FromObserver() || c.IsSilent() ||
		c.Term.Session == d.Session || c.Term.Incarnation == "" || !c.Term.StoppedAt().IsZero() {
		return nil
	}
	return &supersededTerm{
		holder:    view.Holder{Group: g.Name, Candidate: c.Term.Candidate, Incarnation: c.Term.Incarnation},
		component: c.Name, epoch: c.Term.Epoch, until: r.Time, interval: time.Duration(g.Policy.Lease.RenewEvery),
	}
}

// dateKill records the gap before the next grant if the old holder stays silent. One that
// runs may only have been overtaken, or have waited for journald.
func (p *Projector) dateKill(ctx context.Context, t *supersededTerm) {
	if !sleep.For(ctx, 2*t.interval) {
		return
	}
	var gap *journal.Watch
	p.Read(func(v *view.View) {
		proof := p.renewals[alive.Key{Group: t.holder.Group, Candidate: t.holder.Candidate}].proofOf(t.holder.Incarnation)
		if proof.until.IsZero() || !p.byLogClock(proof.heardAt).Before(t.until) {
			return
		}
		c, since := v.Component(t.holder.Group, t.component), p.byLogClock(proof.until).UTC()
		if c == nil || (c.Handover != nil && c.Handover.ObservedLock != nil) {
			return // an observer knows the end better
		}
		if s := c.SupersededAfter(since); s != nil && s.Epoch == t.epoch {
			// A holder that is only cut off from journald may have worked until the next grant.
			gap = &journal.Watch{Since: since, Until: s.Period().Until, Vacant: journal.EndLapsed}
		}
	})
	if gap != nil {
		p.appendBatch(ctx, Batch{Events: []journal.Event{p.lapseEvent(t.holder.Group, t.component, gap)}})
	}
}
