package keys

import (
	"context"

	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/journal"
)

// Up to version 8 the rules page for each lock that is not given up in order, and know no mutexes.
// This file has the guesses without which such a journal would page for a job that has finished.

// Guesses is what a store presumes, but has not seen.
type Guesses struct {
	Orderly []string // owners that have probably given their keys up
	Removed []string // elections whose free lock was deleted
}

func (o *observation) applyGuesses(r *Report) {
	if o.recorder.IsPlain() {
		return
	}
	for _, owner := range r.Guesses.Orderly {
		r.Losses[owner] = Loss{IsOrderly: true}
	}
	if !o.Layout.State(nil, &Past{}).Deleted { // else the election lasts as long as any of its keys
		r.Removed = append(r.Removed, r.Guesses.Removed...)
	}
}

// recordByRules records the change from the last leader to a state, with an end that the journal's rules understand.
func (o *observation) recordByRules(ctx context.Context, e observer.Election, last leader, s *State) error {
	switch isReleased := e.End == journal.EndReleased && last.info != nil; {
	case o.recorder.IsPlain():
	case isReleased && !last.hasValue:
		e.End = journal.EndDeleted
	case isReleased && s.Vacant == "":
		e.End = journal.EndFinished
	case e.Leader == nil && e.End == journal.EndUnmeasured:
		isMutex, err := o.recorder.IsMutex(ctx, e.Key, o.syncedAt)
		if err != nil {
			return err
		}
		if isMutex {
			e.End = journal.EndDeleted
		}
	}
	return o.recorder.Record(ctx, e)
}
