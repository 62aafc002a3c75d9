package timeline

import (
	"slices"
	"unique"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/words"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/view"
)

// ending has the facts about the end of a term. They come with up to four records: a
// yield, a release, a revoke and a cause. Few combinations occur, so terms share them.
type ending struct {
	words.Ending
	isUnmeasured bool // the leader stopped at an unknown time
	hasNotWorked bool // journald has ended it before its confirmation
}

// whileOpen adds the facts of an open term, and of the event that has just
// changed it. The event may be nil.
func (e ending) whileOpen(t *view.Term, data journal.Data) ending {
	if t.Yield != nil {
		e.Yield, e.YieldReason = replay.YieldCause(t), shortReason(t.Yield.Reason)
	}
	if d, ok := data.(*journal.Release); ok && t.Released && !e.IsReleased {
		e.Release = shortReason(d.Reason)
	}
	if d, ok := data.(*journal.Leave); ok && t.Released && !e.IsReleased {
		e.Add(&journal.Leave{Reason: shortReason(d.Reason)})
	}
	e.IsReleased = t.Released
	return e
}

// atEnd adds the facts of the event that has ended the term of a holder. c is
// the state after it.
func (e ending) atEnd(holder string, c *view.Component, data journal.Data) ending {
	e.Reason = shortReason(EndReason(data))
	if d := journal.RevokeOf(data); d != nil {
		e.End = d.End
		e.hasNotWorked = d.Decision != nil && c.LastEndedTerm().Confirmed == 0
		e.isUnmeasured = d.End == journal.EndUnmeasured || c.Vacancy().End == journal.EndUnmeasured ||
			(d.Reason == words.Expired && d.Decision != nil && d.Lease == nil)
	} else {
		e.isUnmeasured = !e.IsReleased && c.Term != nil && c.Term.Candidate != holder
	}
	return e
}

// afterLateGap adds what an observer has seen of a term that a grant superseded.
func (e ending) afterLateGap(gap *view.LateGap) ending {
	e.End, e.isUnmeasured = gap.End, false
	if !gap.StoppedBy.IsZero() {
		e.Release = words.Expired
	}
	return e
}

// explainTerm adds a cause to its term. It reports whether the lane has the term.
func (l *lane) explainTerm(cause *journal.TermCause) bool {
	for i, t := range slices.Backward(l.terms) {
		if t.granted.sequence == cause.Epoch {
			e := t.ending.Value()
			e.Found, e.FoundReason, e.Incident = cause.Name, shortReason(cause.Reason), shortReason(cause.Incident)
			l.terms[i].ending = unique.Make(e)
			return true
		}
	}
	return false
}
