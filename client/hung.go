package client

import (
	"context"
	"errors"
	"net/http"
	"time"
)

// A hung instance takes connections and answers nothing. A short timeout would
// also fail the requests that are only slow, as during an election. So an overdue
// request ends only if its server fails a probe that another one answers.
const (
	overdueAfter = time.Second
	probeTimeout = 1500 * time.Millisecond
)

var errHung = errors.New("this journald does not answer, while another one does")

// unlessHung returns a context that ends if a server hangs. The first probe is
// made when the timer fires, so data from the server should reset it.
func (c *httpClient) unlessHung(parent context.Context, index int) (context.Context, *time.Timer, func()) {
	ctx, cancel := context.WithCancelCause(parent)
	overdue := time.NewTimer(overdueAfter)
	if len(c.servers) > 1 {
		go func() {
			for {
				select {
				case <-ctx.Done():
					return
				case <-overdue.C:
				}
				if overdue.Reset(overdueAfter); c.leavesHung(ctx, index) {
					cancel(errHung)
					return
				}
			}
		}()
	}
	return ctx, overdue, func() { cancel(nil) }
}

// leavesHung reports whether a server hangs, and then prefers one that answers.
func (c *httpClient) leavesHung(ctx context.Context, index int) bool {
	probes, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	others := make(chan int, len(c.servers))
	for i := range c.servers {
		if i == index {
			continue
		}
		// A server that is only slow has answered by then, and the others are spared.
		timer := time.AfterFunc(probeTimeout/3, func() {
			if c.probe(probes, i) {
				others <- i
			}
		})
		context.AfterFunc(probes, func() { timer.Stop() })
	}
	if c.probe(probes, index) || ctx.Err() != nil || len(others) == 0 {
		return false
	}
	c.preferredServer.Store(int64(<-others))
	return true
}

// probe reports whether a server answers at all. The route needs no right.
func (c *httpClient) probe(ctx context.Context, index int) bool {
	response, err := c.send(ctx, http.MethodGet, c.servers[index].String()+"/livez", nil, http.Header{})
	if err == nil {
		return response.Body.Close() == nil
	}
	_, isAnswer := errors.AsType[*responseError](err)
	return isAnswer
}
