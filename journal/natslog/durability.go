package natslog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/nats/natsconn"
)

// Durability tells whether an acknowledged event is known to be on disk.
//
// By default a NATS server acknowledges a write before it syncs it, so a power
// failure can lose acknowledged events. The journal needs sync_interval set to
// always on every server that stores its stream. Open fails if a server is
// known to lack that setting. If it can't find out, it continues, and Verified
// is false unless [Options.AssumeSync] is set. See also [Options.RequireSync].
type Durability struct {
	Verified bool
	Detail   string // the reason for this result
}

// syncCheck has what is known about the servers' sync settings.
type syncCheck struct {
	system *nats.Conn // nil if they can't be asked

	mu      sync.Mutex
	answers map[string]bool // the last one of each server
	result  Durability
	fault   error // a server is known not to sync
}

// syncCheckInterval is the time between two questions. A server can change its
// setting with a restart, and the stream can move to another.
const syncCheckInterval = 30 * time.Second

// Durability returns the result of the last check. An embedded server always
// syncs. External servers reveal their setting only to the system account, so
// they are checked only if [Options.SystemCredentials] is set.
func (l *Log) Durability() Durability {
	l.syncCheck.mu.Lock()
	defer l.syncCheck.mu.Unlock()
	return l.syncCheck.result
}

func (c *syncCheck) lastFault() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.fault
}

// openSyncCheck asks the servers of the stream for their sync setting, now and
// until Close. It fails if one of them acknowledges events before they are on disk.
func (l *Log) openSyncCheck(ctx context.Context) error {
	c := &l.syncCheck
	switch {
	case l.opts.SystemCredentials != "":
	case l.opts.AssumeSync:
		c.result = Durability{Verified: true, Detail: "nats.assumeSync vouches that the servers sync every write"}
		return nil
	default:
		l.logger.Warn("durability is not verified", "missing", "nats.systemCredentials")
		c.result.Detail = "not verified: the server tells its sync setting only to the system account (nats.systemCredentials); " +
			"if you know that all servers have sync_interval: always, set nats.assumeSync"
		return nil
	}

	opts := []nats.Option{natsconn.Credentials(l.opts.SystemCredentials)}
	if l.opts.TLS != nil {
		opts = append(opts, secure(l.opts.TLS))
	}
	peers, err := l.streamPeers(ctx)
	if err != nil {
		return err
	}
	system, err := l.connect(ctx, l.opts.URL, opts...)
	if err != nil {
		return fmt.Errorf("ask how the servers sync: %w", err)
	}
	c.system = system.Conn

	if len(peers) > 1 {
		if err := l.useSystemAccount(ctx, c.system); err != nil {
			l.logger.Warn("reads can't be confirmed by a majority", "error", err)
		}
	}

	c.answers = map[string]bool{}
	if err := c.ask(ctx, peers); err != nil {
		return err
	}
	var repeating sync.WaitGroup
	ctx, stop := context.WithCancel(l.lifetime)
	repeating.Go(func() { l.repeatSyncCheck(ctx) })
	l.onClose(func(context.Context) error { stop(); repeating.Wait(); return nil })
	return c.lastFault()
}

// errUnknownSync refuses a new journal. An existing one starts, since a refusal would be an outage.
var errUnknownSync = errors.New("no journal is created on NATS servers that may acknowledge a write before it is on disk, " +
	"as they do by default: give all of them jetstream.sync_interval: always, and then set nats.assumeSync: true, " +
	"or nats.systemCredentials, with which journald checks them")

// cannotKnowSync reports whether a new journal would be refused whatever the servers do.
func (o *Options) cannotKnowSync() bool {
	return o.RequireSync && o.Server == nil && o.SystemCredentials == "" && !o.AssumeSync
}

// checkNewJournalSyncs comes after the stream's creation, because only then are its servers known.
func (l *Log) checkNewJournalSyncs() error {
	d := l.Durability()
	switch {
	case !l.opts.RequireSync || d.Verified || !isUnused(l.stream.CachedInfo()):
		return nil
	case l.opts.SystemCredentials == "":
		return errUnknownSync
	}
	return fmt.Errorf("%w; %s", errUnknownSync, d.Detail)
}

