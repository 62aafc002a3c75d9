// Package natsserver runs a NATS server with JetStream inside this process. It
// meets the requirements of the journal: every write is synced before it is
// acknowledged, and only one process at a time can use the data directory.
//
// It is the only package that links nats-server. Services that use the SDK must
// not import it, not even indirectly.
package natsserver

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"net/url"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/leadership-journal/journald/internal/lib/redact"
)

// Options configure a server.
type Options struct {
	Name string // name of the server, the same at every start, and unique in a cluster
	Dir  string // data directory; Start locks it

	// Listen is the address for network clients (host:port), or empty. Port
	// 0 means any free port.
	Listen string

	// MaxStore is the maximum size of all streams together, in bytes. 0 means the
	// size that was last configured, or else the space that the disk has for Dir.
	MaxStore int64

	Cluster        *Cluster // if nil, the server runs on its own
	DeniedSubjects []string // subjects that network clients may not publish to
	Logger         *slog.Logger

	// Admission judges the other servers of the cluster. If it is nil, all may join.
	Admission Admission

	// TLS encrypts the connections of network clients, if it is set.
	TLS *tls.Config
	// Clients authenticates network clients. If it is nil, anybody may connect,
	// and is restricted only by DeniedSubjects.
	Clients *ClientRegistry

	// PrepareDataDir is called before the server reads the data directory, which
	// is locked by then. If it returns an error, the server does not start. The
	// other servers of a cluster see the tags in every answer of this one. It
	// is optional.
	PrepareDataDir func(ctx context.Context) (tags []string, err error)
}

// Cluster connects the embedded servers of several processes to one NATS
// cluster.
type Cluster struct {
	Name   string
	Listen string      // address for the other servers (host:port)
	Routes []string    // URLs of the other servers (nats://host:port)
	TLS    *tls.Config // for both ends of a route; if nil, routes are not encrypted
}

// maxMemory is the maximum size of all buckets in memory. They contain the
// projector's lease and the candidates' heartbeats, with some 200 bytes each.
const maxMemory = 1 << 30

const (
	// handshakeTimeout limits the TLS handshake, and the wait for
	// credentials. After a restart all clients connect at once.
	handshakeTimeout = 10 * time.Second

	// maxControlLine limits the length of a NATS protocol line, such as
	// CONNECT. It leaves room for an OIDC token with many groups.
	maxControlLine = 32 << 10
)

// Server is a NATS server inside this process.
//
// It has two kinds of clients. This process connects with the credentials from
// [Server.User], which are generated at each start and permit everything.
// Network clients are restricted by [Options.Clients] or
// [Options.DeniedSubjects].
//
// Call Start before any other method, and Shutdown at the end.
type Server struct {
	opts               Options
	users              users
	auth               *authenticator // nil for a single server without Options.Clients
	unlockDataDir      func() error   // unlocks the data directory; nil until it is locked
	server             *server.Server
	maxStoreBytes      int64
	hasLowerStore      bool
	diskFullAt         atomic.Pointer[time.Time] // time of the last write that failed for lack of space
	outOfDescriptorsAt atomic.Pointer[time.Time] // time of the last lack of a file descriptor
}

// New returns a server, if the options are valid. Start starts it.
func New(opts Options) (*Server, error) {
	if opts.Logger == nil {
		opts.Logger = slog.New(slog.DiscardHandler)
	}
	if err := opts.validate(); err != nil {
		return nil, err
	}
	return &Server{opts: opts}, nil
}

func (o *Options) validate() error {
	var errs []error
	if o.Dir == "" {
		errs = append(errs, errors.New("the embedded server needs a data directory"))
	}
	if o.MaxStore < 0 {
		errs = append(errs, fmt.Errorf("MaxStore of %d bytes", o.MaxStore))
	}
	if _, _, err := splitHostPort(o.Listen); o.Listen != "" && err != nil {
		errs = append(errs, fmt.Errorf("nats.listen: %w", err))
	}
	if c := o.Cluster; c != nil {
		if _, _, err := splitHostPort(c.Listen); err != nil {
			errs = append(errs, fmt.Errorf("nats.cluster.listen: %w", err))
		}
		if c.Name == "" {
			errs = append(errs, errors.New("nats.cluster.name is missing"))
		}
		if _, err := c.parseRouteURLs(); err != nil {
			errs = append(errs, fmt.Errorf("nats.cluster.routes: %w", err))
		}
	}
	return errors.Join(errs...)
}

func (c *Cluster) parseRouteURLs() ([]*url.URL, error) {
	routes := make([]*url.URL, 0, len(c.Routes))
	for _, r := range c.Routes {
		u, err := url.Parse(r)
		if err != nil {
			return nil, redact.Error(err)
		}
		routes = append(routes, u)
	}
	return routes, nil
}

