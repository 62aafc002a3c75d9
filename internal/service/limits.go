package service

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/api"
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
	p := api.NewError(http.StatusTooManyRequests, "rate-limited", limit.Error()+"; nothing was stored")
	p.RetryAfter = max(limit.RetryAfter, time.Second)
	return p
}

// ChargeRequest charges one request to the rate limit of its sender, and returns
// an error if the limit is exhausted. Heartbeats have a separate token bucket,
// so that a service that reads too much can still renew its lease.
func (s *Service) ChargeRequest(id *access.Identity, isHeartbeat bool) error {
	demand := access.Demand{Resource: "requests", Amount: 1, PerSecond: s.opts.Access().Limits.For(id).Requests}
	if isHeartbeat {
		demand.Resource = "heartbeats"
	}
	return rateLimitProblem(s.limiter.Take(id, demand))
}

// ChargeBytes counts uploaded bytes against the rate of their sender, if there is one.
func (s *Service) ChargeBytes(id *access.Identity, bytes int) error {
	if id == nil {
		return nil
	}
	demand := access.Demand{Resource: "bytes", Amount: bytes, PerSecond: int(s.opts.Access().Limits.For(id).Bytes)}
	return rateLimitProblem(s.limiter.Take(id, demand))
}

// CountWatcher counts a watch against its sender's limit, until release is called.
func (s *Service) CountWatcher(id *access.Identity) (release func(), err error) {
	release, err = s.limiter.Watch(id, s.opts.Access().Limits.For(id).Watchers)
	return release, rateLimitProblem(err)
}

// admitEvents charges events to two rate limits of their sender: one on events,
// and one on the components that they create. The second exists because a
// component stays in memory once any event has named it. Without authentication
// there are no limits.
func (s *Service) admitEvents(ctx context.Context, events []journal.Event) error {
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
func (s *Service) countNewComponents(events []journal.Event) int {
	unknown := map[Key]bool{}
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
					unknown[Key{e.Group, name}] = true
				}
			}
		}
	})
	return len(unknown)
}
