// Package status finds out how journald itself is doing: which instances run,
// which one is active, where the copies are, and whether leases can be renewed.
//
// These questions are asked most urgently when NATS gives no answers. So a
// [Sampler] asks in the background, and a [Report] is made from memory. A fact
// that the last round could not find out is reported as not known.
package status

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/disk"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/nats/identity"
	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/journal/alive"
	"github.com/leadership-journal/journald/journal/natslog"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/view"
)

const (
	sampleInterval = 2 * time.Second
	requestTimeout = 2 * time.Second

	// DefaultGrace outlasts an election of NATS, up to 9 s, and a failover of
	// the active instance that follows it, up to 10 s.
	DefaultGrace = 20 * time.Second

	// deniedPause is the time for which a subject is left alone after NATS has
	// denied it. Each denial is a line in the logs of both programs.
	deniedPause = time.Hour

	// probeKey is a key of the heartbeats' bucket. The key of a candidate
	// has two tokens, so every version of journald skips this one.
	probeKey = "$KV." + alive.Name + ".probe"

	leaseKey = "projector"
)

// Options configure a [Sampler].
type Options struct {
	JetStream jetstream.JetStream
	Instance  string
	Version   string
	Replicas  int      // nats.replicas
	Observers []string // names of the configured observers

	// DataDir is the directory of the embedded server, or empty.
	DataDir string

	// Disk returns the usage of that directory's file system. It may be nil.
	Disk func() (disk.Usage, error)

	// ArchiveDisk is the same for an archive in a directory. It may be nil.
	ArchiveDisk func(context.Context) (disk.Usage, error)

	// Credentials tell why the files of a configuration key can't be read.
	Credentials map[string]func() error

	// Receivers returns the state of the receivers of notifications. It may be nil.
	Receivers func(context.Context) []api.Receiver

	Identity identity.Journal

	// Inspect returns the faults of the journal's stream. It may be nil.
	Inspect func(*jetstream.StreamInfo) error

	// Concerns returns further checks. It may be nil.
	Concerns func() []api.Concern

	// Findings returns the whole list, of which a [Report] has only a part. Those about
	// this instance are passed on to the others. It may be nil.
	Findings func(context.Context) []api.Concern

	// Archive returns the state of the archive. It may be nil.
	Archive func(context.Context) *api.Archive

	// Progress returns the state of this instance's projector.
	Progress func() Progress

	// Members returns the members of the embedded cluster, and whether each is
	// heard. It is nil without such a cluster.
	Members func() map[string]bool

	// Grace is the time for which there may be no active instance, no renewal
	// or no leader of a stream before that is a concern.
	Grace time.Duration
}

// Progress is the state of an instance's projector.
type Progress struct {
	Active   bool   `json:"active"`
	Applied  uint64 `json:"applied"`
	Takeover uint64 `json:"epoch"` // sequence of the newest takeover in its view
	Acting   string `json:"-"`     // instance of that takeover

	Store     int64          `json:"store,omitzero"` // nats.maxStore of an embedded server
	ClockStep view.ClockStep `json:"-"`              // the last one, or zero

	Stalls projector.Stalls `json:"-"`

	// AppendFault is set while the projector can't store its records; see [AppendFault].
	AppendFault string `json:"appendFault,omitzero"`

	// Retention is set if the instance can read a journal that is cut.
	Retention bool `json:"retention,omitzero"`
}