// splitHostPort splits an address. It converts port 0 to nats-server's value
// for "any free port".
func splitHostPort(address string) (string, int, error) {
	host, text, err := net.SplitHostPort(address)
	if err != nil {
		return "", 0, err
	}
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return "", 0, fmt.Errorf("port %q is not a number below 65536", text)
	}
	if port == 0 {
		return host, server.RANDOM_PORT, nil
	}
	return host, int(port), nil
}

// Start locks the data directory and starts the server. It returns when the
// server accepts connections. Call Shutdown even if Start returns an error.
func (s *Server) Start(ctx context.Context) error {
	if err := os.MkdirAll(s.opts.Dir, 0o750); err != nil {
		return fmt.Errorf("make the data directory: %w", err)
	}
	unlock, err := lockDir(s.opts.Dir)
	if err != nil {
		return err
	}
	s.unlockDataDir = sync.OnceValue(unlock) // Shutdown may be called again
	var tags []string
	if s.opts.PrepareDataDir != nil {
		if tags, err = s.opts.PrepareDataDir(ctx); err != nil {
			return err
		}
	}

	if s.maxStoreBytes, s.hasLowerStore, err = resolveStorageLimit(s.opts.Dir, s.opts.MaxStore); err != nil {
		return err
	}
	if s.users, err = newUsers(); err != nil {
		return err
	}
	if s.opts.Clients != nil || s.opts.Cluster != nil {
		s.auth = newAuthenticator(ctx, &s.opts)
	}

	srv, err := server.NewServer(s.serverOptions(tags))
	if err != nil {
		return fmt.Errorf("configure the embedded server: %w", err)
	}
	fatal := make(chan string, 1)
	logger := &serverLogger{
		logger:           s.opts.Logger,
		fatalMessages:    fatal,
		onWarningOrError: s.detectResourceShortage,
		hangsUp:          func() bool { return s.auth != nil && !s.auth.admitsClients.Load() },
		clients:          s.opts.Clients,
		admission:        s.opts.Admission,
	}
	srv.SetLogger(logger, false, false) // neither debug nor trace messages
	s.server = srv
	if s.auth != nil {
		s.auth.server = srv
	}
	if s.opts.Clients != nil {
		if err := exportSubjectsToClientAccounts(srv); err != nil {
			return fmt.Errorf("configure the embedded server: %w", err)
		}
	}

	srv.Start()
	return s.awaitReady(ctx, srv, fatal)
}

// awaitReady waits until the server accepts connections and JetStream is up.
// nats-server reports a failed start only as a fatal log message.
func (s *Server) awaitReady(ctx context.Context, srv *server.Server, fatal <-chan string) error {
	for {
		select {
		case text := <-fatal:
			return fmt.Errorf("start the embedded server: %s", s.withRemedy(text))
		case <-ctx.Done():
			return fmt.Errorf("start the embedded server: %w", context.Cause(ctx))
		default:
		}
		if srv.ReadyForConnections(100*time.Millisecond) && srv.JetStreamEnabled() {
			return nil
		}
	}
}

