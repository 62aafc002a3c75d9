package tracker

import (
	"cmp"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// Reader reads the terms and the downtime of a component from a view.
// A [Track] would need all records since the last change of the leader, which may be years old.
type Reader struct {
	Group     *view.Group
	Component *view.Component
	Present   Present
	Live      view.Liveness // zero for a view of the past
	// Find returns a record. That is empty for the sequence 0, and if it is not at hand.
	// The caller may fetch the missing ones, and ask again.
	Find func(sequence uint64) *journal.Record
}

// Outline returns that of a term from [view.Component.AllTerms].
func (r *Reader) Outline(s *view.Session) *Outline {
	g, c := r.Group, r.Component
	o := &Outline{
		Session: *s, Note: g.EndNote(c, s.Granted), CauseBy: c.CauseRecord(s.Granted), Late: c.LateTerm(s.Granted),
		period: s.Period(), isIdle: g.Policy.Election == policy.Managed && s.Confirmed == 0,
		ignoredAfter: g.IgnoredAfter(s.Candidate), silentSince: c.LastSilence(s.Period()),
	}
	if t := c.Term; t != nil && t.Granted == s.Granted {
		o.period.Since = t.Since
		if since := r.Present.LapsedSince; !since.IsZero() {
			o.period.Until = since
			o.Note.Lapse = &view.Vacancy{End: journal.EndLapsed, StoppedBy: since.Add(time.Duration(g.Policy.Lease.Duration))}
		}
	}
	return o
}

// Open returns the open term, or nil.
func (r *Reader) Open() *Outline {
	if r.Component.Term != nil {
		for s := range r.Component.AllTerms {
			return r.Outline(s)
		}
	}
	return nil
}

// LastLeader returns the newest term whose holder has worked and stopped for good, or nil. If
// nobody has ever worked, it is the newest term that is over.
func (r *Reader) LastLeader() *Outline {
	last := r.Group.LastLeader(r.Component)
	if o := r.Open(); o != nil && (o.Note.Stop != 0 || o.Note.Lapse != nil) && (!o.isIdle || last == nil) {
		return o
	}
	if last = cmp.Or(last, r.Component.LastEndedTerm()); last != nil {
		return r.Outline(last)
	}
	return nil
}
