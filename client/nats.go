package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/leadership-journal/journald/alive"
	"github.com/leadership-journal/journald/internal/api/rejoin"
	"github.com/leadership-journal/journald/internal/lib/tokenfile"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/natslog"
	"github.com/leadership-journal/journald/replay/seal"
	"github.com/leadership-journal/journald/view"
)

// natsClient is a [Client] that reads and writes the journal directly in NATS.
// It works without a journald, except for elections, which journald decides.
//
// NATS only stores events, and can't tell their effect. So a background
// goroutine reads the group's records into a local replica, view. Append waits
// there for the verdicts on its own records, and Follow watches it for changes.
type natsClient struct {
	*callTracker
	log        *natslog.Log
	heartbeats *alive.Bucket
	group      string
	view       atomic.Pointer[groupView] // replaced after a restore of the journal
}

// openNATS connects to NATS. It returns a [natsClient], or a [gatewayClient] if
// the journal can be reached only through journald's gateway.
func openNATS(ctx context.Context, opts Options, servers serverList) (Client, error) {
	log, err := openLog(ctx, natslog.Options{
		URL:         opts.Server,
		Existing:    true,
		Credentials: opts.Credentials,
		TokenFile:   opts.TokenFile,
		TLS:         servers.tls,
		Instance:    opts.Instance,
		Logger:      opts.Logger,
	})
	if err != nil {
		return nil, fmt.Errorf("open a client of the journal: %w", err)
	}
	if log.HasGateway() {
		return newGatewayClient(ctx, opts, servers.urls[0], log), nil
	}

	heartbeats, err := alive.Open(ctx, log.JetStream(),
		alive.Options{Existing: true, Logger: opts.Logger})
	if err != nil {
		err = fmt.Errorf("open a client of the journal: %w", err)
		return nil, errors.Join(err, closeLog(ctx, log))
	}
	c := &natsClient{
		callTracker: newCallTracker(ctx),
		log:         log,
		heartbeats:  heartbeats,
		group:       opts.Group,
	}
	c.view.Store(newGroupView(opts.Group))

	// The reader counts as a call, so that Close stops it and waits for it.
	callCtx, done, err := c.startCall(c.callTracker.ctx)
	if err != nil {
		return nil, err
	}
	go func() {
		defer done()
		c.readGroup(callCtx)
	}()
	return c, nil
}

// readGroup feeds the view until ctx ends or reading fails. After a restore of
// the journal it fails the calls that use the view, and builds a new one.
func (c *natsClient) readGroup(ctx context.Context) {
	for {
		replica := c.view.Load()
		err := c.log.FollowGroup(ctx, c.group, replica.apply)
		if !errors.Is(err, journal.ErrRestored) {
			replica.fail(cmp.Or(context.Cause(ctx), err))
			return
		}
		c.view.Store(newGroupView(c.group))
		replica.fail(err)
	}
}

// openLog opens the journal. While no server responds, it tries again until ctx
// ends.
func openLog(ctx context.Context, opts natslog.Options) (*natslog.Log, error) {
	for failures := 1; ; failures++ {
		log, err := natslog.Open(ctx, opts)
		if errors.Is(err, nats.ErrAuthorization) {
			// In Kubernetes, fall back to the pod's token. It is held back
			// until now so that a server that needs no credentials never
			// receives it.
			if podToken := tokenfile.Default(); podToken != "" && !hasCredentials(&opts) {
				opts.TokenFile = string(podToken)
				continue
			}
			return nil, fmt.Errorf("%w; the credentials are missing or invalid, "+
				"or have no role: see the server's log", err)
		}
		if err == nil || ctx.Err() != nil || !isUnreachable(err) {
			return log, err
		}

		opts.Logger.Log(ctx, failureLevel(failures), "no NATS server can be reached yet", "error", err)
		backoff(ctx, failures)
	}
}

// hasCredentials reports whether opts has a token, a credentials file, or a URL
// with user information.
func hasCredentials(opts *natslog.Options) bool {
	return opts.TokenFile != "" || opts.Credentials != "" || strings.Contains(opts.URL, "@")
}

