// Package cluster runs the embedded NATS server as a member of a cluster.
//
// NATS replicates the journal, and elects a leader for each stream. This
// package adds the rest that a store of leases needs:
//
//   - Only servers of the same journal may connect (admission.go).
//   - A member opens the journal only when it is the right one (join.go), and
//     a single instance brings its journal along (growth.go).
//   - The members notice the loss of one within seconds (peers.go), and elect
//     new leaders at once (elections.go).
//   - While a link is cut, a member that reaches all others leads (bridge.go).
//   - Every stream gets its copies (streams.go), and those in memory work with
//     any majority (rescue.go).
//   - Full disks stop the records, and not the leases (room.go).
//   - An operator can take a member out (remove.go).
package cluster

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/nats/datadir"
	"github.com/leadership-journal/journald/internal/nats/identity"
	"github.com/leadership-journal/journald/internal/nats/journalfiles"
	"github.com/leadership-journal/journald/internal/nats/natsnames"
	"github.com/leadership-journal/journald/internal/nats/natsserver"
	"github.com/leadership-journal/journald/journal/natslog"
)

// requestTimeout limits one request to the cluster. Callers repeat it.
const requestTimeout = 2 * time.Second

// Options configure a [Member].
type Options struct {
	Server natsserver.Options // with a Cluster and a Logger
	Log    natslog.Options    // those with which the journal will be opened

	// Identity is that of a [Rejoin], if there was one.
	Identity identity.Journal

	// WaitFor is told the reason for each wait of the start. It is optional.
	WaitFor func(reason string)
}

// Member is an embedded server in a cluster. It implements [natslog.Server].
type Member struct {
	*natsserver.Server
	opts      Options
	name      string
	logger    *slog.Logger
	admission *admission

	// These are set by Start.
	dir         *datadir.Dir
	system      *nats.Conn // of the system account
	js          jetstream.JetStream
	peers       *peers
	connections []*nats.Conn
	stop        context.CancelFunc
	tasks       sync.WaitGroup

	copiesError atomic.Pointer[error]
	isFull      atomic.Bool // see room
	contact     atomic.Pointer[contact]
}

// New returns a member, if the options are valid.
func New(opts Options) (*Member, error) {
	m := &Member{opts: opts, name: opts.Server.Name, logger: opts.Server.Logger, stop: func() {}}
	m.copiesError.Store(new(errors.New("they have not been checked yet")))
	m.contact.Store(newContact())
	m.admission = &admission{logger: m.logger, callers: map[string]time.Time{}}
	opts.Server.PrepareDataDir, opts.Server.Admission = m.prepareDataDir, m.admission

	// Servers without data form a cluster only if all of them vote, and they
	// take the number of routes for all. If the routes left out the server
	// itself, two empty members could found a cluster beside the third.
	cluster := *opts.Server.Cluster
	for len(cluster.Routes) > 0 && len(cluster.Routes) < opts.Log.Replicas {
		cluster.Routes = append([]string{cluster.Routes[0]}, cluster.Routes...)
	}
	opts.Server.Cluster = &cluster

	var err error
	m.Server, err = natsserver.New(opts.Server)
	return m, err
}

// prepareDataDir claims the data directory, and returns the server's tags.
func (m *Member) prepareDataDir(ctx context.Context) (tags []string, err error) {
	path := m.opts.Server.Dir
	role := datadir.Role{Mode: datadir.Member, Cluster: m.opts.Server.Cluster.Name, Name: m.name}
	if m.dir, err = datadir.Claim(path, role, m.opts.Log.Importing); err != nil {
		return nil, err
	}
	if err := journalfiles.Repair(ctx, path, m.logger); err != nil {
		return nil, err
	}
	if err := m.dir.KeepCopy(); err != nil {
		// A disk that is full, or has no hard links, must not keep a member away.
		m.logger.WarnContext(ctx, "starting without a safeguard against joining another cluster", "error", err)
	}

	switch id := cmp.Or(m.opts.Identity, m.dir.Identity()); {
	case m.opts.Log.Importing && !journalfiles.Exists(path):
		m.admission.credential = empty // the journal that the directory has known is being replaced
	case id != "":
		m.admission.credential = string(id)
	case journalfiles.Exists(path):
		m.admission.credential = unnamed
	default:
		m.admission.credential = empty
	}
	if m.dir.HasJournal() || m.opts.Log.Importing {
		tags = []string{knowsJournalTag}
	}
	return tags, nil
}

