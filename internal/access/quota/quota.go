// Package quota bounds the work that is in progress, with a share for each identity.
package quota

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/api"
)

// requestQueueTimeout is the longest that a request waits while too many of its
// kind are in progress. After it there is still time to write the answer within
// the HTTP server's deadline.
const requestQueueTimeout = 10 * time.Second

// Quota bounds the work of one kind that is in progress, such as pages of
// records or bytes of uploads. Each expensive kind has its own, so that a burst
// cannot exhaust the server or block other kinds.
//
// An identity gets only a share, and there is room for at least two shares. So
// one identity can't take anything from another. Work without an identity may
// use the whole size. A quota is safe for concurrent use.
type Quota struct {
	unit        string // in the plural, for messages
	size, share int
	problem     string // code of the error when the quota is full
	pause       time.Duration
	used        atomic.Int64 // changed only with mu held

	mu      sync.Mutex
	usedBy  map[string]int // by the name of the identity
	waiting []*claim       // the oldest first
}

// claim is the part of a quota that a request has or wants.
type claim struct {
	sender  string // empty without an identity
	amount  int
	granted chan struct{} // closed when a waiting claim is granted
}

// New returns a quota of size units, of which one identity may have share.
func New(unit string, size, share int) *Quota {
	return &Quota{unit: unit, size: size, share: share, problem: "busy", pause: time.Second, usedBy: map[string]int{}}
}

// ForStreams returns a quota for streams, which are not waited for.
func ForStreams(unit string, size, share int) *Quota {
	q := New(unit, size, share)
	q.problem, q.pause = "too-many-watchers", 10*time.Second
	return q
}

// Used returns the amount that is taken.
func (q *Quota) Used() int64 { return q.used.Load() }

func newClaim(ctx context.Context, amount int) *claim {
	return &claim{sender: access.NameFromContext(ctx), amount: amount}
}

// Take takes an amount for the sender in ctx, or fails at once. That suits
// streams, which hold their places for long. On success, the caller must call
// release exactly once.
func (q *Quota) Take(ctx context.Context, amount int) (release func(), err error) {
	c := newClaim(ctx, amount)
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.grant(c) {
		return nil, q.refusal(c)
	}
	return func() { q.release(c) }, nil
}

// Await is like Take for one place, but waits for up to requestQueueTimeout.
func (q *Quota) Await(ctx context.Context) (release func(), err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, requestQueueTimeout, errQueueTimeout)
	defer cancel()
	release, err = q.AwaitUntilDone(ctx)
	if cause := context.Cause(ctx); err != nil && !errors.Is(cause, errQueueTimeout) {
		return nil, fmt.Errorf("wait for one of the %s to end: %w", q.unit, cause)
	}
	return release, err
}

var errQueueTimeout = errors.New("waited too long")

// AwaitUntilDone is like Take for one place, but waits until ctx ends.
func (q *Quota) AwaitUntilDone(ctx context.Context) (release func(), err error) {
	c := newClaim(ctx, 1)
	release = func() { q.release(c) }
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.grant(c) {
		return release, nil
	}

	c.granted = make(chan struct{})
	q.waiting = append(q.waiting, c)
	q.mu.Unlock()
	select {
	case <-c.granted:
	case <-ctx.Done():
	}
	q.mu.Lock()

	// The claim may have been granted after ctx has ended.
	i := slices.Index(q.waiting, c)
	if i < 0 {
		return release, nil
	}
	q.waiting = slices.Delete(q.waiting, i, i+1)
	return nil, q.refusal(c)
}

// grant adds a claim if it fits. The caller must hold q.mu.
func (q *Quota) grant(c *claim) bool {
	size := q.size
	if c.sender != "" {
		size = max(size, 2*q.share)
	}
	if q.exceedsShare(c) || int(q.used.Load())+c.amount > size {
		return false
	}
	q.used.Add(int64(c.amount))
	q.usedBy[c.sender] += c.amount
	return true
}

func (q *Quota) exceedsShare(c *claim) bool {
	return c.sender != "" && q.usedBy[c.sender]+c.amount > q.share
}

// release returns a claim, and grants those that have waited for it.
func (q *Quota) release(c *claim) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.used.Add(-int64(c.amount))
	if q.usedBy[c.sender] -= c.amount; q.usedBy[c.sender] == 0 {
		delete(q.usedBy, c.sender)
	}
	if i := slices.IndexFunc(q.waiting, q.grant); i >= 0 { // each waits for one place
		close(q.waiting[i].granted)
		q.waiting = slices.Delete(q.waiting, i, i+1)
	}
}

// refusal returns a 429 if the sender has used up a share that is less than the
// size. Otherwise it returns a 503, after which clients try another instance.
// The caller must hold q.mu.
func (q *Quota) refusal(c *claim) *api.Error {
	p := api.NewError(http.StatusServiceUnavailable, q.problem, "too many "+q.unit+" are in progress; try again later")
	if q.exceedsShare(c) && q.share < q.size {
		p = api.NewError(http.StatusTooManyRequests, "rate-limited",
			fmt.Sprintf("%s has reached its limit of %d %s in progress; try again later", c.sender, q.share, q.unit))
	}
	p.RetryAfter = q.pause
	return p
}
