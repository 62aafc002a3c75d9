package keys

import (
	"context"
	"errors"
	"time"

	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/journal"
)

const (
	// maxDelay is the maximum time between a change and its report. If
	// there was no report for longer, the time of the change counts as
	// unknown.
	maxDelay = 2 * ReportInterval

	// outageAfter is the time without a report after which the journal
	// states that the elections are not observed.
	outageAfter = 5 * time.Second
)

// observation is the state of a source while it runs.
type observation struct {
	*Source
	to        *observer.Recorder
	elections *elections
	shown     map[string]leader // recorded leader of each election
	doubts    map[string]doubt  // ends of terms that aren't recorded yet

	// recorded has the elections that the journal has from an earlier
	// observation. It is nil after the first complete report.
	recorded []observer.Key

	// rescoped is set if the earlier observation was of another part of the
	// store.
	rescoped bool

	revision string // of the last report; "": there was none

	// seen is the time up to which all changes were reported; zero: there
	// was no report.
	seen    time.Time
	contact time.Time // seen, or the time of the start if that is later
	saved   time.Time // time at which the position was saved

	// missed is set if changes since seen may be missing, or have unknown
	// times. If outage is set, the journal states that the elections are not
	// observed.
	missed, outage bool
}

// handle records the changes in a report.
func (o *observation) handle(ctx context.Context, a arrival) error {
	// A complete report of the last revision has nothing new, but there may
	// have been changes since.
	resumed := a.Complete && a.Revision == o.revision
	late := !o.seen.IsZero() && a.at.Sub(o.seen) > maxDelay
	if late && !o.outage && (a.Complete || len(a.Changed) > 0) {
		// The interruption must precede the changes, or they would end
		// gaps that look known.
		o.outage = true
		if err := o.to.Interrupted(ctx, o.seen, time.Time{}); err != nil {
			return err
		}
	}
	changed := false
	for _, election := range o.elections.apply(a.Report) {
		state := o.elections.state(election)
		if !resumed {
			recorded, err := o.update(ctx, election, &state, late, a.at)
			if err != nil {
				return err
			}
			changed = changed || recorded
		}
		o.show(election, &state)
	}
	for _, election := range a.Removed {
		if _, known := o.shown[election]; known {
			o.shown[election] = leader{}
			delete(o.doubts, election)
			if _, err := o.update(ctx, election, &State{Deleted: true}, late, a.at); err != nil {
				return err
			}
			delete(o.shown, election)
		}
	}
	if resumed {
		o.recorded = nil // the journal has this state
		return nil
	}
	if a.Complete {
		if err := o.endUnlisted(ctx, a.at); err != nil {
			return err
		}
	}
	o.missed = o.missed || late && (changed || a.Complete)
	o.revision = a.Revision
	if a.Complete || len(a.Changed) == 0 {
		if err := o.upToDate(ctx, a.at); err != nil {
			return err
		}
	}
	if changed {
		return o.save(ctx)
	}
	return nil
}

// upToDate records that all changes up to a time were reported. This ends an
// interruption.
func (o *observation) upToDate(ctx context.Context, at time.Time) error {
	since, until := o.seen, o.seen // nothing has changed meanwhile
	if o.missed || since.IsZero() {
		until = at
	}
	if since.IsZero() {
		since = at
	}
	interrupted := o.outage || o.missed
	o.seen, o.contact, o.missed, o.outage = at, at, false, false
	if !interrupted {
		return nil
	}
	return o.to.Interrupted(ctx, since, until)
}

// leader is the leader of an election. It is zero if there is none.
type leader struct {
	candidate string
	session   string // of the last report
	recorded  string // session in the journal, which continues after a doubt
}

// doubt is the end of a term that is not recorded yet.
type doubt struct {
	state    State
	at, ends time.Time
}

func (o *observation) show(election string, s *State) {
	if _, doubted := o.doubts[election]; doubted {
		return
	}
	next := leader{}
	if s.Leader != nil {
		next = leader{s.Leader.Candidate, s.Leader.Session, s.Leader.Session}
		if last := o.shown[election]; last.session == next.session {
			next.recorded = last.recorded
		}
	}
	o.shown[election] = next
	if s.Deleted {
		delete(o.shown, election)
	}
}

