package observer

import (
	"context"
	"maps"
	"time"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// claimEvery is the time between two looks for locks that hold back a managed election.
const claimEvery = time.Second

// noteHolder remembers the holder of a lock for [Recorder.RepeatClaims].
func (r *Recorder) noteHolder(e *Election) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if e.Leader == nil {
		delete(r.lockHolders, e.Key)
	} else {
		r.lockHolders[e.Key] = journal.Grant{Candidate: e.Leader.Candidate, Session: e.Leader.Session, Follows: journal.AnySession}
	}
}

// RepeatClaims speaks for the holders of observed locks in groups that have become managed, until ctx ends (rule OutsideLock).
// A source reports only changes, while a claim must be renewed, so that it ends with an observer that is removed or blind.
func (r *Recorder) RepeatClaims(ctx context.Context) {
	for sleep.For(ctx, claimEvery) {
		for key, grant := range r.dueClaims() {
			if !r.IsUnknown(key) {
				_, _ = r.appendEvents(ctx, key, time.Now(), &grant) // Record has reported an unusable name
			}
		}
	}
}

func (r *Recorder) dueClaims() map[Key]journal.Grant {
	r.mu.Lock()
	due := maps.Clone(r.lockHolders)
	r.mu.Unlock()
	r.journal.Read(func(v *view.View) {
		maps.DeleteFunc(due, func(key Key, grant journal.Grant) bool {
			g, c := v.Group(key.Group), v.Component(key.Group, key.Component)
			if c == nil || !g.AwaitsFirstGrant(c) || len(g.Unobserved) > 0 {
				return true
			}
			_, heard := c.OutsideClaim(grant.Candidate)
			return time.Since(heard).Abs() < time.Duration(g.Policy.Lease.Duration)/4
		})
	})
	return due
}
