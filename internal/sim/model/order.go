package model

import (
	"slices"
	"time"

	"github.com/leadership-journal/journald/journal"
)

// This file models rules TermOrder, Correction, Overtaken and EarlyConfirm for reports that are
// dated at their arrival, and for revisions that never fall.

// report is the newest grant of a session.
type report struct {
	*journal.Grant
	at time.Time
}

// admit reports whether a service's grant opens a term, and notes what it tells about others.
func (m *Model) admit(c *component, d *journal.Grant) bool {
	isLower := d.Lock != nil && d.Lock.Revision < c.lockRevisions[d.Lock.Kind]
	isHigher := d.Lock != nil && d.Lock.Revision > c.lockRevisions[d.Lock.Kind]
	if isHigher {
		c.lockRevisions[d.Lock.Kind] = d.Lock.Revision
	}
	last, isKnown := c.reports[d.Session]
	if isKnown && (c.overSessions[d.Session] || last.Candidate != d.Candidate || !m.now.After(last.at)) {
		return false
	}
	c.reports[d.Session] = report{d, m.now}
	if d.Follows != "" {
		c.overSessions[d.Follows] = true
		c.overlappingTerms = slices.DeleteFunc(c.overlappingTerms, func(t *term) bool { return t.session == d.Follows })
	}

	t := c.term
	switch {
	case t != nil && t.session == d.Session:
		staleAfter := m.policy.Health.StaleAfter
		t.repeatSequence = m.sequence
		t.isRepeated = t.isRepeated || (!m.mayTakeOver(t) && !m.hasElapsed(last.at, staleAfter) && m.hasElapsed(t.beganAt, staleAfter/10))
		return false
	case !isLower && !c.overSessions[d.Session]:
		return true
	}
	c.refusedSessions[d.Session] = true
	if t != nil && (t.session == d.Follows || (isHigher && c.reports[t.session].Lock != nil)) {
		t.isOvertaken = true
	}
	return false
}

// keepConfirm keeps the highest attempt of each candidate and session, for a later grant.
func (c *component) keepConfirm(d *journal.Confirm) {
	key := [2]string{d.Session, d.Candidate}
	if kept := c.keptConfirms[key]; kept == nil || d.Attempt > kept.Attempt {
		c.keptConfirms[key] = d
	}
}
