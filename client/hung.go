package client

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/leadership-journal/journald/internal/lib/hung"
)

// unlessHung returns a context that ends if a server hangs, as [hung.Servers.Guard] does.
func (c *httpClient) unlessHung(ctx context.Context, index int) (context.Context, *time.Timer, func()) {
	prefer := func(index int) { c.preferredServer.Store(int64(index)) }
	return hung.Servers{Count: len(c.servers), Probe: c.probe, Prefer: prefer}.Guard(ctx, index)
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