func (l *Log) repeatSyncCheck(ctx context.Context) {
	for sleep.For(ctx, syncCheckInterval) {
		peers, err := l.streamPeers(ctx)
		if err == nil {
			err = l.syncCheck.ask(ctx, peers)
		}
		if err != nil {
			l.logger.DebugContext(ctx, "durability not checked again", "error", err)
		}
	}
}

// ask brings the result up to date. A silent server keeps its last answer.
func (c *syncCheck) ask(ctx context.Context, peers []string) error {
	answers, err := askFsyncSettings(ctx, c.system, peers)
	if err != nil {
		return fmt.Errorf("ask how the servers sync: %w", err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.Copy(c.answers, answers)
	if c.result, c.fault = checkFsyncSettings(peers, c.answers); c.fault != nil {
		c.result.Detail = c.fault.Error()
	}
	return nil
}

// streamPeers returns the names of the servers that store the stream.
func (l *Log) streamPeers(ctx context.Context) (names []string, err error) {
	err = l.retry(ctx, "ask which servers store the stream", func(ctx context.Context) error {
		info, err := l.stream.Info(ctx)
		switch {
		case err != nil:
			return err
		case info.Cluster == nil:
			names = []string{l.nc.ConnectedServerName()}
			return nil
		case info.Cluster.Leader == "":
			return errLeaderless
		}

		names = []string{info.Cluster.Leader}
		for _, replica := range info.Cluster.Replicas {
			names = append(names, replica.Name)
		}
		return nil
	})
	return names, err
}

// fsyncSettingReply is the relevant part of a server's answer to JSZ, the
// monitoring request for JetStream.
type fsyncSettingReply struct {
	Server struct {
		Name string `json:"name"`
	} `json:"server"`
	Data struct {
		Config struct {
			SyncAlways bool `json:"sync_always"`
		} `json:"config"`
	} `json:"data"`
}

// serverReplyTimeout is the time to wait for another server's answer. After it,
// the remaining servers are considered silent.
const serverReplyTimeout = 2 * time.Second

// askFsyncSettings asks all servers whether they sync every write, and returns
// the answers by server name. It stops when all peers have answered, or after
// serverReplyTimeout without an answer. The request is a broadcast, so the
// result may include other servers too.
func askFsyncSettings(ctx context.Context, nc *nats.Conn, peers []string) (map[string]bool, error) {
	inbox := nc.NewRespInbox()
	sub, err := nc.SubscribeSync(inbox)
	if err != nil {
		return nil, err
	}
	if err := nc.PublishRequest("$SYS.REQ.SERVER.PING.JSZ", inbox, nil); err != nil {
		return nil, errors.Join(err, sub.Unsubscribe())
	}

	syncsAlways := map[string]bool{}
	isUnanswered := func(name string) bool {
		_, answered := syncsAlways[name]
		return !answered
	}
	for slices.ContainsFunc(peers, isUnanswered) {
		answerCtx, cancel := context.WithTimeout(ctx, serverReplyTimeout)
		m, err := sub.NextMsgWithContext(answerCtx)
		cancel()
		if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
			break
		}

		var answer fsyncSettingReply
		if err == nil {
			err = json.Unmarshal(m.Data, &answer)
		}
		if err != nil {
			return nil, errors.Join(err, sub.Unsubscribe())
		}
		syncsAlways[answer.Server.Name] = answer.Data.Config.SyncAlways
	}
	return syncsAlways, sub.Unsubscribe()
}

// checkFsyncSettings returns an error if a peer does not sync every write.
// Otherwise durability is verified if all peers have answered.
func checkFsyncSettings(peers []string, syncsAlways map[string]bool) (Durability, error) {
	var silent []string
	for _, name := range peers {
		switch syncs, answered := syncsAlways[name]; {
		case !answered:
			silent = append(silent, name)
		case !syncs:
			return Durability{}, fmt.Errorf("server %s acknowledges what is not on disk yet: set jetstream.sync_interval to always",
				name)
		}
	}

	if len(silent) > 0 {
		return Durability{
			Detail: "not verified: no answer to the system account from " + strings.Join(silent, ", "),
		}, nil
	}
	return Durability{
		Verified: true,
		Detail:   fmt.Sprintf("the stream's servers sync every write: %s", strings.Join(peers, ", ")),
	}, nil
}
