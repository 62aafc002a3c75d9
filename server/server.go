package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/history/records"
	"github.com/leadership-journal/journald/internal/service/status"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/replay/seal"
	"github.com/leadership-journal/journald/view"
)

// Log is the journal. It can also read single records.
type Log interface {
	journal.Log

	// Read returns up to limit records from a sequence on, read from the
	// leader of the stream.
	Read(ctx context.Context, from uint64, limit int) ([]journal.Record, error)
}

// Reader selects records by subject.
type Reader interface {
	// Each passes the records that are stored now to yield, in order, until
	// yield returns false.
	Each(ctx context.Context, q records.Query, yield func(*journal.Record) bool) error
}

// Cluster is the embedded NATS cluster of which this instance is a member.
type Cluster interface {
	// Members returns each voting member by its instance name, including this
	// one, and whether this instance hears it now. It does not block.
	Members() map[string]bool

	// CopiesError returns nil once every local copy has caught up since the
	// start, and from then on. Until then it names the reason.
	CopiesError() error

	// RemoveMember takes a member out of the cluster. Its error wraps
	// [api.ErrNoSuchMember] or [api.ErrRemovalRefused] if it declines to.
	RemoveMember(ctx context.Context, name string) error
}

// Options configure a [Server].
type Options struct {
	Log       Log
	Reader    Reader
	Projector *projector.Projector
	Alive     HeartbeatStore
	Archive   Archive   // if nil, past states are replayed from record 1
	Seals     Seals     // if nil, there are no checkpoints or proofs
	Key       *seal.Key // signs exports; if nil, they are unsigned
	Metrics   *Metrics
	Gatherer  prometheus.Gatherer // metrics for /metrics
	Logger    *slog.Logger

	// SparingLog is Log with a Follow that needs less memory and more time. It
	// serves the senders whose reads are limited. Optional.
	SparingLog Log

	// Size returns the size of the journal. The server calls it every
	// second.
	Size func(context.Context) (JournalSize, error)

	// ConfirmedEnd returns a sequence at or after each append that was
	// acknowledged before the call. If it is nil, or its error wraps
	// [errors.ErrUnsupported], there are no strongly consistent reads.
	ConfirmedEnd func(context.Context) (uint64, error)

	// Reload reloads the configuration. It is nil if there is no file.
	Reload func(context.Context) error

	// Durability reports whether acknowledged events are known to be on
	// disk, and how that was verified.
	Durability func() (verified bool, detail string)

	// Access returns the identities and their rights. The server calls it for
	// each request. If it is nil or returns nil, everybody may do everything.
	Access func() *access.Control

	// HasApprovals reports whether the configuration requires approvals in a
	// group, which may be new. Optional.
	HasApprovals func(group string) bool

	// Hosts are the names that requests on a loopback address may have,
	// beside localhost and addresses.
	Hosts []string

	// AppendObstacle returns a known reason why no event can be stored now, or
	// nil. Optional.
	AppendObstacle func() error

	// Cluster is nil for a single instance, and on other NATS servers.
	Cluster Cluster

	// Status knows the members and the copies. The server runs it. If it is
	// nil, they are not known.
	Status *status.Sampler
}

func (o *Options) validate() error {
	switch {
	case o.Log == nil, o.Reader == nil, o.Projector == nil, o.Alive == nil, o.Size == nil, o.Durability == nil:
		return errors.New("server: Log, Reader, Projector, Alive, Size and Durability are required")
	case o.Metrics == nil, o.Gatherer == nil, o.Logger == nil:
		return errors.New("server: Metrics, Gatherer and Logger are required")
	}
	return nil
}

