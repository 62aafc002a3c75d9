package zk

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	gozk "github.com/go-zookeeper/zk"

	"github.com/leadership-journal/journald/internal/lib/gather"
	"github.com/leadership-journal/journald/internal/lib/tlsfile"
)

// closeTimeout is the maximum time to wait for responses when a session is
// closed.
const closeTimeout = time.Second

var errConnectionLost = errors.New("the connection was lost")

// session is one TCP connection to one server, with its own ZooKeeper session.
//
// The library would normally reconnect by itself and carry the session over.
// singleHostProvider and newDialer prevent that, so that an expired session, a
// frozen server, a restart and a lost connection all look the same: ctx ends,
// all watches are gone, and the client opens a new session and reads its nodes
// again.
type session struct {
	server  string
	conn    *gozk.Conn
	events  <-chan gozk.Event // closed when the goroutines of the library have ended
	netConn net.Conn
	digest  string // the newest one when the session began

	formerDigests []string
	knownUser     atomic.Pointer[user] // see [object.user]

	ctx    context.Context // context that ends when the connection is lost
	cancel context.CancelCauseFunc

	responseWaiters gather.Callers // see suspendReadBatching

	mu              sync.Mutex // ensures that no request is added once closing is set
	closing         bool
	pendingRequests sync.WaitGroup // requests in progress
}

// openSession connects to a server, and waits until the session is established.
// With TLS, its certificate must have the name.
func (c *Client) openSession(ctx context.Context, name, server string) (*session, error) {
	digest := c.opts.CurrentDigest()
	err := validateDigest(digest)
	if err != nil {
		return nil, err
	}
	if digest != "" && !slices.Contains(c.digests, digest) {
		c.digests = append(c.digests, digest)
	}

	s := &session{server: server, digest: digest}
	if digest != "" {
		s.formerDigests = slices.DeleteFunc(slices.Clone(c.digests), func(d string) bool { return d == digest })
	}
	defer s.suspendReadBatching()()
	if s.netConn, err = c.dial(ctx, name, server, &s.responseWaiters); err != nil {
		return nil, err
	}
	s.ctx, s.cancel = context.WithCancelCause(context.WithoutCancel(ctx))

	established := make(chan struct{})
	s.conn, s.events, err = gozk.Connect([]string{server}, c.opts.SessionTimeout,
		gozk.WithHostProvider(&singleHostProvider{server: server}),
		gozk.WithDialer(s.newDialer()),
		gozk.WithLogInfo(false),
		gozk.WithLogger(debugLog{c.opts.Logger}),
		gozk.WithEventCallback(func(e gozk.Event) { c.handleEvent(s, established, e) }))
	if err != nil {
		s.cancel(err)
		return nil, errors.Join(fmt.Errorf("begin a session: %w", err), s.netConn.Close())
	}

	if err := s.handshake(ctx, established, c.digests); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

// dial batches the reads below TLS, which would yield only one record in each.
func (c *Client) dial(ctx context.Context, name, server string, waiters *gather.Callers) (net.Conn, error) {
	config, err := tlsfile.Current(c.opts.TLS)
	if err != nil {
		return nil, err
	}
	conn, err := c.opts.Dial(ctx, server)
	if err != nil {
		return nil, err
	}
	if conn = gather.Conn(conn, waiters); config == nil {
		return conn, nil
	}

	if config = config.Clone(); config.ServerName == "" {
		config.ServerName = name
	}
	secured := tls.Client(conn, config)
	if err := secured.HandshakeContext(ctx); err != nil {
		_ = conn.Close() // the end of ctx may have closed it
		return nil, fmt.Errorf("begin TLS, which needs the server's secureClientPort: %w", err)
	}
	return secured, nil
}

// handshake waits until the session is established, authenticates the client,
// and checks that the server accepts its requests.
func (s *session) handshake(ctx context.Context, established <-chan struct{}, digests []string) error {
	select {
	case <-established:
	case <-s.ctx.Done():
		return fmt.Errorf("begin a session: %w", context.Cause(s.ctx))
	case <-ctx.Done():
		return fmt.Errorf("begin a session: %w", context.Cause(ctx))
	}

	for _, digest := range digests {
		_, err := runRequest(ctx, s, func(conn *gozk.Conn) (struct{}, error) {
			return struct{}{}, conn.AddAuth("digest", []byte(digest))
		})
		if err != nil {
			return fmt.Errorf("authenticate by digest: %w", err)
		}
	}

	// A server that requires authentication grants the session, and closes
	// it at the first request.
	if _, err := s.statAncestor(ctx, "/"); err != nil {
		return fmt.Errorf("send the first request: %w", err)
	}
	return nil
}

// suspendReadBatching makes the session read responses at once, until the
// returned function done is called. Normally it reads every 50 ms, which is
// enough for watches and saves CPU time.
func (s *session) suspendReadBatching() (done func()) {
	s.responseWaiters.Add()
	return s.responseWaiters.Done
}

// newDialer returns a dialer for the library. The first call returns the
// session's network connection. Later calls fail.
func (s *session) newDialer() gozk.Dialer {
	var once sync.Once
	return func(string, string, time.Duration) (net.Conn, error) {
		netConn, err := net.Conn(nil), errConnectionLost
		once.Do(func() { netConn, err = s.netConn, nil })
		return netConn, err
	}
}

// handleEvent is called by the library for each event, in the order of the
// server. It must return quickly. The library's channels are not used, because
// they drop events when they are full.
func (c *Client) handleEvent(s *session, established chan struct{}, e gozk.Event) {
	if e.Type != gozk.EventSession {
		c.notifyWatches(e)
		return
	}
	switch e.State {
	case gozk.StateHasSession:
		close(established)
	case gozk.StateDisconnected, gozk.StateExpired, gozk.StateAuthFailed:
		s.cancel(fmt.Errorf("%w: %s", errConnectionLost, e.State))
	}
}

// runRequest runs a request in a goroutine, because the library's methods take
// no context. If ctx ends first, call returns, but the request may still take
// effect until the connection is closed.
func runRequest[T any](ctx context.Context, s *session, request func(*gozk.Conn) (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}
	var zero T
	if !s.beginRequest() {
		return zero, fmt.Errorf("%w: %w", errUnreachable, errConnectionLost)
	}

	results := make(chan result, 1)
	go func() {
		defer s.pendingRequests.Done()
		value, err := request(s.conn)
		results <- result{value: value, err: translateErrorCode(err)}
	}()

	select {
	case r := <-results:
		return r.value, r.err
	case <-ctx.Done():
		return zero, context.Cause(ctx)
	}
}

// beginRequest registers a request. It returns false if the session is closing
// or the connection is lost.
func (s *session) beginRequest() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closing || s.ctx.Err() != nil {
		return false
	}
	s.pendingRequests.Add(1)
	return true
}