// Sampler gathers the facts for a [Report]. It is safe for concurrent use.
type Sampler struct {
	opts      Options
	positions *observer.Positions
	lease     jetstream.KeyValue // nil until readHolder has opened it

	isDataGone atomic.Bool

	mu        sync.Mutex
	denied    map[string]time.Time // by subject
	peers     map[string]peer      // the other instances that have announced themselves
	streams   map[string]*streamSample
	observers map[string]observerSample
	receivers []api.Receiver
	archive   *api.Archive
	archived  outcome // fails while the stream begins after the end of the archive
	notifying outcome // fails while the state of a receiver is not known
	clock     wallClock
	rebuilder string
	rebuild   outcome // fails while there is a rebuilder
	renewal   outcome
	activity  outcome // fails while no instance is known to be active
	holder    string  // of the active instance's lease; empty if it is free
	leaseRead bool    // holder is known

	disk        diskWatch
	archiveDisk diskWatch
	ownFindings []api.Concern            // those about this instance, for its announcements
	relayed     map[string][]api.Concern // those about others, by instance

	listensSince time.Time            // to the roll call
	stoppedOld   map[string]time.Time // see noteStop
	finishers    []string             // see RequestFinish
}

// outcome is the result of the last attempt of a repeated test. The zero value
// means that there was none.
type outcome struct {
	ok           bool
	failingSince time.Time
}

func (o *outcome) set(ok bool) {
	switch o.ok = ok; {
	case ok:
		o.failingSince = time.Time{}
	case o.failingSince.IsZero():
		o.failingSince = time.Now()
	}
}

func (o *outcome) hasFailedFor(d time.Duration) bool {
	return !o.failingSince.IsZero() && time.Since(o.failingSince) >= d
}

// New returns a sampler. [Sampler.Run] starts it.
func New(opts Options) *Sampler {
	s := &Sampler{
		opts:      opts,
		positions: observer.NewPositions(opts.JetStream, opts.Replicas),
		denied:    map[string]time.Time{},
		peers:     map[string]peer{},
		streams:   map[string]*streamSample{},
		observers: map[string]observerSample{},

		disk:        newDiskWatch(),
		archiveDisk: newDiskWatch(),
		relayed:     map[string][]api.Concern{},
		stoppedOld:  map[string]time.Time{},
	}
	for _, name := range streamNames() {
		s.streams[name] = &streamSample{}
	}
	return s
}

// Run samples until ctx ends. Each question has a goroutine of its own, so that
// one without an answer delays no other.
func (s *Sampler) Run(ctx context.Context) {
	defer s.noteDenials()()
	defer s.joinRollCall()()

	var tasks sync.WaitGroup
	defer tasks.Wait()
	repeat := func(interval time.Duration, sample func(context.Context)) {
		tasks.Go(func() {
			for ok := true; ok; ok = sleep.For(ctx, interval) {
				ctx, cancel := context.WithTimeout(ctx, requestTimeout)
				sample(ctx)
				cancel()
			}
		})
	}

	// The first announcement replaces the findings from before a restart, so it must have them again.
	s.sampleDisk(ctx)
	s.sampleFindings(ctx)

	repeat(announceInterval, func(context.Context) { s.announce(false) })
	repeat(sampleInterval, s.sampleDisk)
	repeat(sampleInterval, s.sampleFindings)
	repeat(sampleInterval, s.sampleRenewal)
	repeat(announceInterval, s.sampleActivity)
	for _, name := range streamNames() {
		repeat(sampleInterval, func(ctx context.Context) { s.sampleStream(ctx, name) })
	}
	if s.opts.DataDir != "" {
		tasks.Go(func() { s.watchDataDir(ctx) })
	}
	if s.opts.Archive != nil {
		repeat(announceInterval, s.sampleArchive)
	}
	if s.opts.ArchiveDisk != nil {
		repeat(announceInterval, s.sampleArchiveDisk)
	}
	if s.opts.Receivers != nil {
		repeat(announceInterval, s.sampleReceivers)
	}
	for _, name := range s.opts.Observers {
		repeat(announceInterval/2, func(ctx context.Context) { s.sampleObserver(ctx, name) })
	}
}

