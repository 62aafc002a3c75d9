package server

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/leadership-journal/journald/internal/lib/sleep"
)

const (
	// keepAliveInterval is the time between the comments that keep a stream
	// open and let the client detect a dead connection.
	keepAliveInterval = 5 * time.Second
	// catchUpTimeout is the maximum time to wait until the view has the
	// sequence that the client has already seen on another instance.
	catchUpTimeout = 10 * time.Second
	// unreachableDelay delays the end of a stream while the journal is
	// unreachable. Otherwise thousands of clients would reconnect to this
	// instance again and again.
	unreachableDelay = 3 * time.Second
)

// catchUpMode tells how recent the view must be before a stream begins.
type catchUpMode int

const (
	// catchUpWithClient waits for the last sequence that the client has seen.
	catchUpWithClient catchUpMode = iota
	// catchUpWithJournal also waits for the end of the journal; see
	// lastStoredSequence.
	catchUpWithJournal
)

// beginStream admits a request for server-sent events, and takes a place for it
// in a quota.
//
// A client that reconnects may come from an instance that was further ahead
// than this one, and must not see the state go back in time. So beginStream
// waits until the view has reached the sequence in the header Last-Event-ID.
//
// The returned context ends with the request, or when the server stops. Unless
// there is an error, the caller must call end before the handler returns.
func (s *Server) beginStream(
	r *http.Request, streams *quota, mode catchUpMode,
) (ctx context.Context, end func(), err error) {
	sequence, err := lastEventID(r)
	if err != nil {
		return nil, nil, err
	}
	if err := s.awaitCurrentView(r.Context()); err != nil {
		sleep.For(r.Context(), unreachableDelay)
		return nil, nil, err
	}

	release, err := streams.take(r.Context(), 1)
	if err != nil {
		return nil, nil, err
	}
	ctx, stop := mergeContexts(r.Context(), s.streamsCtx)
	end = func() { stop(); release() }

	if mode == catchUpWithJournal {
		var stored uint64
		stored, err = s.lastStoredSequence(ctx)
		sequence = max(sequence, stored)
	} else {
		err = s.checkNotRestored(ctx, r, sequence)
	}
	if err == nil {
		err = s.awaitSequence(ctx, sequence)
	}
	if err != nil {
		end()
		return nil, nil, err
	}
	return ctx, end, nil
}

// maxSequence is the largest integer that every JSON parser represents exactly.
const maxSequence = 1<<53 - 1

// lastEventID returns the sequence in the header Last-Event-ID, or 0 if there
// is none.
func lastEventID(r *http.Request) (uint64, error) {
	id := r.Header.Get("Last-Event-ID")
	if id == "" {
		return 0, nil
	}
	last, err := strconv.ParseUint(id, 10, 64)
	if err != nil || last > maxSequence {
		return 0, badHeader("Last-Event-ID", "is not a sequence")
	}
	return last, nil
}

// awaitSequence waits until the view has a sequence that the client has already
// seen on another instance.
func (s *Server) awaitSequence(ctx context.Context, sequence uint64) error {
	ctx, cancel := context.WithTimeout(ctx, s.catchUpTimeout)
	defer cancel()

	err := s.opts.Projector.Wait(ctx, sequence)
	if errors.Is(err, context.DeadlineExceeded) {
		problem := newProblem(http.StatusServiceUnavailable, "behind",
			fmt.Sprintf("this instance is at record %d, behind %d that you have seen; "+
				"if it does not catch up, the journal was reset or restored: restart the client",
				s.opts.Projector.Status().Applied, sequence))
		problem.retryAfter, problem.cause = time.Second, err
		return problem
	}
	return err
}

// lastStoredSequence returns the newest sequence in the journal. It may be a
// second old.
func (s *Server) lastStoredSequence(ctx context.Context) (uint64, error) {
	if size, err := s.sizeSampler.latest(); err == nil {
		return size.Last, nil
	}
	return s.opts.Log.Last(ctx)
}

// keepAliveComment is a comment line in an event stream, which clients ignore.
const keepAliveComment = ": still here\n\n"

// eventStream writes server-sent events.
type eventStream struct {
	*deadlineWriter
}

// newEventStream writes the header of a stream. The caller calls release before
// the handler returns.
func (s *Server) newEventStream(w http.ResponseWriter) *eventStream {
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Accel-Buffering", "no") // keeps nginx from buffering events
	w.WriteHeader(http.StatusOK)
	return &eventStream{s.newDeadlineWriter(w)}
}

func (e *eventStream) write(text string) error {
	_, err := e.Write([]byte(text))
	return err
}

// send writes and flushes text.
func (e *eventStream) send(text string) error {
	if err := e.write(text); err != nil {
		return err
	}
	return e.flush()
}

func (e *eventStream) flush() error { return e.controller.Flush() }
