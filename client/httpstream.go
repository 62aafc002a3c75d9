package client

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/leadership-journal/journald/internal/lib/hung"
	"github.com/leadership-journal/journald/internal/lib/redact"
	"github.com/leadership-journal/journald/internal/lib/sse"
	"github.com/leadership-journal/journald/internal/wire/protocol"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view/standing"
)

const (
	// keepAliveGrace is how late a comment may be before the server is probed.
	keepAliveGrace = 300 * time.Millisecond
	// defaultStreamTimeout is the time without any data after which a stream is
	// considered broken.
	defaultStreamTimeout = 12 * time.Second
	// quickStreamTimeout replaces it over NATS, which can't probe a certain instance, if there are several.
	quickStreamTimeout = 2500 * time.Millisecond
)

// holderDoublings keeps a leader's backoff at 200 ms, since its work waits for
// journald's return. The many others must not flood a server that starts.
const holderDoublings = 2

var errStreamTimeout = errors.New("journald has stopped sending data")

// Follow implements [Client]. It reads the candidate's states from a stream of
// server-sent events. When the stream breaks, it backs off and resumes on the
// next server. A stream begins with the complete state, so the events missed in
// between need not be replayed.
func (c *httpClient) Follow(
	ctx context.Context, candidate string, notify func(Standing) error,
) error {
	callCtx, done, err := c.startCall(ctx)
	if err != nil {
		return err
	}
	defer done()

	f := &follower{client: c, candidate: candidate, notify: notify}
	failures := 0
	for index := int(c.preferredServer.Load()); ; index++ {
		server := c.servers[index%len(c.servers)]
		err := f.readStream(callCtx, index%len(c.servers))
		if callbackErr, ok := errors.AsType[*notifyError](err); ok {
			return callbackErr.err
		}
		if callCtx.Err() != nil {
			return context.Cause(callCtx)
		}
		if IsPermanent(err) || errors.Is(err, journal.ErrRestored) {
			return fmt.Errorf("follow %s in %s: %w", candidate, c.group, err)
		}

		// A stream that worked before it broke resets the backoff.
		if f.streamDelivered {
			failures = 0
		}
		failures++
		c.logger.Log(ctx, failureLevel(failures), "reconnecting to follow the candidate",
			"candidate", candidate, "group", c.group,
			"server", redact.Servers(server.String()), "error", err)
		if f.holdsLease {
			failures = min(failures, holderDoublings)
		}
		if errors.Is(err, hung.ErrHung) {
			index = int(c.preferredServer.Load()) - 1 // that one has just answered
			continue
		}
		backoff(callCtx, failures)
	}
}

// follower holds the state that one call of Follow carries from stream to
// stream. Servers may lag behind each other, so it remembers the journal
// sequence of the last reported state, and never reports an older one. Only the
// goroutine of that call uses it.
type follower struct {
	client    *httpClient
	candidate string
	notify    func(Standing) error

	notified        bool      // notify has been called
	lastSequence    uint64    // sequence of the state in the last call of notify
	lastTime        time.Time // time of that state; zero if the journal is empty
	holdsLease      bool      // that state has a managed term
	everConnected   bool      // an earlier stream was opened successfully
	streamDelivered bool      // the current stream has delivered a state
	streamState     Standing  // the last one of them, to which the next changes apply
}

// notifyError marks an error from the caller's callback. Follow returns such an
// error instead of reconnecting.
type notifyError struct{ err error }

func (e *notifyError) Error() string { return e.err.Error() }

// readStream opens a stream of events, and reads it until it ends, fails or
// times out.
func (f *follower) readStream(ctx context.Context, index int) error {
	server := f.client.servers[index]
	f.streamDelivered = false

	// A dead connection may never report an error. The timer cancels the
	// request unless incoming data keeps resetting it.
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	idleTimer := time.AfterFunc(f.client.streamTimeout, func() { cancel(errStreamTimeout) })
	defer idleTimer.Stop()
	ctx, overdue, stop := f.client.unlessHung(ctx, index)
	defer stop()

	header := http.Header{"Accept": {eventStream}, "Prefer": {protocol.Changes}}
	if len(f.client.servers) > 1 || f.client.isOverNATS {
		header.Add("Prefer", protocol.QuickKeepAlive)
	}
	if f.notified {
		// The server may not have this record yet. Then it waits for
		// it, or responds with 503.
		header.Set("Last-Event-ID", strconv.FormatUint(f.lastSequence, 10))
	}
	if !f.lastTime.IsZero() {
		header.Set("Last-Event-Time", f.lastTime.Format(time.RFC3339Nano))
	}
	target := candidateURL(server, f.client.group, f.candidate) + "/watch"
	response, err := f.client.send(ctx, http.MethodGet, target, nil, header)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	if f.everConnected {
		f.client.reconnects.Add(1)
	}
	f.everConnected = true
	// The server before it may be cut off, and would hold up the confirm of a grant that this one brings.
	f.client.preferredServer.Store(int64(index))

	keepAliveEvery, timeout := protocol.KeepAliveInterval, f.client.streamTimeout
	if response.Header.Get("Preference-Applied") == protocol.QuickKeepAlive {
		keepAliveEvery = protocol.QuickKeepAliveInterval
		if f.client.isOverNATS {
			timeout = quickStreamTimeout
		}
	}
	events := sse.NewReader(response.Body, func() {
		idleTimer.Reset(timeout)
		overdue.Reset(keepAliveEvery + keepAliveGrace)
	})
	for {
		e, err := events.Next()
		if err != nil {
			return withCause(ctx, fmt.Errorf("read from %s: %w", redact.Servers(server.String()), err))
		}
		if err := f.handle(e); err != nil {
			return err
		}
	}
}

// handle decodes the state in an event, and passes it to notify if it is newer
// than the last one reported.
func (f *follower) handle(e sse.Event) error {
	if e.Name != "" && (e.Name != protocol.Changes || !f.streamDelivered) {
		return nil // a newer version of journald may send other events too
	}

	var changes standing.Changes
	if err := json.Unmarshal([]byte(e.Data), &changes); err != nil {
		return fmt.Errorf("read the candidate's standing: %w", err)
	}
	if e.Name == "" {
		f.streamState = Standing{}
	}
	s := changes.After(f.streamState)
	f.streamState.Terms = slices.Clone(s.Terms) // notify may change its own
	if s.Candidate != f.candidate {
		return fmt.Errorf("the standing is that of candidate %q, not %q", s.Candidate, f.candidate)
	}
	f.streamDelivered = true

	if f.notified && s.Sequence <= f.lastSequence {
		return nil
	}
	if err := f.notify(s); err != nil {
		return &notifyError{err}
	}
	f.notified, f.holdsLease = true, len(s.Terms) > 0 && s.Policy.Election == policy.Managed
	f.lastSequence, f.lastTime = s.Sequence, s.Time
	return nil
}
