package server

import (
	"context"
	"fmt"
	"net/http"
	"time"
)

// Limits of concurrent requests.
const (
	// maxPageRequests bounds the memory for pages of records, which may be
	// large.
	maxPageRequests = 16
	// maxReadManyRequests bounds the requests that read single records.
	maxReadManyRequests = 16
)

// requestQueueTimeout is the longest that a request waits while too many of its
// kind are in progress. After it there is still time to write the answer within
// [writeTimeout].
const requestQueueTimeout = 10 * time.Second

// acquireRequestSlot takes a slot from a semaphore, which is a channel with one
// element for each request in progress. Each kind of expensive request has its
// own, so that a burst of them cannot exhaust the server or block other kinds.
//
// It waits for up to requestQueueTimeout, and then returns a 503 while the
// connection's deadline still allows a response. On success, the caller must
// call release exactly once.
func acquireRequestSlot(ctx context.Context, slots chan struct{}) (release func(), err error) {
	timeout := time.NewTimer(requestQueueTimeout)
	defer timeout.Stop()

	select {
	case slots <- struct{}{}:
		return func() { <-slots }, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("wait for a slot: %w", context.Cause(ctx))
	case <-timeout.C:
		busy := newProblem(http.StatusServiceUnavailable, "busy",
			fmt.Sprintf("more than %d requests of this kind are in progress; "+
				"try again later", cap(slots)))
		busy.retryAfter = requestQueueTimeout
		return nil, busy
	}
}

// acquireStreamSlot is like acquireRequestSlot, but fails at once if no slot is
// free. Streams hold their slots for a long time, so waiting would rarely help.
func acquireStreamSlot(slots chan struct{}) (release func(), err error) {
	select {
	case slots <- struct{}{}:
		return func() { <-slots }, nil
	default:
		refusal := newProblem(http.StatusServiceUnavailable, "too-many-watchers",
			fmt.Sprintf("%d streams are open", cap(slots)))
		refusal.retryAfter = 10 * time.Second
		return nil, refusal
	}
}
