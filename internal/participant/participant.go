// Package participant has what every Go client of an election does alike, whether it sends events, as the package
// candidate does, or lock reports, as an agent with the key role does. It follows the standing through a restore,
// judges failed requests, and decides what may be said about the health checks.
package participant

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/journal"
)

// Follower receives the standings of a candidate, on the goroutine of [Follower.Run].
type Follower struct {
	// Apply is called with each standing. Its error ends Run.
	Apply func(client.Standing) error
	// Forget is called when the journal was restored or lost. Its sequences then name other
	// records, and it may lack the candidate's join, terms and health. A new standing follows.
	Forget func(cause error)
}

// Run follows a candidate until ctx ends, or until an error that a retry would not mend.
func (f Follower) Run(ctx context.Context, conn client.Client, name string, logger *slog.Logger) error {
	for {
		err := conn.Follow(ctx, name, f.Apply)
		if !errors.Is(err, journal.ErrRestored) {
			return err
		}
		logger.Warn("the journal was restored from a backup or lost; the candidate joins again", "error", err)
		f.Forget(err)
	}
}

// Contact knows when journald last answered. A failed request is no answer, so it takes no order back: the last orders
// stand until the policy's staleAfter has passed. Then they end, because journald must not cause an outage by being away.
// A Contact is safe for concurrent use.
type Contact struct {
	clock    func() time.Duration
	answered atomic.Int64 // a reading of clock
}

// NewContact returns a contact that counts from now, by a clock that is never set back.
func NewContact(clock func() time.Duration) *Contact {
	c := &Contact{clock: clock}
	c.Renew()
	return c
}

// Renew notes an answer.
func (c *Contact) Renew() { c.answered.Store(int64(c.clock())) }

// Note takes the outcome of a request that was made under ctx. It returns an error only if a retry is futile.
func (c *Contact) Note(ctx context.Context, outcome error) error {
	switch {
	case outcome == nil:
		c.Renew()
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case client.IsPermanent(outcome):
		return outcome
	}
	return nil
}

// OrdersLast returns the time for which the last orders still stand without another answer.
func (c *Contact) OrdersLast(staleAfter time.Duration) time.Duration {
	return time.Duration(c.answered.Load()) + staleAfter - c.clock()
}
