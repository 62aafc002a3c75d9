package projector

import (
	"slices"
	"sort"
	"time"

	"github.com/leadership-journal/journald/internal/lib/feature"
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
	until     time.Time // the next grant, by the log's clock
	dueAt     time.Time // two heartbeats later, by this instance's clock
}

// openReportedTerm returns the term that a record would supersede, or nil.
func (c *Core) openReportedTerm(r *journal.Record, a arrival) *supersededTerm {
	d, isGrant := r.Event.Data.(*journal.Grant)
	if !isGrant || !c.opts.DatesLapses || !c.active || !feature.Downtime.In(c.view.Rules()) {
		return nil
	}
	g, component := c.view.Group(r.Event.Group), c.view.Component(r.Event.Group, r.Event.Component)
	if component == nil || g.Policy.Election == policy.Managed || component.FromObserver() || component.IsSilent() {
		return nil
	}
	t := component.Term
	if t == nil || t.Session == d.Session || t.Incarnation == "" || !t.StoppedAt().IsZero() {
		return nil
	}
	return &supersededTerm{
		holder:    view.Holder{Group: g.Name, Candidate: t.Candidate, Incarnation: t.Incarnation},
		component: component.Name, epoch: t.Epoch, until: r.Time, dueAt: a.at.Add(2 * time.Duration(g.Policy.Lease.RenewEvery)),
	}
}

// awaitSilence keeps the terms in the order in which they are due.
func (l *lapseTracker) awaitSilence(t *supersededTerm) {
	i := sort.Search(len(l.superseded), func(i int) bool { return l.superseded[i].dueAt.After(t.dueAt) })
	l.superseded = slices.Insert(l.superseded, i, *t)
}

// lapsesOfKilled returns a note for each superseded holder that has stayed silent. One that
// runs may only have been overtaken, or have waited for journald.
func (l *lapseTracker) lapsesOfKilled(work *Work) (notes []lapseNote) {
	for ; len(l.superseded) > 0 && l.isDue(l.superseded[0].dueAt, work); l.superseded = l.superseded[1:] {
		t := &l.superseded[0]
		proof := l.proofOf(t.holder)
		if proof.until.IsZero() || !l.clock.toLog(proof.heardAt).Before(t.until) {
			continue
		}
		c, since := l.view.Component(t.holder.Group, t.component), l.clock.toLog(proof.until).UTC()
		if c == nil || (c.Handover != nil && c.Handover.ObservedLock != nil) {
			continue // an observer knows the end better
		}
		if s := c.SupersededAfter(since); s != nil && s.Epoch == t.epoch {
			// A holder that is only cut off from journald may have worked until the next grant.
			gap := &journal.Watch{Since: since, Until: s.Period().Until, Vacant: journal.EndLapsed}
			notes = append(notes, lapseNote{t.holder.Group, t.component, gap})
		}
	}
	return notes
}
