package observer

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/leadership-journal/journald/view"
)

// Up to version 8 the rules know no mutexes, so the observer of ZooKeeper must report a free one as deleted.

// A leader has this property if its kind of lock serves both as a mutex and for elections.
const (
	RecipeProperty = "recipe"
	RecipeLock     = "lock"
)

// longestMutex is the time from which the holder of such a lock counts as a leader.
const longestMutex = time.Minute

// IsMutex reports whether the open term is of such a lock, and no recent holder has stayed long.
// The open term counts up to heldAt.
func (r *Recorder) IsMutex(ctx context.Context, key Key, heldAt time.Time) (isMutex bool, err error) {
	last, err := r.loadElectionState(ctx, key)
	if err != nil || last.session == "" || last.hasOtherPublisher {
		return false, err
	}
	if err := r.journal.await(ctx, last.epoch+1); err != nil { // the confirm, which has the properties
		return false, err
	}
	isLong := func(s view.Session) bool {
		return cmp.Or(s.Period().Until, heldAt).Sub(s.Period().Since) >= longestMutex
	}
	r.readComponent(key, func(c *view.Component) {
		if c.Leader() != nil && c.Leader().Properties[RecipeProperty] == RecipeLock {
			terms, _ := c.TermHistory()
			isMutex = !slices.ContainsFunc(terms, isLong)
		}
	})
	return isMutex, nil
}