// Server serves the HTTP API. Create it with [New].
//
// Writes and reads take different paths. A write appends events to the journal.
// The projector follows the journal and applies each record to the view, the
// state in memory from which most reads are answered:
//
//	POST --> journal --> projector --> view --> GET
//	                         |
//	                         +--> indexes and subscriptions --> streams
//
// The server never changes the current view itself. So any instance can accept
// writes, and its reads may lag slightly behind them.
type Server struct {
	opts      Options
	log       *slog.Logger
	now       func() time.Time
	startedAt time.Time
	handler   http.Handler
	webPage   *webPage
	paced     *pacedJournal // for reads on behalf of a client

	sizeSampler          *journalSizeSampler
	viewAge              *viewAgeTracker
	groupLimiter         *groupLimiter
	historicViews        *historicViews
	timelines            *timelineIndexes
	subscriptions        *candidateSubscriptions
	leaderTopics         *leaderTopics
	recordFeed           *recordFeed
	targetTallies        *targetTallies
	componentNames       *componentNameCache
	limiter              access.Limiter
	unjoined             unjoinedNames
	refusalLogLimiter    refusalLimiter
	refusalRecordLimiter refusalLimiter
	appendOutage         atomic.Pointer[appendOutage] // see currentAppendOutage

	// The timeouts and intervals are fields so that tests can shorten them.
	writeTimeout          time.Duration
	streamWriteTimeout    time.Duration
	appendTimeout         time.Duration
	catchUpTimeout        time.Duration
	accessRecheckInterval time.Duration
	warmUpDelay           time.Duration

	streamsCtx context.Context // ends when the server stops
	endStreams context.CancelFunc

	recordStreams    *quota
	candidateStreams *quota
	leaderStreams    *quota
	catchUps         *quota // streams of records while they read the journal
	diffs            *quota
	exports          *quota
	recordPages      *quota
	recordReads      *quota
	uploads          *quota
}

// Limits of concurrent streams. The pods of a service account are one identity,
// so its share is the whole number.
const (
	maxRecordStreams    = 1000
	maxCandidateStreams = 20000
	maxLeaderStreams    = 20000
)

// Limits of concurrent requests that read the journal. Each holds some MiB.
const (
	maxReaders         = 16
	readersPerIdentity = 2
)

// New returns a server. [Server.Serve] runs it.
func New(ctx context.Context, opts Options) (*Server, error) {
	if err := opts.validate(); err != nil {
		return nil, err
	}
	if opts.Access == nil {
		opts.Access = func() *access.Control { return nil }
	}
	page, err := newPage()
	if err != nil {
		return nil, fmt.Errorf("server: %w", err)
	}

	s := &Server{
		opts:           opts,
		log:            opts.Logger,
		now:            time.Now,
		startedAt:      time.Now(),
		webPage:        page,
		viewAge:        &viewAgeTracker{lastCaughtUpAt: time.Now()},
		groupLimiter:   newGroupLimiter(opts.Projector),
		subscriptions:  newCandidateSubscriptions(),
		leaderTopics:   newLeaderTopics(),
		componentNames: &componentNameCache{groups: map[string][]string{}},

		writeTimeout:          writeTimeout,
		streamWriteTimeout:    streamWriteTimeout,
		appendTimeout:         appendTimeout,
		catchUpTimeout:        catchUpTimeout,
		accessRecheckInterval: accessRecheckInterval,
		warmUpDelay:           warmUpDelay,

		recordStreams:    newStreamQuota("streams", maxRecordStreams, maxRecordStreams),
		candidateStreams: newStreamQuota("streams", maxCandidateStreams, maxCandidateStreams),
		leaderStreams:    newStreamQuota("streams", maxLeaderStreams, maxLeaderStreams),
		catchUps:         newQuota("streams of older records", maxReaders, readersPerIdentity),
		diffs:            newQuota("comparisons", maxConcurrentDiffs, maxConcurrentDiffs/2),
		exports:          newStreamQuota("exports", maxConcurrentExports, maxConcurrentExports/2),
		recordPages:      newQuota("pages of records", maxReaders, readersPerIdentity),
		recordReads:      newQuota("reads of single records", maxReaders, readersPerIdentity),
		uploads:          newQuota("bytes of uploads", maxUploadBytes, maxBodyBytes),
	}
	s.paced = &pacedJournal{Log: opts.Log, reader: opts.Reader, server: s}
	s.historicViews = newHistoricViews(&opts)
	s.historicViews.log = s.paced
	s.sizeSampler = newSizeSampler(opts.Size, s.viewAge)
	s.streamsCtx, s.endStreams = context.WithCancel(ctx)
	s.handler = s.withMiddleware(s.mux())

	// Have the projector report each record that it applies.
	opts.Projector.Tap(s.subscriptions.recordApplied)
	opts.Projector.Tap(s.leaderTopics.recordApplied)
	opts.Projector.Read(func(v *view.View) {
		s.targetTallies = newTargetTallies(v)
		s.recordFeed = newRecordFeed(v)
	})
	opts.Projector.Tap(s.targetTallies.recordApplied)
	opts.Projector.Tap(s.recordFeed.recordApplied)
	s.timelines = newTimelineIndexes(opts.Projector, s.historicViews)
	opts.Metrics.setStateSources(opts.Projector, s.sizeSampler, s.targetTallies, opts.Status)
	return s, nil
}

