package search

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/lib/ending"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/replay/verify"
)

// The times that docs/reference/guarantees.md promises. They count from the end of the last fault.
const (
	showWithin    = 30 * time.Second
	yieldWithin   = staleAfter + leaderlessAfter + 4*reportEvery
	contendWithin = leaderlessAfter + 2*reportEvery

	// A schedule goes on for at least this time, in which a silence is noticed and pages.
	watchFor = staleAfter + leaderlessAfter + reportEvery
	// No sequence of terms may keep it going for longer than this.
	settleWithin = 20 * time.Minute
)

// judge holds the target, and the pages, against the truth of the world. It never reads a view.
type judge struct {
	*world
	terms      map[string]*term // by session, as the replicas have reported or heard them
	shown      map[*lock]*term
	newest     map[*lock]*term // that the target has ever shown
	forgotten  []*term
	exceptions []exception
	broken     error
}

func (j *judge) termOf(session string) *term {
	reported, _, _ := strings.Cut(session, "~")
	return j.terms[reported]
}

func (j *judge) noteAppend(events []journal.Event) {
	for _, e := range events {
		t := j.termOf(journal.SessionOf(e.Data))
		if ending.IsForget(e.Data) {
			j.forgotten = append(j.forgotten, t)
			j.lock(e.Component).isUnwanted = true
		}
		if _, isGrant := e.Data.(*journal.Grant); isGrant && t != nil {
			t.firstGrantStored, t.lastGrantStored = cmp.Or(t.firstGrantStored, j.decisions), j.decisions
		}
	}
}

// noteExit may be called on any goroutine.
func (j *judge) noteExit(name string, err error) {
	j.post(nil, func() { j.fail("%s has stopped by itself: %v", name, err) })
}

func (j *judge) fail(format string, args ...any) {
	if j.round.hasChanged = true; j.broken == nil {
		j.broken = fmt.Errorf(format, args...)
	}
}

// noteWrite judges each change of the target. The writer is nil if it is not journald.
func (j *judge) noteWrite(writer *instance) {
	entries := j.target.Show().Entries
	for _, l := range j.locks {
		var t *term
		if e := entries[l.component]; e != nil {
			if t = j.termOf(e.Session); t == nil || e.Address != t.replica.name+":80" {
				j.fail("the target shows %+v for %s, which no replica has said", *e, l.component)
				return
			}
		}
		before := j.shown[l]
		if j.shown[l] = t; t == before || writer == nil {
			continue
		}
		if t == nil {
			j.tell("The target shows no leader of %s", l.component)
			j.checkRemoval(before)
		} else {
			j.tell("The target shows %s for %s", t, l.component)
			j.checkOrder(t)
		}
	}
}

func (j *judge) checkOrder(t *term) {
	newest := j.newest[t.lock]
	if newest == nil || newest.number <= t.number {
		j.newest[t.lock] = t
		return
	}
	if e := j.excuseReturn(t, newest); e != "" {
		j.except(e)
		return
	}
	j.fail("a former leader is back: the target shows %s for %s, after it has shown %s", t, t.lock.component, newest)
}

func (j *judge) checkRemoval(t *term) {
	if t == t.lock.holder() && !t.replica.isDead && !t.replica.isFrozen && !slices.Contains(j.forgotten, t) {
		j.fail("journald has removed the entry of %s, which works for %s", t, t.lock.component)
	}
}

// checkStep returns the first promise that was broken of those that always hold.
func (j *judge) checkStep() error {
	for _, l := range j.locks {
		var working []*term
		for _, t := range l.holders {
			if !t.replica.isDead && !t.replica.isFrozen {
				working = append(working, t)
			}
		}
		if len(working) > 1 {
			j.fail("%s and %s work for %s at once", working[0], working[1], l.component)
		}
	}
	return j.broken
}

// checkProgress judges what must hold in time, and reports whether the schedule may end.
func (j *judge) checkProgress() (isSettled bool, _ error) {
	calm := time.Since(j.calmFrom)
	if calm < 0 {
		return false, nil
	}
	isSettled = calm >= watchFor
	for _, l := range j.locks {
		lacks, since, limit := j.lack(l)
		if lacks == "" {
			continue
		}
		if lasted := time.Since(later(since, j.calmFrom)); lasted > limit || calm > settleWithin {
			return false, fmt.Errorf("for %s, and %s after the last fault, %s", lasted.Round(time.Second), calm.Round(time.Second), lacks)
		}
		isSettled = false
	}
	return isSettled, nil
}

// lack returns what is not yet as promised for a lock, since when, and for how long that may be so.
func (j *judge) lack(l *lock) (what string, since time.Time, limit time.Duration) {
	t := l.holder()
	switch {
	case t == nil || t.replica.isDead:
		// journald elects no excluded candidate, while an elector of its own takes the lock after a while.
		if j.hasReplica(func(n *node) bool { return !n.isExcluded || j.policy.Election == policy.External }) {
			return "nobody leads " + l.component + ", although a replica runs", l.freeSince, contendWithin
		}
		if !j.pages(l) && !l.isUnwanted {
			return "nobody leads " + l.component + ", and no critical alert says so", l.freeSince, yieldWithin
		}
	case t.replica.isCutOff: // it does not keep reporting
	case j.shown[l] != t:
		return fmt.Sprintf("the target has not shown %s for %s", t, l.component), t.since, j.timeToShow(t)
	case t.replica.node.isSick.Load():
		isEligible := func(n *node) bool { return !n.isSick.Load() && !n.isExcluded }
		if j.hasReplica(isEligible) && l.yields < j.policy.Health.MaxYields {
			return fmt.Sprintf("the unhealthy %s has not yielded %s to a healthy standby", t.replica.name, l.component), t.since, yieldWithin
		}
		if !j.pages(l) {
			return fmt.Sprintf("the unhealthy %s has led %s without a critical alert", t.replica.name, l.component), t.since, yieldWithin
		}
	}
	return "", since, 0
}

func (j *judge) hasReplica(is func(*node) bool) bool {
	return slices.ContainsFunc(j.nodes, func(n *node) bool { return n.replica != nil && n.replica.isUp() && !n.replica.isCutOff && is(n) })
}

func (j *judge) pages(l *lock) bool {
	for page := range j.active.pages {
		if strings.HasPrefix(page, l.component+"/") {
			return true
		}
	}
	return false
}

func (j *judge) checkJournal() error {
	var violations []error
	_, err := verify.Run(j.ctx, j.log.Records, verify.Options{Report: func(v verify.Violation) {
		violations = append(violations, fmt.Errorf("verify rejects record %d, the %s: %s", v.Sequence, v.Kind, v.Detail))
	}})
	return errors.Join(append(violations, err)...)
}
