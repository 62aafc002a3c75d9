package campaign

import (
	"context"
	"time"
)

// After an outage of their store, thousands of locks change at once. A report that would change the journal
// then waits its turn, while all others pass. If its turn would not come in time, the change is put off: the
// answer says when to come back, and the sender's loop repeats the report. That is no error, since the sender
// still needs its orders, and may have other terms to prove.

const (
	// maxPatience leaves time for the records within the 5 s after which clients give a request up.
	maxPatience = 2 * time.Second

	isPutOff = "many locks are changing, so this change is not recorded yet; ask again after askAgainInMs"
)

// awaitTurn returns true if the request must leave the turnstile later. It sets comeBackIn if the change is put off.
// It precedes the heartbeat, whose proof that the request is its sender's newest would otherwise be seconds old.
func (all reports) awaitTurn(ctx context.Context) bool {
	first := all[0]
	if !all.wouldChange() {
		return false
	}
	patience := min(maxPatience, first.heartbeatInterval()/2)
	if first.hasHealthNews() {
		patience = 0
	}
	if first.Turnstile.EnterSoon(ctx, max(patience-time.Since(first.ArrivedAt), 0)) {
		return true
	}
	comeBackIn := max(first.Turnstile.ComeBackIn(first.heartbeatInterval()-patience), time.Millisecond)
	for _, r := range all {
		r.comeBackIn = comeBackIn
	}
	return false
}

// wouldChange reports whether the request calls for a join or a step of a term, provided that it counts.
func (all reports) wouldChange() bool {
	switch first := all[0]; {
	case !first.isMember:
		return true
	case !first.isRecent(): // it only fetches a cursor
		return false
	}
	return all.mustJoinAgain() || all.some(func(f *lockFacts) bool {
		ifNewest := *f
		ifNewest.isNewest = true
		next, _ := ifNewest.nextEvent()
		return next != nil
	})
}

func (r *report) hasHealthNews() bool { return r.isMember && !r.isUnchecked() && r.isHealthDue() }

// mustBeHeard reports whether a request whose change is put off still needs its heartbeat. Those are
// written no more often than without a burst, and never if they would only vouch for terms that were let go.
func (all reports) mustBeHeard() bool {
	first := all[0]
	switch {
	case first.hasHealthNews():
		return true
	case !first.isMember:
		return false
	case time.Since(first.last.at)+first.comeBackIn < first.heartbeatInterval():
		return false
	}
	return all.some((*lockFacts).holds) || !all.some((*lockFacts).hasLetGo)
}

// nextCursor returns the text that the sender is to send next. A request that has not been heard leaves no trace.
func (all reports) nextCursor(sent, answered string) string {
	if all[0].isUnheard {
		return sent
	}
	return answered
}
