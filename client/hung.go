package client

import (
	"context"
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/leadership-journal/journald/internal/lib/hung"
)

// unlessHung returns a context that ends if a server hangs, as [hung.Servers.Guard] does.
func (c *httpClient) unlessHung(ctx context.Context, index int) (context.Context, *time.Timer, func()) {
	prefer := func(index int) { c.preferredServer.Store(int64(index)) }
	return hung.Servers{Count: len(c.servers), Probe: c.probe, Prefer: prefer}.Guard(ctx, index)
}

// sharedProbe is a probe in flight.
type sharedProbe struct {
	done     chan struct{}
	answered bool // valid after done
}

// probe reports whether a server answers before ctx ends.
//
// A canceled request costs its connection, and the next one a TLS handshake, which
// would keep overloaded servers from recovering. So all overdue requests share
// one probe for each server, and it goes on when they have stopped waiting.
func (c *httpClient) probe(ctx context.Context, index int) bool {
	c.probesMu.Lock()
	p := c.probes[index]
	if p == nil {
		p = &sharedProbe{done: make(chan struct{})}
		c.probes[index] = p
		go func() {
			p.answered = c.answers(c.ctx, index)
			c.probesMu.Lock()
			defer c.probesMu.Unlock()
			c.probes[index] = nil
			close(p.done)
		}()
	}
	c.probesMu.Unlock()

	select {
	case <-p.done:
		return p.answered
	case <-ctx.Done():
		return false
	}
}

// answers reports whether a server answers at all. The route needs no right.
func (c *httpClient) answers(ctx context.Context, index int) bool {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	response, err := c.send(ctx, http.MethodGet, c.servers[index].String()+"/livez", nil, http.Header{})
	if err != nil {
		_, isAnswer := errors.AsType[*responseError](err)
		return isAnswer
	}
	defer response.Body.Close()
	_, err = io.Copy(io.Discard, response.Body) // or the connection would be closed
	return err == nil
}
