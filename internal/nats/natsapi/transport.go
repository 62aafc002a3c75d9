package natsapi

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/leadership-journal/journald/internal/lib/hung"
	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/journal"
)

// Transport is an [http.RoundTripper] that sends requests to journald over
// NATS. The host in a request's URL is ignored, and the server attributes the
// request to the identity with which Conn has authenticated.
type Transport struct {
	Conn *nats.Conn

	isDirect atomic.Bool
}

// MayRenewDirectly reports whether the newest response had a [DirectHeader].
func (t *Transport) MayRenewDirectly() bool { return t.isDirect.Load() }

// On returns a transport like this one for another connection.
func (t *Transport) On(conn *nats.Conn) *Transport {
	next := &Transport{Conn: conn}
	next.isDirect.Store(t.isDirect.Load())
	return next
}

// RoundTrip implements [http.RoundTripper]. The whole request must fit in one
// NATS message, or the error wraps [journal.ErrInvalid]. RoundTrip returns with
// the first reply, and the rest of the body is fetched as it is read.
func (t *Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	m := nats.NewMsg(Subject)
	maps.Copy(m.Header, r.Header)
	m.Header.Set(RequestHeader, r.Method+" "+r.URL.RequestURI())
	if r.Body != nil {
		defer r.Body.Close()
		var err error
		if m.Data, err = io.ReadAll(r.Body); err != nil {
			return nil, fmt.Errorf("read the request: %w", err)
		}
	}

	b := &body{ctx: r.Context(), conn: t.Conn}
	header, err := b.fetch(m)
	if errors.Is(err, nats.ErrMaxPayload) {
		return nil, fmt.Errorf("%w: %d bytes at once; max_payload of the NATS server is %d",
			journal.ErrInvalid, m.Size(), t.Conn.MaxPayload())
	}
	if errors.Is(err, nats.ErrNoResponders) {
		return nil, fmt.Errorf("no journald listens on %s; it is down, is older than this client, or may not subscribe there: %w", Subject, err)
	}
	if denial := t.Conn.LastError(); err != nil && errors.Is(denial, nats.ErrPermissionViolation) {
		return nil, fmt.Errorf("%w; the NATS user must be allowed to publish to %s and %s> (%s)", err, Subject, BodyPrefix, denial.Error())
	}
	if err != nil {
		return nil, err
	}
	t.isDirect.Store(header.Get(DirectHeader) != "")

	status, err := strconv.Atoi(header.Get(StatusHeader))
	if err != nil {
		return nil, fmt.Errorf("read the status of the reply: %w", err)
	}
	return &http.Response{
		Status:        fmt.Sprint(status, " ", http.StatusText(status)),
		StatusCode:    status,
		Header:        http.Header(header),
		Body:          b,
		ContentLength: -1,
		Request:       r,
	}, nil
}

// body is a response body that arrives in parts, one in each NATS reply. Every
// reply but the last names the subject on which to request the next part. It is
// not safe for concurrent use.
type body struct {
	ctx         context.Context
	conn        *nats.Conn
	unread      []byte // the rest of the current part
	nextSubject string // empty after the last part, or after Close
	err         error  // once set, no more parts are fetched
}

// fetch sends m, makes the reply the current part, and returns its headers.
func (b *body) fetch(m *nats.Msg) (nats.Header, error) {
	// The reply may be lost with the connection, and a stream may have no
	// deadline. Fail on a disconnect instead of waiting forever.
	ctx, cancel := context.WithCancelCause(b.ctx)
	defer cancel(nil)
	stopWatching := natsconn.CancelOnDisconnect(b.conn, cancel)
	defer stopWatching()
	if !b.conn.IsConnected() {
		return nil, natsconn.ErrDisconnected
	}

	request := b.conn.RequestMsgWithContext
	if m.Subject == Subject {
		request = b.requestAnyInstance
	}
	reply, err := request(ctx, m)
	if err != nil {
		if ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		return nil, err
	}
	if reason := reply.Header.Get(ErrorHeader); reason != "" {
		return nil, fmt.Errorf("%w: %s", io.ErrUnexpectedEOF, reason)
	}

	b.unread = reply.Data
	b.nextSubject = reply.Header.Get(NextHeader)
	return reply.Header, nil
}

// requestAnyInstance repeats an overdue request, at first each second, and returns the first reply. NATS gives each
// request to one instance, and needs minutes to notice that one is frozen or has lost its host. A repeat is as safe
// as a request to a second server over HTTP. The earlier ones go on, since all instances may only be slow.
func (b *body) requestAnyInstance(ctx context.Context, m *nats.Msg) (*nats.Msg, error) {
	type outcome struct {
		reply *nats.Msg
		err   error
	}
	first := make(chan outcome, 1)
	for sent := 0; ; sent++ {
		go func() { // ends with ctx
			reply, err := b.conn.RequestMsgWithContext(ctx, m)
			select {
			case first <- outcome{reply, err}:
			default:
			}
		}()
		select {
		case o := <-first:
			return o.reply, o.err
		case <-time.After(hung.OverdueAfter << max(sent-3, 0)):
		}
	}
}

// Read implements [io.Reader]. It skips empty parts, and blocks until the
// server has more data.
func (b *body) Read(p []byte) (int, error) {
	for len(b.unread) == 0 {
		if b.err != nil {
			return 0, b.err
		}
		if b.nextSubject == "" {
			return 0, io.EOF
		}
		_, b.err = b.fetch(nats.NewMsg(b.nextSubject))
	}

	n := copy(p, b.unread)
	b.unread = b.unread[n:]
	return n, nil
}

// Close ends an unfinished response, so that the server need not wait for its
// timeout.
func (b *body) Close() error {
	if b.nextSubject == "" {
		return nil
	}

	m := nats.NewMsg(b.nextSubject)
	m.Header.Set(CloseHeader, "true")
	b.nextSubject = ""
	b.err = http.ErrBodyReadAfterClose
	return b.conn.PublishMsg(m)
}
