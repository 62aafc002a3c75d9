package candidate

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
)

const (
	// maxSingleRequests is the number of requests that may be under way before events
	// wait for a bundle. A candidate with few components never has more.
	maxSingleRequests = 4

	maxBundleEvents = 500

	// From gatherFrom components on, a candidate sends only bundles. Its terms begin and end together, so a bundle
	// waits for gatherTime after each new event. The server stores a few events as slowly as hundreds.
	gatherFrom = 32
	gatherTime = time.Millisecond
)

// bundler sends the confirmations and releases of many terms in few requests. A request
// for each would cost the server more than the election does.
type bundler struct {
	client  client.Client
	gathers bool // see gatherFrom

	mu        sync.Mutex
	single    int // requests that are under way alone
	waiting   []*bundled
	isSending bool
}

// bundled is an event that waits for a bundle.
type bundled struct {
	ctx   context.Context
	event journal.Event
	ack   client.Ack
	err   error
	done  chan struct{}
}

// append is like [client.Client.Append] for one event. Bundles are sent until lifetime ends.
func (b *bundler) append(ctx, lifetime context.Context, event journal.Event) ([]client.Ack, error) {
	e := &bundled{ctx: ctx, event: event, done: make(chan struct{})}
	if !b.wait(lifetime, e) {
		defer b.endSingle()
		return b.client.Append(ctx, event)
	}
	select {
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	case <-e.done:
	}
	if errors.Is(e.err, journal.ErrInvalid) || client.IsPermanent(e.err) {
		return b.client.Append(ctx, event) // another event may be the cause
	}
	return []client.Ack{e.ack}, e.err
}

// wait adds an event to the next bundle. It returns false if the event may go alone.
func (b *bundler) wait(lifetime context.Context, e *bundled) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.gathers && !b.isSending && b.single < maxSingleRequests {
		b.single++
		return false
	}
	b.waiting = append(b.waiting, e)
	if !b.isSending {
		b.isSending = true
		go b.send(lifetime)
	}
	return true
}

func (b *bundler) endSingle() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.single--
}

// send sends bundles until no event waits.
func (b *bundler) send(lifetime context.Context) {
	for bundle := b.next(lifetime); bundle != nil; bundle = b.next(lifetime) {
		events := make([]journal.Event, len(bundle))
		for i, e := range bundle {
			events[i] = e.event
		}
		ctx, cancel := context.WithTimeout(lifetime, appendTimeout)
		acks, err := b.client.Append(ctx, events...)
		cancel()
		for i, e := range bundle {
			if e.err = err; err == nil {
				e.ack = acks[i]
			}
			close(e.done)
		}
	}
}

// next returns the next bundle, without the events that nobody waits for any more.
func (b *bundler) next(lifetime context.Context) (bundle []*bundled) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for seen := 0; b.gathers && seen < len(b.waiting) && len(b.waiting) < maxBundleEvents; {
		seen = len(b.waiting)
		b.mu.Unlock()
		sleep.For(lifetime, gatherTime)
		b.mu.Lock()
	}
	for len(b.waiting) > 0 && len(bundle) < maxBundleEvents {
		if e := b.waiting[0]; e.ctx.Err() == nil {
			bundle = append(bundle, e)
		}
		b.waiting = b.waiting[1:]
	}
	b.isSending = bundle != nil
	return bundle
}