// Start starts the server, and waits until the journal may be opened or ctx
// ends. Call Shutdown even if it returns an error.
func (m *Member) Start(ctx context.Context) (err error) {
	if err := m.Server.Start(ctx); err != nil {
		return err
	}
	if m.system, err = m.connect(m.SystemUser()); err != nil {
		return err
	}
	conn, err := m.connect(m.User())
	if err != nil {
		return err
	}
	if m.js, err = jetstream.New(conn); err != nil {
		return fmt.Errorf("use JetStream: %w", err)
	}
	own := reply{Name: m.name, Boot: rand.Text(), Importing: m.opts.Log.Importing}
	if m.admission.credential != empty {
		own.Journal = m.dir.Identity()
	}
	if m.peers, err = newPeers(m.system, own, m.dir.Members()); err != nil {
		return err
	}

	lifetime, stop := context.WithCancel(context.WithoutCancel(ctx))
	m.stop = stop
	m.every(lifetime, pingInterval, m.peers.ping)
	m.every(lifetime, roomInterval, (&room{Member: m}).step)
	m.every(lifetime, pingInterval, (&elections{Member: m}).step)
	m.every(lifetime, pingInterval, (&bridging{Member: m}).step)
	m.every(lifetime, rescueInterval, (&rescue{Member: m, groups: map[string]bucketGroup{}}).step)

	if err := m.join(ctx); err != nil {
		return err
	}
	m.every(lifetime, pingInterval, (&copyCheck{Member: m, joinedAt: m.peers.lastPing()}).step)
	if !m.opts.Log.Importing {
		m.every(lifetime, time.Second, (&replication{Member: m}).step)
		m.every(lifetime, time.Second, (&placement{Member: m}).step)
	}
	return nil
}

// Opened must be called when the journal is open. Network clients can connect
// from then on. Earlier, their events could take the sequences of records that
// are still being copied. The error may be a [*Rejoin].
//
// The restart after it also makes NATS snapshot its list of streams. Without a snapshot
// a member that loses its disk replays the stream's creation, and as its first leader
// counts the votes of other empty members.
func (m *Member) Opened(id identity.Journal) error {
	if m.opts.Log.Importing {
		return nil
	}
	if err := m.dir.NoteJournal(id); err != nil {
		return err
	}
	if m.admission.credential != string(id) {
		return &Rejoin{id}
	}
	m.AdmitClients()
	return nil
}

func (m *Member) connect(user nats.Option) (*nats.Conn, error) {
	conn, err := nats.Connect(nats.DefaultURL, nats.InProcessServer(m.Server), user,
		nats.Name("journald member "+m.name), nats.Timeout(time.Minute), nats.MaxReconnects(-1))
	if err != nil {
		return nil, fmt.Errorf("connect to the embedded server: %w", err)
	}
	m.connections = append(m.connections, conn)
	return conn, nil
}

// every calls step at an interval, until ctx ends. An error is logged once, until
// a step succeeds.
func (m *Member) every(ctx context.Context, interval time.Duration, step func(context.Context) error) {
	m.tasks.Go(func() {
		for failed := false; ctx.Err() == nil; sleep.For(ctx, interval) {
			err := step(ctx)
			if err != nil && !failed && ctx.Err() == nil {
				m.logger.WarnContext(ctx, "looking after the cluster failed, retrying", "error", err)
			}
			failed = err != nil
		}
	})
}

// Shutdown implements [natslog.Server].
func (m *Member) Shutdown(ctx context.Context) error {
	m.stop()
	m.tasks.Wait()
	if m.peers != nil {
		m.handOver(ctx)
	}
	for _, conn := range m.connections {
		conn.Close()
	}
	return m.Server.Shutdown(ctx)
}

// CopiesError returns nil once this member's copies have caught up after its
// start. It stays nil, since an election makes all members lag at once.
func (m *Member) CopiesError() error { return *m.copiesError.Load() }

// copyCheck sets the result of [Member.CopiesError]. It begins when the member
// has joined, and so knows the others.
type copyCheck struct {
	*Member
	joinedAt int // number of a ping
}

func (c *copyCheck) step(context.Context) error {
	if c.CopiesError() != nil {
		c.copiesError.Store(new(cmp.Or(c.Server.CopiesError(), c.missingCopyError(), c.holeError())))
	}
	return nil
}

// missingCopyError names the journal, or a bucket that was replaced while this member
// was away, until it has a copy. The next member must not stop before that.
func (c *copyCheck) missingCopyError() error {
	if !c.isCopyDue(c.meta().Peers) {
		return nil
	}
	for _, stream := range append(natsnames.MemoryBuckets(), natsnames.Journal) {
		if group, err := c.GroupOf(stream); err != nil || group == "" {
			return cmp.Or(err, fmt.Errorf("this member has no copy of %s yet", stream))
		}
	}
	return nil
}

// isCopyDue reports whether each member gets a copy of each bucket. None can be
// added while a member is away. One that has not answered yet is not away before
// it has had the time to.
func (c *copyCheck) isCopyDue(members []string) bool {
	isTooEarly := c.peers.lastPing()-c.joinedAt <= awayAfter
	return len(members) == c.opts.Log.Replicas && (isTooEarly || c.peers.countHeard(members) == len(members))
}
