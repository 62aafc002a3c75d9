package server

import (
	"context"
	"net/http"
	"sync"
	"time"
)

// Timeouts for writes to a slow client.
const (
	streamWriteTimeout   = 20 * time.Second // for each write
	shutdownWriteTimeout = time.Second      // for the rest of the response when the server stops
)

// deadlineWriter writes a response of unbounded duration, such as a stream or
// an export.
//
// The http.Server's WriteTimeout covers a whole response, and would cut such a
// response off. With no deadline at all, a client that stops reading would
// block its handler forever. So deadlineWriter renews the deadline before each
// write. When the server shuts down, it sets one short, final deadline, which
// also ends a write that is already blocked.
type deadlineWriter struct {
	w                  http.ResponseWriter
	timeout            time.Duration // of each write
	controller         *http.ResponseController
	hasWritten         bool // if true, it is too late to send an error status
	cancelShutdownHook func() bool

	// mu orders changes of the deadline, since onShutdown runs in its own
	// goroutine.
	mu              sync.Mutex
	isDeadlineFinal bool // the deadline must not change any more
}

// newDeadlineWriter returns a writer for a response. The caller must call
// release before the handler returns.
func (s *Server) newDeadlineWriter(w http.ResponseWriter) *deadlineWriter {
	d := &deadlineWriter{w: w, timeout: s.streamWriteTimeout, controller: http.NewResponseController(w)}
	d.cancelShutdownHook = context.AfterFunc(s.streamsCtx, d.onShutdown)
	return d
}

// release prevents later changes of the connection's deadline, because the
// connection may already be used for another request.
func (d *deadlineWriter) release() {
	d.cancelShutdownHook()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.isDeadlineFinal = true
}

// onShutdown sets the last deadline when the server stops.
func (d *deadlineWriter) onShutdown() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.isDeadlineFinal {
		d.isDeadlineFinal = true
		_ = d.controller.SetWriteDeadline(time.Now().Add(shutdownWriteTimeout))
	}
}

// Write extends the deadline and writes to the client.
func (d *deadlineWriter) Write(text []byte) (int, error) {
	d.hasWritten = true
	d.extend()
	return d.w.Write(text)
}

// extend sets a new deadline before a write.
func (d *deadlineWriter) extend() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.isDeadlineFinal {
		_ = d.controller.SetWriteDeadline(time.Now().Add(d.timeout))
	}
}

// extendWriteDeadline extends the time for writing the response. In tests the
// connection may not have a deadline, which is not an error.
func extendWriteDeadline(w http.ResponseWriter, timeout time.Duration) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(timeout))
}
