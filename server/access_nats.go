package server

import (
	"context"
	"net/http"
	"net/url"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/api"
)

// Clients can read the journal over NATS as well as over HTTP. JetStream answers
// those reads, so they pass through no HTTP handler. The methods in this file
// subject them to the same rights and rate limits, and report refusals in the
// same log and metrics.
//
// The context must carry the client's identity; see [access.WithIdentity].

// AdmitRequest counts a request of a NATS client against its limit. It returns
// the refusal, or nil.
func (s *Server) AdmitRequest(ctx context.Context) *api.Problem {
	err := s.admitRequest(s.opts.Access(), access.FromContext(ctx), &route{})
	return s.natsRefusal(natsRequest(ctx), err)
}

// AdmitRead is like AdmitRequest, and also checks the right to read a component.
// An empty group or component means all.
func (s *Server) AdmitRead(ctx context.Context, group, component string) *api.Problem {
	r := natsRequest(ctx)
	r.SetPathValue("group", group)
	r.SetPathValue("component", component)
	read := &route{right: requiredRight{access.Read, namedGroup}}
	return s.natsRefusal(r, s.authorize(s.opts.Access(), access.FromContext(ctx), read, r))
}

// AdmitWatcher counts a new watch against the client's limit of concurrent
// watches. Unless it is refused, the caller must call release when the watch
// ends.
func (s *Server) AdmitWatcher(ctx context.Context) (release func(), refusal *api.Problem) {
	id := access.FromContext(ctx)
	release, err := s.limiter.Watch(id, s.opts.Access().Limits.For(id).Watchers)
	return release, s.natsRefusal(natsRequest(ctx), rateLimitProblem(err))
}

// natsRequest returns a placeholder for a read over NATS, because the code that
// authorizes and logs requests expects an HTTP request.
func natsRequest(ctx context.Context) *http.Request {
	r := &http.Request{Method: http.MethodGet, Pattern: "GET nats", URL: &url.URL{}, RemoteAddr: "nats"}
	return r.WithContext(ctx)
}

// natsRefusal logs and counts err as a refusal, and returns the problem for the
// client. It returns nil if err is nil.
func (s *Server) natsRefusal(r *http.Request, err error) *api.Problem {
	if err == nil {
		return nil
	}
	s.auditRefusal(r, access.FromContext(r.Context()), err)
	return &toProblem(r.Context(), s.log, err).Problem
}
