package timeline

import (
	"cmp"
	"strings"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// ending has the facts about the end of a term. They come with up to three
// records: a yield, a release and a revoke. Few combinations occur, so terms
// share them.
type ending struct {
	yield   string // why the leader was told to step down, as a cause
	release string // the leader's own reason for stopping
	reason  string // see [EndReason]
	end     string // see [journal.EndLapsed]

	isReleased   bool
	isUnmeasured bool // the leader stopped at an unknown time
}

const (
	reasonExpired    = "expired"
	reasonReleased   = "released"
	reasonSuperseded = "superseded"
	causeUnhealthy   = "unhealthy"
)

// whileOpen adds the facts of an open term, and of the event that has just
// changed it. The event may be nil.
func (e ending) whileOpen(t *view.Term, data journal.Data) ending {
	switch y := t.Yield; {
	case y == nil:
	case y.Balances:
		e.yield = "balance"
	case y.Ordered:
		e.yield = "transfer"
	case t.Notes != nil && t.Notes.Exclusion != 0:
		e.yield = "excluded"
	default:
		e.yield = causeUnhealthy
	}
	if d, ok := data.(*journal.Release); ok && t.Released && !e.isReleased {
		e.release = shortReason(d.Reason)
	}
	e.isReleased = t.Released
	return e
}

// atEnd adds the facts of the event that has ended the term of a holder. c is
// the state after it.
func (e ending) atEnd(holder string, c *view.Component, data journal.Data) ending {
	e.reason = shortReason(EndReason(data))
	if d := journal.RevokeOf(data); d != nil {
		e.end = d.End
		e.isUnmeasured = d.End == journal.EndUnmeasured || c.Vacancy().End == journal.EndUnmeasured ||
			(d.Reason == reasonExpired && d.Decision != nil && d.Lease == nil)
	} else {
		e.isUnmeasured = !e.isReleased && c.Term != nil && c.Term.Candidate != holder
	}
	return e
}

// afterLateGap adds what an observer has seen of a term that a grant superseded.
func (e ending) afterLateGap(gap *view.LateGap) ending {
	e.end, e.isUnmeasured = gap.End, false
	if !gap.StoppedBy.IsZero() {
		e.release = reasonExpired
	}
	return e
}

// cause returns why a term has ended, and the kind of that cause. The leader's
// own failure counts before an order to step down, which it may never have
// followed. Of a reason that journald does not know, the kind is not guessed.
func (e ending) cause() (name, kind string) {
	for _, reason := range []string{e.reason, e.release} {
		switch word, _, _ := strings.Cut(reason, ":"); word {
		case reasonExpired, "lost", "failed", "confirm-timeout":
			return word, api.Failover
		}
	}
	switch {
	case e.yield == causeUnhealthy:
		return e.yield, api.Failover
	case e.yield != "":
		return e.yield, api.Handover
	case strings.HasPrefix(e.reason, "switchover"): // of Patroni
		return "switchover", api.Handover
	case e.end == journal.EndUnmeasured:
		return e.reason, api.Unclear
	case e.isReleased, e.end == journal.EndReleased, e.end == journal.EndFinished:
		return reasonReleased, api.Handover
	}
	switch e.reason {
	case reasonReleased, "resigned", "shutdown", "finished", "yielded":
		return reasonReleased, api.Handover
	}
	return cmp.Or(e.reason, reasonSuperseded), api.Unclear
}