// update records the state of an election if it has changed.
func (o *observation) update(ctx context.Context, election string, s *State, late bool, at time.Time) (recorded bool, err error) {
	last, known := o.shown[election]
	d, doubted := o.doubts[election]
	switch {
	case doubted && s.Leader == nil && !s.Deleted:
		return false, nil
	case doubted:
		delete(o.doubts, election)
		if s.Leader != nil && s.Leader.Candidate == last.candidate {
			last.session = s.Leader.Session
			o.shown[election] = last
			return false, nil
		}
		if err := o.record(ctx, election, &d.state, true, d.at); err != nil {
			return false, err
		}
	case known && !s.Deleted && (s.Leader == nil && last == leader{} || s.Leader != nil && s.Leader.Session == last.session):
		return false, nil
	case s.Grace > 0 && last != leader{}:
		o.doubts[election] = doubt{state: *s, at: at, ends: at.Add(s.Grace)}
		return false, nil
	}
	return true, o.record(ctx, election, s, late, at)
}

// endDoubts records the ends of terms after their time of grace.
func (o *observation) endDoubts(ctx context.Context) error {
	for election, d := range o.doubts {
		if time.Now().Before(d.ends) {
			continue
		}
		delete(o.doubts, election)
		if err := o.record(ctx, election, &d.state, true, d.at); err != nil {
			return err
		}
		o.show(election, &d.state)
	}
	return nil
}

// record records the state of an election. The parameter late is set if the
// change may have happened long before its report.
func (o *observation) record(ctx context.Context, election string, s *State, late bool, at time.Time) error {
	// After a restart, changes since the saved position are reported again.
	last, known := o.shown[election]
	e := observer.Election{
		Key: o.key(election), Leader: s.Leader, Reason: s.Reason, Ended: last.recorded, Replayed: s.Leader != nil || last.recorded != "",
	}
	if !known && s.Leader != nil && !s.Since.IsZero() {
		e.Since = s.Since
		if e.Since.Before(o.seen) {
			e.Since = o.seen // until then there was another leader
		}
	} else if late || time.Since(at) > maxDelay {
		e.Since = at
	}
	if s.Deleted {
		return o.check(election, o.to.Remove(ctx, e.Key, e.Since))
	}
	return o.check(election, o.to.Record(ctx, e))
}

// check logs the error about an election that the journal refuses, and returns
// any other one.
func (o *observation) check(election string, err error) error {
	if errors.Is(err, journal.ErrInvalid) {
		o.Logger.Warn("an election can't be recorded", "observer", o.Title, "election", election, "error", err)
		return nil
	}
	return err
}

// endUnlisted records the end of those elections of an earlier observation that
// have no keys any more.
func (o *observation) endUnlisted(ctx context.Context, at time.Time) error {
	listed := map[observer.Key]bool{}
	for election := range o.elections.keys {
		listed[o.key(election)] = true
	}
	state := o.Layout.State(nil)
	for _, key := range o.recorded {
		if listed[key] {
			continue
		}
		end := func() error { return o.to.Record(ctx, observer.Election{Key: key, Since: at, Reason: state.Reason}) }
		if state.Deleted || o.rescoped {
			end = func() error { return o.to.Remove(ctx, key, at) }
		}
		if err := o.check(key.Component, end()); err != nil {
			return err
		}
	}
	o.recorded = nil
	return nil
}

// tick records the start of an outage, and saves the position.
func (o *observation) tick(ctx context.Context) error {
	if err := o.endDoubts(ctx); err != nil {
		return err
	}
	if !o.outage && !o.seen.IsZero() && time.Since(o.contact) > outageAfter {
		o.outage = true
		return o.to.Interrupted(ctx, o.seen, time.Time{})
	}
	if o.contact.Equal(o.seen) && time.Since(o.saved) >= observer.SaveInterval {
		return o.save(ctx)
	}
	return nil
}

// save saves the position. A doubt is not saved, so the position stays before
// it.
func (o *observation) save(ctx context.Context) error {
	if len(o.doubts) > 0 {
		return nil
	}
	o.saved = time.Now()
	err := o.to.SavePosition(ctx, observer.Position{Revision: o.revision + " " + o.scope(), At: o.seen.UTC()})
	if err != nil && ctx.Err() == nil {
		o.Logger.Warn("failed to save the position of an observer", "observer", o.Title, "error", err)
	}
	return context.Cause(ctx)
}