// Handler returns the HTTP handler. Without [Server.Serve] the size of the
// journal stays unknown.
func (s *Server) Handler() http.Handler { return s.handler }

const (
	headerTimeout = 5 * time.Second
	readTimeout   = 30 * time.Second
	// writeTimeout limits ordinary answers. Handlers that wait or stream
	// set a deadline of their own.
	writeTimeout    = 30 * time.Second
	idleTimeout     = 2 * time.Minute
	shutdownTimeout = 10 * time.Second

	maxHeaderBytes = 64 << 10
)

// Serve answers requests on a listener until ctx ends. Requests in progress
// then have 10 s to finish. Serve closes the listener.
func (s *Server) Serve(ctx context.Context, listener net.Listener) error {
	httpServer := &http.Server{
		Handler:           s.handler,
		ReadHeaderTimeout: headerTimeout,
		ReadTimeout:       readTimeout,
		WriteTimeout:      s.writeTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    maxHeaderBytes,
		ErrorLog:          slog.NewLogLogger(s.log.Handler(), slog.LevelDebug),
		// Requests in progress must outlive ctx in order to finish.
		BaseContext: func(net.Listener) context.Context { return context.WithoutCancel(ctx) },
	}
	// Streams never finish on their own, so Shutdown has to end them.
	httpServer.RegisterOnShutdown(s.endStreams)

	var background sync.WaitGroup
	defer background.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	background.Go(func() { s.sizeSampler.run(ctx) })
	background.Go(func() { s.timelines.warmUp(ctx, s.warmUpDelay) })
	if s.opts.Status != nil {
		background.Go(func() { s.opts.Status.Run(ctx) })
	}

	failed := make(chan error, 1)
	background.Go(func() { failed <- httpServer.Serve(listener) })
	select {
	case err := <-failed:
		return fmt.Errorf("serve HTTP: %w", err)
	case <-ctx.Done():
	}

	shutdownCtx, stop := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
	defer stop()
	if err := httpServer.Shutdown(shutdownCtx); err != nil {
		return errors.Join(fmt.Errorf("shut down the HTTP server: %w", err), httpServer.Close())
	}
	return nil
}

// withMiddleware wraps h in, from the outside in: metrics, panic recovery, the
// check of the Host header, and the check for cross-origin requests.
func (s *Server) withMiddleware(h http.Handler) http.Handler {
	origin := http.NewCrossOriginProtection()
	origin.SetDenyHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.refuse(w, r,
			newProblem(http.StatusForbidden, "cross-origin",
				"a browser sent this request for another site"))
	}))
	return s.opts.Metrics.requests.measure(s.recoverPanic(s.checkHost(origin.Handler(h))))
}

// recoverPanic answers 500 if a handler panics, and logs the panic.
func (s *Server) recoverPanic(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer func() {
			recovered := recover()
			if recovered == nil {
				return
			}
			if err, ok := recovered.(error); ok && errors.Is(err, http.ErrAbortHandler) {
				panic(http.ErrAbortHandler) // closes the connection
			}
			s.log.ErrorContext(r.Context(), "handler panicked", "method", r.Method, "path",
				r.URL.Path, "panic", recovered)
			newProblem(http.StatusInternalServerError, "bug",
				"this is a bug in journald; see its log").write(w)
		}()
		h.ServeHTTP(w, r)
	})
}

// mergeContexts returns a copy of ctx that also ends when other does.
func mergeContexts(ctx, other context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(other, cancel)
	return ctx, func() { stop(); cancel() }
}
