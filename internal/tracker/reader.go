package tracker

import (
	"cmp"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// Reader reads the terms and the downtime of a component from a view.
type Reader struct {
	Group     *view.Group
	Component *view.Component
	Present   Present
	Live      view.Liveness // zero for a view of the past
	// Find returns a record. That is empty for the sequence 0, and if it is not at hand.
	// The caller may fetch the missing ones, and ask again.
	Find func(sequence uint64) *journal.Record
}

// Outline is the part of a term that the view has. It stays valid after the view has changed.
type Outline struct {
	view.Session
	Note    view.EndNote
	CauseBy uint64            // sequence of the cause that an observer has found, or 0
	Late    *view.LateSession // set if it was reported after its successor

	period view.Period
	isIdle bool
}

// Outline returns that of a term from [view.Component.AllTerms].
func (r *Reader) Outline(s *view.Session) *Outline {
	g, c := r.Group, r.Component
	o := &Outline{
		Session: *s, Note: g.EndNote(c, s.Epoch), CauseBy: c.CauseRecord(s.Epoch), Late: c.LateTerm(s.Epoch),
		period: s.Period(), isIdle: g.Policy.Election == policy.Managed && s.Confirmed == 0,
	}
	if t := c.Term; t != nil && t.Epoch == s.Epoch {
		o.period.Since = t.Since
		if since := r.Present.LapsedSince; !since.IsZero() {
			o.period.Until = since
			o.Note.Lapse = &view.Vacancy{End: journal.EndLapsed, StoppedBy: since.Add(time.Duration(g.Policy.Lease.Duration))}
		}
	}
	return o
}

// Term completes the outline with its records, as from [Reader.Find].
func (o *Outline) Term(find func(sequence uint64) *journal.Record) Term {
	data := func(sequence uint64) journal.Data { return find(sequence).Event.Data }
	if o.Late != nil {
		return lateTermOf(o.Late)
	}

	t := termOf(&o.Session)
	t.Since, t.Until, t.Ending = o.period.Since, o.period.Until, o.evidence(data).ending()
	if t.Since.IsZero() {
		t.Since = view.OccurredAt(find(o.Epoch))
	}
	if t.Until.IsZero() && data(o.Ended) != nil {
		t.Until = endByRecord(t.Since, find(o.Ended))
	}
	return t
}

// ConfirmedTerm is like [Outline.Term], and also sets ConfirmedAt, which takes two more records.
func (o *Outline) ConfirmedTerm(find func(sequence uint64) *journal.Record) Term {
	t := o.Term(find)
	if grant, confirm := find(o.Epoch), find(o.Confirmed); confirm.Event.Data != nil && o.Late == nil {
		t.ConfirmedAt = confirmedAt(t.Since, statedIfLate(t.Since, grant), confirm)
	}
	return t
}

func (o *Outline) evidence(data func(sequence uint64) journal.Data) *evidence {
	v := &evidence{
		end: data(o.Ended), cause: data(o.CauseBy), lapse: o.Note.Lapse,
		hasStopped: o.Note.Stop != 0, hasEnded: o.Ended != 0, isIdle: o.isIdle,
	}
	v.isSucceededByHolder = v.end != nil && journal.CandidateOf(v.end) == o.Candidate
	before := []uint64{o.Note.Told, o.Note.Stop}
	if d := journal.RevokeOf(v.end); d != nil && d.Decision != nil {
		before = append(before, d.Cause...)
	}
	for _, sequence := range before {
		switch d := data(sequence).(type) {
		case *journal.Yield:
			v.yield.AddYield(d, data)
		case *journal.Release, *journal.Leave:
			v.stop = d
		}
	}
	return v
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
