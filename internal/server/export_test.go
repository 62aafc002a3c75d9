package server

import (
	"cmp"
	"context"
	"testing/synctest"
	"time"

	"github.com/leadership-journal/journald/internal/lib/turnstile"
	"github.com/leadership-journal/journald/internal/service"
)

// SetTimeouts shortens the times to write an answer and a part of a stream, and the
// waits for an unreachable journal and for a sequence. 0 keeps one.
func (s *Server) SetTimeouts(write, streamWrite, appending, catchUp time.Duration) {
	s.writeTimeout, s.streamWriteTimeout = cmp.Or(write, s.writeTimeout), cmp.Or(streamWrite, s.streamWriteTimeout)
	s.service.AppendTimeout, s.service.CatchUpTimeout = cmp.Or(appending, s.service.AppendTimeout), cmp.Or(catchUp, s.service.CatchUpTimeout)
}

// SetRecheckInterval shortens the time between two checks of a stream's sender.
func (s *Server) SetRecheckInterval(d time.Duration) { s.accessRecheckInterval = d }

// FallBehind makes lock reports wait for their round, as in a crowd. It returns the end of that.
func (s *Server) FallBehind() (end func()) {
	unlock := make(chan struct{})
	synctest.Wait() // for the listener, which uses the pacer
	*s.service.Pacer = *turnstile.NewPacer(func() { <-unlock })
	expired, cancel := context.WithCancel(context.Background())
	for cancel(); s.service.Pacer.Pass(expired) == nil; {
		synctest.Wait()
	}
	return func() { close(unlock) }
}

// BeginBurst fills the turnstile, as a fleet does whose locks all change. It returns the end of that burst.
func (s *Server) BeginBurst() (end func()) {
	for range service.ChangesAtOnce {
		s.service.Turnstile.Enter(context.Background(), time.Minute)
	}
	return func() {
		for range service.ChangesAtOnce {
			s.service.Turnstile.Leave()
		}
	}
}
