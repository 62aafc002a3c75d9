package server

import (
	"time"

	"github.com/leadership-journal/journald/internal/access"
)

// SetWriteTimeout shortens the time to write an answer.
func (s *Server) SetWriteTimeout(d time.Duration) { s.writeTimeout = d }

// SetStreamWriteTimeout shortens the time in which a client must accept a write.
func (s *Server) SetStreamWriteTimeout(d time.Duration) { s.streamWriteTimeout = d }

// SetAppendTimeout shortens the wait for an unreachable journal.
func (s *Server) SetAppendTimeout(d time.Duration) { s.appendTimeout = d }

// SetCatchUpTimeout shortens the wait for a sequence that the journal doesn't
// have.
func (s *Server) SetCatchUpTimeout(d time.Duration) { s.catchUpTimeout = d }

// SetRecheckInterval shortens the time between two checks of a stream's sender.
func (s *Server) SetRecheckInterval(d time.Duration) { s.accessRecheckInterval = d }

// SetAccess replaces Options.Access.
func (s *Server) SetAccess(control func() *access.Control) { s.opts.Access = control }

// SetWarmUpDelay shortens the wait before older records are indexed.
func (s *Server) SetWarmUpDelay(d time.Duration) { s.warmUpDelay = d }

// TimelineStart returns the sequence after which the timeline's index begins.
func (s *Server) TimelineStart() uint64 { return s.timelines.live.Extent().Start }

// SetHasApprovals replaces Options.HasApprovals.
func (s *Server) SetHasApprovals(has func(string) bool) { s.opts.HasApprovals = has }