// close ends the session, and waits for its goroutines. The library sends a
// close request, and waits some seconds for the response.
//
// All other requests must end before that, so close may have to cut the network
// connection. Otherwise the library could hang for ever: while it closes, it
// may send more results to a request than the request's channel can take.
// https://github.com/go-zookeeper/zk/pull/163 fixes a fault of this kind.
func (s *session) close() {
	s.mu.Lock()
	s.closing = true
	s.mu.Unlock()

	closeConn := time.AfterFunc(closeTimeout, func() { _ = s.netConn.Close() })
	s.pendingRequests.Wait()
	closeConn.Stop()

	s.conn.Close()
	s.cancel(errClosed)
	_ = s.netConn.Close()

	// The library closes this channel when its goroutines have ended.
	for range s.events {
	}
}

// singleHostProvider gives the library the address of a single server, and
// prevents it from connecting again.
type singleHostProvider struct {
	server         string
	serverReturned bool
}

// Init implements [gozk.HostProvider].
func (*singleHostProvider) Init([]string) error { return nil }

// Len implements [gozk.HostProvider].
func (*singleHostProvider) Len() int { return 1 }

// Next implements [gozk.HostProvider]. From the second call on, it makes the
// library wait before it connects again. During this wait the session is
// closed.
func (h *singleHostProvider) Next() (server string, wait bool) {
	wait = h.serverReturned
	h.serverReturned = true
	return h.server, wait
}

// Connected implements [gozk.HostProvider].
func (*singleHostProvider) Connected() {}
