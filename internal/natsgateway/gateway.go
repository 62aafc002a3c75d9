package natsgateway

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/natsapi"
)

// Senders maps the accounts of clients to identities.
type Senders interface {
	// Realm names the set of accounts. Gateways with the same realm share
	// the requests.
	Realm() string

	// Identity returns the identity for the key of an account, or nil.
	Identity(key string) *access.Identity
}

// API is journald's HTTP API. It takes the sender from the context.
type API interface {
	Handler() http.Handler

	// AdmitRequest counts a request. It returns the refusal, or nil.
	AdmitRequest(ctx context.Context) *api.Problem

	// AdmitRead checks the right and the limits for a read. An empty group
	// or component means all. It returns the refusal, or nil.
	AdmitRead(ctx context.Context, group, component string) *api.Problem

	// AdmitWatcher counts a watcher until release is called.
	AdmitWatcher(ctx context.Context) (release func(), refusal *api.Problem)
}

// Options configure a [Gateway]. All are required.
type Options struct {
	// Conn is a connection to the journal's account. The gateway opens
	// another one like it, so that clients can't delay journald's messages.
	Conn    *nats.Conn
	Senders Senders
	API     API
	Access  func() *access.Control
	Logger  *slog.Logger
}

// Gateway answers the messages of NATS clients.
type Gateway struct {
	opts       Options
	conn       *nats.Conn
	bodyPrefix string // of the responses that this instance holds
	cancel     context.CancelFunc
	tasks      sync.WaitGroup

	mu        sync.Mutex
	closed    bool
	backlogs  map[string]*backlog      // by the key of the account
	responses map[string]*response     // by the subject for the next part
	consumers map[string]*consumerSlot // by stream and name
}

// backlog has the unanswered messages of one account.
type backlog struct {
	size      int
	lastEvent chan struct{} // closed when the newest event is answered
}

const (
	maxBacklog      = 64 << 20 // bytes for each account
	messageOverhead = 16 << 10 // bytes for the goroutine of a message
	requestTimeout  = 10 * time.Second
)

// request is a client's message, with the subject that the client has used.
type request struct {
	*nats.Msg
	sender *access.Identity
}

// Start starts a gateway, which runs until Close.
func Start(ctx context.Context, opts Options) (*Gateway, error) {
	conn, err := opts.Conn.Opts.Connect()
	if err != nil {
		return nil, fmt.Errorf("connect the gateway for NATS clients: %w", err)
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	g := &Gateway{
		opts:       opts,
		conn:       conn,
		bodyPrefix: natsapi.BodyPrefix + rand.Text() + ".",
		cancel:     cancel,
		backlogs:   map[string]*backlog{},
		responses:  map[string]*response{},
		consumers:  map[string]*consumerSlot{},
	}
	if err := g.subscribe(ctx); err != nil {
		g.Close()
		return nil, fmt.Errorf("subscribe to the requests of NATS clients: %w", err)
	}
	return g, nil
}

func (g *Gateway) subscribe(ctx context.Context) error {
	dispatch := func(m *nats.Msg) { g.dispatch(ctx, m) }
	for _, subject := range append(sharedServices(), g.bodyPrefix+"*") {
		subject = ServiceSubject(g.opts.Senders.Realm(), "*", subject)
		if _, err := g.conn.QueueSubscribe(subject, "journald", dispatch); err != nil {
			return err
		}
	}
	return errors.Join(g.conn.Flush(), g.conn.LastError())
}

// Close cancels the running requests and waits for them.
func (g *Gateway) Close() {
	g.mu.Lock()
	g.closed = true
	g.mu.Unlock()
	g.cancel()
	g.tasks.Wait()
	g.conn.Close()
}

// dispatch starts a goroutine for a message. It must not block, since all
// clients share the subscriptions.
func (g *Gateway) dispatch(ctx context.Context, m *nats.Msg) {
	_, rest, _ := strings.Cut(strings.TrimPrefix(m.Subject, servicePrefix), ".")
	key, subject, _ := strings.Cut(rest, ".")
	m.Subject = subject
	r := &request{Msg: m, sender: g.opts.Senders.Identity(key)}
	switch {
	case r.sender == nil:
		g.refuse(r, newProblem(http.StatusUnauthorized, "unauthorized", "the NATS account has no identity"))
	case strings.HasPrefix(subject, natsapi.BodyPrefix):
		g.continueResponse(r)
	default:
		if refusal := g.enqueue(access.WithIdentity(ctx, r.sender), key, r); refusal != nil {
			g.refuse(r, refusal)
		}
	}
}

// enqueue adds a request to the backlog of its account. Events wait for their
// predecessors, because JetStream too stores them in the order of arrival.
func (g *Gateway) enqueue(ctx context.Context, key string, r *request) *api.Problem {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return unavailable(errors.New("journald is stopping"))
	}
	b := g.backlogs[key]
	if b == nil {
		b = &backlog{}
		g.backlogs[key] = b
	}
	if b.size >= maxBacklog {
		return newProblem(http.StatusTooManyRequests, "busy", r.sender.Name+" has too many unanswered requests")
	}
	size := r.Size() + messageOverhead
	b.size += size
	var previous chan struct{}
	done := make(chan struct{})
	if strings.HasPrefix(r.Subject, eventPrefix) {
		previous, b.lastEvent = b.lastEvent, done
	}
	g.tasks.Go(func() {
		defer close(done)
		if previous != nil {
			<-previous
		}
		if refusal := g.serve(ctx, r); refusal != nil {
			g.refuse(r, refusal)
		}
		g.mu.Lock()
		defer g.mu.Unlock()
		if b.size -= size; b.size == 0 {
			delete(g.backlogs, key)
		}
	})
	return nil
}

// serve answers a request, or returns the refusal.
func (g *Gateway) serve(ctx context.Context, r *request) *api.Problem {
	switch {
	case r.Subject == natsapi.Subject:
		return g.serveAPI(ctx, r)
	case strings.HasPrefix(r.Subject, eventPrefix):
		return g.serveEvent(ctx, r)
	}
	return g.serveJetStream(ctx, r)
}
