package server

import (
	"context"

	"github.com/leadership-journal/journald/internal/api"
)

// Alive is the old name of [HeartbeatStore].
//
// Deprecated: use [HeartbeatStore].
type Alive = HeartbeatStore

// Size is the old name of [JournalSize].
//
// Deprecated: use [JournalSize].
type Size = JournalSize

// AdmitRequest counts a request of a NATS client against its limit.
//
// Deprecated: the gateway calls the service itself.
func (s *Server) AdmitRequest(ctx context.Context) *api.Problem { return s.service.AdmitRequest(ctx) }

// AdmitRead is like AdmitRequest, and also checks the right to read a component.
//
// Deprecated: the gateway calls the service itself.
func (s *Server) AdmitRead(ctx context.Context, group, component string) *api.Problem {
	return s.service.AdmitRead(ctx, group, component)
}

// AdmitWatcher counts a new watch against the client's limit, until release is called.
//
// Deprecated: the gateway calls the service itself.
func (s *Server) AdmitWatcher(ctx context.Context) (release func(), refusal *api.Problem) {
	return s.service.AdmitWatcher(ctx)
}
