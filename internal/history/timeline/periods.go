package timeline

import (
	"cmp"
	"slices"
	"time"
	"unique"

	"github.com/leadership-journal/journald/internal/lib/feature"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/view"
)

// A lane keeps when its component was led, when it had no leader, and when it
// was not observed. The times are the view's (rule Downtime), and are read as
// [replay.Timeline] reads them, so a report has the totals of a replay.

// period is a time in which a component was led, or had no leader.
type period struct {
	since, until journalPoint

	// isOnlyObserved is set if the interruptions of the group's observers hide
	// parts of the period.
	isOnlyObserved bool
	// isLate marks a time without a leader that was found after the next term
	// had begun. It lies within a period of work.
	isLate bool
}

// present is the part of a lane that has not ended yet.
type present struct {
	leaderlessSince time.Time
	// isFirstWait is set while a component waits for its very first leader. That
	// time is no downtime once the leader has come.
	isFirstWait bool
	// leaseExpiredSince and revokedBy are for rules before version 3, see
	// [Index.leaderlessSince].
	leaseExpiredSince time.Time
	revokedBy         uint64

	ledSince        journalPoint
	unobservedSince time.Time
	isOnlyObserved  bool
}

// beginPeriods takes over the state of a component at the start of the index.
func (x *Index) beginPeriods(l *lane, g *view.Group, c *view.Component) {
	x.updatePeriods(l, g, c, nil, x.end.time())
	l.isFirstWait = l.isFirstWait || (g.Policy.Election == policy.Managed && c.Intent == nil && !c.FromObserver())
}

// updatePeriods ends and begins periods so that l matches c, the state after an
// event that has occurred at a time.
func (x *Index) updatePeriods(l *lane, g *view.Group, c *view.Component, data journal.Data, occurredAt time.Time) {
	l.isOnlyObserved = g.IsOnlyObserved(c)
	now, since := x.end.time(), x.leaderlessSince(l, g, c)
	switch {
	case l.leaderlessSince.IsZero() && !since.IsZero():
		l.isFirstWait, l.revokedBy = c.Epoch == 0 && !c.FromObserver(), 0
		if d, ok := data.(*journal.Revoke); ok && d.Decision != nil && !since.Before(now) {
			l.revokedBy = x.end.sequence
		}
	case !l.leaderlessSince.IsZero() && since.IsZero():
		// The projector stores a revoke and the next grant in one batch, with no time between them.
		d, isGrant := data.(*journal.Grant)
		isSameBatch := isGrant && d.Decision != nil && l.revokedBy == x.end.sequence-1
		if until := x.leaderlessUntil(c, occurredAt); until.After(l.leaderlessSince) && !l.isFirstWait && !isSameBatch {
			l.vacancies = append(l.vacancies, x.endPeriod(l, pointAt(x.end.sequence, l.leaderlessSince), until))
		}
	}
	l.leaderlessSince = since

	switch isLed := c.Term != nil && since.IsZero() && !c.HasEnded(); {
	case isLed && !l.ledSince.isSet():
		l.ledSince = pointAt(x.end.sequence, c.LeaderlessUntil(now))
	case !isLed && l.ledSince.isSet():
		l.work = append(l.work, x.endPeriod(l, l.ledSince, cmp.Or(since, occurredAt)))
		l.ledSince = journalPoint{}
	}
	x.updateInterruption(l, c)
}

func (x *Index) endPeriod(l *lane, since journalPoint, until time.Time) period {
	x.entryCount++
	return period{since: since, until: pointAt(x.end.sequence, until), isOnlyObserved: l.isOnlyObserved}
}

// datesWork reports whether the view knows when leaders began and stopped to
// work, which it does from version 3 of the rules on.
func (x *Index) datesWork() bool { return feature.Downtime.In(x.rules) }

// occurredAt returns the time of the change that a record reports for a component.
func (x *Index) occurredAt(r *journal.Record, result view.Result, c *view.Component) time.Time {
	switch {
	case x.datesWork():
		return result.OccurredAt
	case c.FromObserver():
		return view.OccurredAt(r)
	}
	return x.end.time()
}

// leaderlessSince returns the time at which a component lost its leader, or zero.
// Under older rules only an alert shows that a lease has expired, and only while
// its term is open.
func (x *Index) leaderlessSince(l *lane, g *view.Group, c *view.Component) time.Time {
	if x.datesWork() {
		l.leaseExpiredSince = time.Time{}
	} else if expired := replay.LeaseExpiredSince(g, c); l.leaseExpiredSince.IsZero() || c.LeaderlessSince.IsZero() && expired.IsZero() {
		l.leaseExpiredSince = expired
	}
	return cmp.Or(l.leaseExpiredSince, c.LeaderlessSince)
}

// leaderlessUntil returns the end of a time without a leader, which the newest
// record has ended.
func (x *Index) leaderlessUntil(c *view.Component, occurredAt time.Time) time.Time {
	switch {
	case x.datesWork():
		return c.LeaderlessUntil(x.end.time())
	case c.Term == nil:
		return occurredAt
	case c.Term.Epoch == x.end.sequence:
		return c.Term.Since
	}
	return x.end.time()
}

// updateInterruption follows the times in which the leader of this component
// alone is not known. One that has hidden nothing leaves the view again.
func (x *Index) updateInterruption(l *lane, c *view.Component) {
	if open := c.OpenInterruption(); open != nil {
		l.unobservedSince = open.Since
		return
	}
	if since := l.unobservedSince; !since.IsZero() && c.Handover != nil {
		if n := len(c.Handover.Interruptions); n > 0 && c.Handover.Interruptions[n-1].Since.Equal(since) {
			x.addUnobserved(l, since, c.Handover.Interruptions[n-1].Until)
		}
	}
	l.unobservedSince = time.Time{}
}

// updateObservers notes since when an observer of a group is interrupted.
func (x *Index) updateObservers(g *view.Group) {
	l := x.lane(g.Name, "")
	l.unobservedSince = time.Time{}
	for _, i := range g.Unobserved {
		if l.unobservedSince.IsZero() || i.Since.Before(l.unobservedSince) {
			l.unobservedSince = i.Since
		}
	}
}

func (x *Index) addUnobserved(l *lane, since, until time.Time) {
	l.gaps = append(l.gaps, observationGap{since: pointAt(x.end.sequence, since), until: pointAt(x.end.sequence, until)})
	x.entryCount++
}

// insertVacancy adds a time without a leader that was found late.
func (x *Index) insertVacancy(l *lane, gap *view.LateGap) {
	at := len(l.vacancies)
	for at > 0 && l.vacancies[at-1].since.time().After(gap.Since) {
		at--
	}
	vacancy := x.endPeriod(l, pointAt(x.end.sequence, gap.Since), gap.Until)
	vacancy.isLate = true
	l.vacancies = slices.Insert(l.vacancies, at, vacancy)

	if !l.shortenTerm(gap) && !x.isFull {
		l.earlierGaps = append(l.earlierGaps, gap)
	}
}

// shortenTerm ends the term before a late gap at the start of that gap. It
// reports whether the lane has the term.
func (l *lane) shortenTerm(gap *view.LateGap) bool {
	i := slices.IndexFunc(l.terms, func(t term) bool { return t.granted.sequence == gap.Epoch })
	if i >= 0 {
		t := &l.terms[i]
		t.ended, t.ending = pointAt(t.ended.sequence, gap.Since), unique.Make(t.ending.Value().afterLateGap(gap))
	}
	return i >= 0
}
