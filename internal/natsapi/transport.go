package natsapi

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strconv"

	"github.com/nats-io/nats.go"

	"github.com/leadership-journal/journald/internal/natsconn"
	"github.com/leadership-journal/journald/journal"
)

// Transport is an [http.RoundTripper] that sends requests over NATS. The sender
// is the identity of the connection.
type Transport struct {
	Conn *nats.Conn
}

// RoundTrip implements [http.RoundTripper].
func (t Transport) RoundTrip(r *http.Request) (*http.Response, error) {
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
	if err != nil {
		return nil, err
	}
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

// body is the body of a response. It is for one goroutine at a time.
type body struct {
	ctx    context.Context
	conn   *nats.Conn
	unread []byte
	next   string // subject for the next part; empty after the last one
	err    error
}

// fetch requests one part of the body.
func (b *body) fetch(m *nats.Msg) (nats.Header, error) {
	ctx, cancel := context.WithCancelCause(b.ctx)
	defer cancel(nil)
	defer natsconn.CancelOnDisconnect(b.conn, cancel)()
	if !b.conn.IsConnected() {
		return nil, natsconn.ErrDisconnected
	}
	reply, err := b.conn.RequestMsgWithContext(ctx, m)
	if err != nil {
		if ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		return nil, err
	}
	if reason := reply.Header.Get(ErrorHeader); reason != "" {
		return nil, fmt.Errorf("%w: %s", io.ErrUnexpectedEOF, reason)
	}
	b.unread, b.next = reply.Data, reply.Header.Get(NextHeader)
	return reply.Header, nil
}

func (b *body) Read(p []byte) (int, error) {
	for len(b.unread) == 0 {
		if b.err != nil {
			return 0, b.err
		}
		if b.next == "" {
			return 0, io.EOF
		}
		_, b.err = b.fetch(nats.NewMsg(b.next))
	}
	n := copy(p, b.unread)
	b.unread = b.unread[n:]
	return n, nil
}

// Close ends an unfinished response, so that the server need not wait for its
// timeout.
func (b *body) Close() error {
	if b.next == "" {
		return nil
	}
	m := nats.NewMsg(b.next)
	m.Header.Set(CloseHeader, "true")
	b.next, b.err = "", http.ErrBodyReadAfterClose
	return b.conn.PublishMsg(m)
}