// isUnreachable reports whether connecting failed for a reason that may pass.
// This includes io.EOF and a reset, because a server hangs up while it starts, or
// is unable to verify credentials.
func isUnreachable(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	_, isUnknownHost := errors.AsType[*net.DNSError](err)
	isBroken := ok && !isUnknownHost && (op.Op == "dial" || op.Op == "read" || op.Op == "write")
	return isBroken || errors.Is(err, nats.ErrConnectionClosed) || errors.Is(err, nats.ErrNoServers) || errors.Is(err, nats.ErrTimeout) ||
		errors.Is(err, io.EOF) || errors.Is(err, os.ErrDeadlineExceeded)
}

// closeLog closes the log within closeTimeout, even if ctx has already ended.
func closeLog(ctx context.Context, log *natslog.Log) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()
	return log.Close(ctx)
}

// Group implements [Client].
func (c *natsClient) Group() string { return c.group }

// Reconnects implements [Client].
func (c *natsClient) Reconnects() uint64 { return c.log.JetStream().Conn().Stats().Reconnects }

// Close implements [Client].
func (c *natsClient) Close() error {
	return errors.Join(c.closeCalls(), closeLog(c.callTracker.ctx, c.log))
}

// lateJoin is the age from which a join may be a repetition that JetStream does
// not recognize. It leaves a margin to JetStream's two minutes.
const lateJoin = time.Minute

// Append implements [Client].
func (c *natsClient) Append(ctx context.Context, events ...journal.Event) ([]Ack, error) {
	if err := validateEvents(c.group, events); err != nil {
		return nil, fmt.Errorf("append to the journal: %w", err)
	}

	ctx, done, err := c.startCall(ctx)
	if err != nil {
		return nil, fmt.Errorf("append to the journal: %w", err)
	}
	defer done()
	ctx, cancel := context.WithTimeout(ctx, appendTimeout)
	defer cancel()

	if events, err = withRules(events); err != nil {
		return nil, fmt.Errorf("append to the journal: %w", err)
	}

	replica := c.view.Load()
	stored, err := rejoin.Append(ctx, c.log, events, func(join *journal.Event, read func(*view.View)) error {
		if time.Since(join.Time) < lateJoin {
			return nil
		}
		last, err := c.log.LastOn(ctx, join.Subject())
		if err == nil {
			_, err = replica.waitVerdict(ctx, last)
		}
		if err == nil {
			replica.read(read)
		}
		return err
	})
	if err != nil {
		return nil, err
	}

	acks := make([]Ack, len(stored))
	for i, a := range stored {
		acks[i], err = replica.waitVerdict(ctx, a.Sequence)
		if err != nil {
			return nil, fmt.Errorf("append to the journal: %w", err)
		}
		acks[i].Duplicate = a.Duplicate
	}
	return acks, nil
}

// withRules returns copies of events in which each join states the rules that this client
// knows. A signed one can't be changed.
func withRules(events []journal.Event) ([]journal.Event, error) {
	events = slices.Clone(events)
	for i := range events {
		if _, isJoin := events[i].Data.(*journal.Join); isJoin && !seal.IsSigned(&events[i]) {
			if err := events[i].SetAttribute(journal.RulesAttribute, strconv.Itoa(view.Rules)); err != nil {
				return nil, err
			}
		}
	}
	return events, nil
}

// validateEvents validates the events of a group before they are sent.
func validateEvents(group string, events []journal.Event) error {
	for i := range events {
		err := events[i].Validate()
		if err == nil && events[i].Group != group {
			err = fmt.Errorf("%w: its group is %s, and the client's is %s",
				journal.ErrInvalid, events[i].Group, group)
		}
		if err != nil {
			return fmt.Errorf("event %d of %d: %w", i+1, len(events), err)
		}
	}
	return nil
}

// Renew implements [Client].
func (c *natsClient) Renew(
	ctx context.Context, key alive.Key, heartbeat alive.Heartbeat, revision uint64,
) (uint64, error) {
	ctx, done, err := c.startCall(ctx)
	if err != nil {
		return 0, fmt.Errorf("renew the heartbeat of %s in %s: %w", key.Candidate, key.Group, err)
	}
	defer done()
	revision, err = c.heartbeats.Renew(ctx, key, heartbeat, revision)
	c.log.CheckServerAfter(err)
	return revision, err
}

// Follow implements [Client].
func (c *natsClient) Follow(
	ctx context.Context, candidate string, notify func(Standing) error,
) error {
	callCtx, done, err := c.startCall(ctx)
	if err != nil {
		return fmt.Errorf("follow %s in %s: %w", candidate, c.group, err)
	}
	defer done()
	return c.view.Load().follow(callCtx, candidate, notify)
}
