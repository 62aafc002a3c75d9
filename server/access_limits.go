package server

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// rateLimitProblem converts an [access.LimitError] into a 429 response. It
// returns any other error, including nil, unchanged.
func rateLimitProblem(err error) error {
	limit, ok := errors.AsType[*access.LimitError](err)
	if !ok {
		return err
	}
	p := newProblem(http.StatusTooManyRequests, "rate-limited", limit.Error()+"; nothing was stored")
	p.retryAfter = max(limit.RetryAfter, time.Second)
	return p
}

// admitRequest charges one request to the rate limit of its sender, and returns
// an error if the limit is exhausted. Heartbeats have a separate token bucket,
// so that a service that reads too much can still renew its lease.
func (s *Server) admitRequest(control *access.Control, id *access.Identity, rt *route) error {
	demand := access.Demand{Resource: "requests", Amount: 1, PerSecond: control.Limits.For(id).Requests}
	if rt.isHeartbeat() {
		demand.Resource = "heartbeats"
	}
	return rateLimitProblem(s.limiter.Take(id, demand))
}

// admitEvents charges events to two rate limits of their sender: one on events,
// and one on the components that they create. The second exists because a
// component stays in memory once any event has named it. Without authentication
// there are no limits.
func (s *Server) admitEvents(ctx context.Context, events []journal.Event) error {
	control, id := s.opts.Access(), access.FromContext(ctx)
	if control == nil || id == nil {
		return nil
	}

	limit := control.Limits.For(id)
	created := access.Demand{Resource: "new components", PerSecond: limit.NewComponents}
	// Counting new components locks the view, so skip it if they are not
	// limited.
	if created.PerSecond > 0 {
		created.Amount = s.countNewComponents(events)
	}
	sent := access.Demand{Resource: "events", Amount: len(events), PerSecond: limit.Events}
	return rateLimitProblem(s.limiter.Take(id, sent, created))
}

// countNewComponents returns the number of components that the events name and
// the view lacks.
func (s *Server) countNewComponents(events []journal.Event) int {
	unknown := map[componentKey]bool{}
	s.opts.Projector.Read(func(v *view.View) {
		for i := range events {
			e := &events[i]
			g := v.Group(e.Group)
			names := []string{e.Component}
			if join, ok := e.Data.(*journal.Join); ok {
				names = join.Components
			}

			for _, name := range names {
				if name != "" && (g == nil || g.Components[name] == nil) {
					unknown[componentKey{e.Group, name}] = true
				}
			}
		}
	})
	return len(unknown)
}
