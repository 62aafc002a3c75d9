package server

import (
	"cmp"
	"time"
)

// SetTimeouts shortens the times to write an answer and a part of a stream, and the
// waits for an unreachable journal and for a sequence. 0 keeps one.
func (s *Server) SetTimeouts(write, streamWrite, appending, catchUp time.Duration) {
	s.writeTimeout, s.streamWriteTimeout = cmp.Or(write, s.writeTimeout), cmp.Or(streamWrite, s.streamWriteTimeout)
	s.service.AppendTimeout, s.service.CatchUpTimeout = cmp.Or(appending, s.service.AppendTimeout), cmp.Or(catchUp, s.service.CatchUpTimeout)
}

// SetRecheckInterval shortens the time between two checks of a stream's sender.
func (s *Server) SetRecheckInterval(d time.Duration) { s.accessRecheckInterval = d }