// serverOptions translates the options for nats-server. New has validated the
// addresses, so parsing them can't fail here.
//
// The number of connections is not limited, and by nats-server's default each can buffer 64 MiB.
func (s *Server) serverOptions(tags []string) *server.Options {
	opts := &server.Options{
		ServerName:         s.opts.Name,
		Tags:               tags,
		NoSigs:             true,
		NoLog:              true,
		JetStream:          true,
		StoreDir:           s.opts.Dir,
		JetStreamMaxStore:  s.enforcedStorageLimit(),
		JetStreamMaxMemory: maxMemory,
		SyncAlways:         true,
		SyncInterval:       2 * time.Minute,
		// By default a stream has 1,000 consumers, which watchers would take from journald and from each other.
		JetStreamLimits: server.JSLimitOpts{DefaultMaxConsumers: -1},
		Nkeys: []*server.NkeyUser{
			{Nkey: s.users.inProcessPublicKey},
			{
				Nkey:        s.users.networkPublicKey,
				Permissions: &server.Permissions{Publish: &server.SubjectPermission{Deny: s.opts.DeniedSubjects}},
			},
		},
	}

	switch {
	case s.opts.Listen != "":
		opts.NoAuthUser = s.users.networkPublicKey
		opts.Host, opts.Port, _ = splitHostPort(s.opts.Listen) // validated
	case s.opts.Cluster != nil: // nats-server opens the cluster port only if it has a client port
		opts.Host, opts.Port = "127.0.0.1", server.RANDOM_PORT
	default:
		opts.DontListen = true
	}

	opts.TLSConfig = s.opts.TLS
	opts.TLSTimeout = handshakeTimeout.Seconds()
	if s.auth != nil {
		// The authenticator checks every connection, so drop the fixed NATS
		// users for this process and for anonymous clients.
		opts.Nkeys = nil
		opts.NoAuthUser = ""
		opts.CustomClientAuthentication = s.auth
		opts.AuthTimeout = handshakeTimeout.Seconds()
		opts.MaxControlLine = maxControlLine
	}

	if c := s.opts.Cluster; c != nil {
		s.shareStorageLimit(opts)
		opts.Cluster.Name = c.Name
		opts.Cluster.TLSConfig = c.TLS
		opts.Cluster.TLSTimeout = handshakeTimeout.Seconds()
		opts.Cluster.Host, opts.Cluster.Port, _ = splitHostPort(c.Listen) // validated
		opts.Routes, _ = c.parseRouteURLs()                               // validated

		// Each of four routes dials a lost peer once a second. Each logs its
		// first failure, and then one a minute.
		opts.ReconnectErrorReports = 60

		// Close the routes to a frozen or cut-off peer after about 4 s instead
		// of 90. Until then NATS places new consumers there, and after the
		// fault TCP would wait out its backoff.
		opts.Cluster.PingInterval = time.Second
		opts.Cluster.MaxPingsOut = 3
	}
	if s.opts.Admission != nil {
		guardRoutes(opts, s.opts.Admission)
	}
	return opts
}

// Shutdown stops the server and unlocks the data directory. It waits until ctx
// ends. After that the server may still be running for a while, and the
// directory stays locked until it has stopped.
func (s *Server) Shutdown(ctx context.Context) error {
	if s.auth != nil {
		s.auth.stop()
	}
	if s.unlockDataDir == nil {
		return nil
	}
	if s.server == nil {
		return s.unlockDataDir()
	}

	stopped := make(chan error, 1)
	go func() {
		s.server.Shutdown()
		s.server.WaitForShutdown()
		stopped <- s.unlockDataDir()
	}()
	select {
	case err := <-stopped:
		return err
	case <-ctx.Done():
		return fmt.Errorf("wait for the embedded server to shut down: %w", ctx.Err())
	}
}

// MaxStore returns the maximum size of all streams together, in bytes.
func (s *Server) MaxStore() int64 { return s.maxStoreBytes }

// InProcessConn implements [nats.InProcessConnProvider].
func (s *Server) InProcessConn() (net.Conn, error) { return s.server.InProcessConn() }

// User returns the credentials that this process uses. They have all
// permissions.
func (s *Server) User() nats.Option {
	if s.auth != nil {
		return nats.Token(s.auth.inProcessToken)
	}
	return nats.Nkey(s.users.inProcessPublicKey, s.users.signNonce)
}

// SystemUser returns the credentials of the system account, or nil if the server
// is in no cluster.
func (s *Server) SystemUser() nats.Option {
	if s.opts.Cluster == nil {
		return nil
	}
	return nats.Token(s.auth.systemToken)
}

// AdmitClients lets network clients connect to a server in a cluster. Until
// then they are hung up on, and try another server.
func (s *Server) AdmitClients() { s.auth.admitsClients.Store(true) }

// DropClients closes the connections of the network clients of a server in a
// cluster, so that they move to another one.
func (s *Server) DropClients() error {
	list, err := s.server.Connz(&server.ConnzOptions{Limit: math.MaxInt32})
	if err != nil {
		return fmt.Errorf("list the NATS clients: %w", err)
	}
	for _, c := range list.Conns {
		if _, isOwn := s.auth.ownConnectionIDs.Load(c.Cid); !isOwn {
			s.auth.disconnect(c.Cid)
		}
	}
	return nil
}

// ClientURL returns the URL for network clients, or "" if Options.Listen is
// empty.
func (s *Server) ClientURL() string {
	if s.opts.Listen == "" {
		return ""
	}
	return s.server.ClientURL()
}

// LoopbackURL returns a URL by which programs on this host can reach the
// server, or "" if the server has no port without TLS.
func (s *Server) LoopbackURL() (string, error) {
	if s.server.Addr() == nil || s.opts.TLS != nil {
		return "", nil
	}

	u, err := url.Parse(s.server.ClientURL())
	if err != nil {
		return "", fmt.Errorf("parse the server's own URL: %w", err)
	}
	if ip := net.ParseIP(u.Hostname()); ip != nil && ip.IsUnspecified() {
		u.Host = net.JoinHostPort("127.0.0.1", u.Port())
	}
	return u.String(), nil
}