// noteDenials records the subjects that the NATS user may not use. NATS reports
// them only to the connection's error handler, and the request times out. A
// denied question counts as not known, so there is no warning about those members or leases.
func (s *Sampler) noteDenials() (stop func()) {
	conn := s.opts.JetStream.Conn()
	next := conn.ErrorHandler()
	conn.SetErrorHandler(func(c *nats.Conn, sub *nats.Subscription, err error) {
		if errors.Is(err, nats.ErrPermissionViolation) {
			s.noteDenial(err)
		}
		if next != nil {
			next(c, sub, err)
		}
	})
	return func() { conn.SetErrorHandler(next) }
}

func (s *Sampler) noteDenial(err error) {
	subjects := []string{rollCallSubject, s.probeSubject()}
	for _, name := range streamNames() {
		subjects = append(subjects, s.infoSubject(name))
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	for _, subject := range subjects {
		if strings.Contains(err.Error(), strconv.Quote(subject)) {
			s.denied[subject] = time.Now()
		}
	}
}

func (s *Sampler) isDenied(subject string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	at, ok := s.denied[subject]
	return ok && time.Since(at) < deniedPause
}

func (s *Sampler) probeSubject() string { return natsconn.InDomain(s.opts.JetStream, probeKey) }

// sampleRenewal writes to the bucket of the heartbeats as a renewal does. Asking
// for the bucket's state would prove nothing: a leader that is cut off goes on
// answering for 10 to 20 s.
func (s *Sampler) sampleRenewal(ctx context.Context) {
	var err error
	if !s.isDenied(s.probeSubject()) {
		err = nats.ErrDisconnected
		// Without a connection, probes would pile up in the client's buffer.
		if s.opts.JetStream.Conn().IsConnected() {
			_, err = s.opts.JetStream.Publish(ctx, s.probeSubject(), []byte("{}"))
		}
	}
	isDenied := s.isDenied(s.probeSubject())

	s.mu.Lock()
	defer s.mu.Unlock()
	s.renewal.set(err == nil)
	if isDenied {
		s.renewal = outcome{}
	}
}

// sampleActivity notes whether an instance is active. It reads the lease only if
// none says so of itself, as when the roll call is denied.
func (s *Sampler) sampleActivity(ctx context.Context) {
	var holder string
	var leaseRead bool
	if active := activeMember(s.members()); active == nil || active.Version == "" {
		var err error
		holder, err = s.readHolder(ctx)
		leaseRead = err == nil
	}

	s.mu.Lock()
	s.holder, s.leaseRead = holder, leaseRead
	s.mu.Unlock()
	isActive := activeMember(s.members()) != nil

	s.mu.Lock()
	defer s.mu.Unlock()
	s.activity.set(isActive)
	s.clock.read()
}

func (s *Sampler) readHolder(ctx context.Context) (instance string, err error) {
	if !s.opts.JetStream.Conn().IsConnected() {
		return "", nats.ErrDisconnected
	}
	if s.lease == nil {
		if s.lease, err = s.opts.JetStream.KeyValue(ctx, natslog.LeaseBucket); err != nil {
			return "", err
		}
	}

	entry, err := s.lease.Get(ctx, leaseKey)
	if errors.Is(err, jetstream.ErrKeyNotFound) {
		return "", nil
	}
	if err != nil {
		s.lease = nil // the bucket may be made anew, with other settings
		return "", err
	}
	instance, _, _ = strings.Cut(string(entry.Value()), " ")
	return instance, nil
}

// observerSample is the last word of an observer, which runs on the active instance.
type observerSample struct {
	at       time.Time // of its position
	takeover uint64    // likewise
	fault    string
	skipped  string

	unknownWorkloads []observer.Key
}

func (s *Sampler) sampleObserver(ctx context.Context, name string) {
	position, err := s.positions.Load(ctx, name)
	fault, faultErr := s.positions.LoadFault(ctx, name)
	skipped, skippedErr := s.positions.LoadSkipped(ctx, name)
	if err == nil && faultErr == nil && skippedErr == nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.observers[name] = observerSample{position.At, position.Takeover, fault, skipped, position.UnknownWorkloads}
	}
}
