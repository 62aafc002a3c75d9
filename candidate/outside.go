package candidate

import (
	"context"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
)

// An elector goes on leading in a group that has become managed. journald refuses its grants there, but
// takes each for a claim to an outside lock, and holds back its own first grant while they keep coming.
// The functions in this file run on the event loop.

// followElectionKind starts the claims in a managed group. Back in an external one, it has the terms reported at once.
func (c *candidate) followElectionKind(stayedOut bool) {
	switch {
	case c.cfg.Elector == nil:
	case c.staysOut && !c.repeatsClaims:
		c.repeatClaims()
	case stayedOut && !c.staysOut:
		for _, t := range c.terms {
			select {
			case t.isExternalAgain <- struct{}{}:
			default:
			}
		}
	}
}

func (c *candidate) repeatClaims() {
	if c.repeatsClaims = c.staysOut; !c.repeatsClaims {
		return
	}
	c.claimLocks(c.terms)
	interval := c.claimInterval()
	c.tasks.Go(func() {
		if sleep.For(c.ctx, interval) {
			c.postToLoop((*candidate).repeatClaims)
		}
	})
}

func (c *candidate) claimInterval() time.Duration {
	lease := &c.journalState.Policy.Lease
	return max(time.Duration(min(lease.RenewEvery, lease.Duration/3)), minRenewInterval)
}

// claimLocks passes the admission by, since a grant joins nobody. The next claim is its retry.
func (c *candidate) claimLocks(terms map[string]*termRun) {
	var events []journal.Event
	for session, t := range terms {
		select {
		case <-t.workDone:
		default:
			events = append(events, c.newEvent(t.term.Component, &journal.Grant{Candidate: c.cfg.Name, Session: session}))
		}
	}
	const eventsAtOnce = 1000 // the limit of a batch
	for some := range slices.Chunk(events, eventsAtOnce) {
		c.tasks.Go(func() {
			ctx, cancel := context.WithTimeout(c.ctx, appendTimeout)
			defer cancel()
			if _, err := c.cfg.Client.Append(ctx, some...); err != nil && c.ctx.Err() == nil {
				c.logger.Warn("journald was not told that this candidate holds a lock, and may elect another leader", "error", err)
			}
		})
	}
}
