package server

import (
	"context"
	"net/http"
	"net/url"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/api"
)

// The methods in this file apply rights and limits to the reads of NATS clients,
// which JetStream answers. The sender must be in the context.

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
	read := &route{right: right{access.Read, named}}
	return s.natsRefusal(r, s.authorize(s.opts.Access(), access.FromContext(ctx), read, r))
}

// AdmitWatcher counts a watcher of a NATS client until release is called.
func (s *Server) AdmitWatcher(ctx context.Context) (release func(), refusal *api.Problem) {
	id := access.FromContext(ctx)
	release, err := s.limiter.Watch(id, s.opts.Access().Limits.For(id).Watchers)
	return release, s.natsRefusal(natsRequest(ctx), limitProblem(err))
}

// natsRequest stands for a read over NATS in the log and in the metrics.
func natsRequest(ctx context.Context) *http.Request {
	r := &http.Request{Method: http.MethodGet, Pattern: "GET nats", URL: &url.URL{}, RemoteAddr: "nats"}
	return r.WithContext(ctx)
}

func (s *Server) natsRefusal(r *http.Request, err error) *api.Problem {
	if err == nil {
		return nil
	}
	s.traceRefusal(r, access.FromContext(r.Context()), err)
	return &toProblem(r.Context(), s.log, err).Problem
}
