package alive

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/internal/nats/natsnames"
)

const (
	// NATS implements a key-value bucket as a stream with one subject per key.
	// A key's revision is the stream sequence of its last message.
	streamName    = natsnames.KV + Name
	subjectPrefix = "$KV." + Name + "."

	maxKeyAge      = time.Hour // minimum time that the bucket keeps a key without renewals
	requestTimeout = 2 * time.Second

	// relayTimeout is for the renewals that journald writes for its clients. Each
	// client has a timeout of its own, which is longer while journald is slow.
	relayTimeout = 4 * time.Second

	// renewalIDWindow is how long the bucket remembers the id of a renewal. It
	// outlasts NATS's longest election.
	renewalIDWindow = 20 * time.Second
)

// Options configure [Open]. Logger is required.
type Options struct {
	// Replicas is the number of replicas of the bucket. It should be the same
	// as for the journal. The default is 1.
	Replicas int

	// Existing is for clients that only renew heartbeats. They use the
	// bucket that journald has created, and never create or change it.
	Existing bool

	Logger *slog.Logger
}

// Bucket stores the newest heartbeat of each candidate in NATS. Candidates
// write theirs with [Bucket.Renew]. journald watches all of them with
// [Bucket.Follow], and ends expired leases with [Bucket.Expire].
//
// The bucket is kept in memory, since a slow disk would end all leases. So it
// disappears if its servers restart. Any operation that finds it missing creates
// it again, unless [Options.Existing] is set.
//
// A Bucket is safe for concurrent use, and does not need to be closed.
type Bucket struct {
	js       jetstream.JetStream
	opts     Options
	requests *requestBatcher
	attempts *natsconn.Attempts

	// request sends a request, with requests.request. Tests replace it.
	request func(context.Context, *nats.Msg) (*nats.Msg, error)

	// ensureLock is a mutex for the method ensureStream. It is a channel,
	// so that waiting can be canceled.
	ensureLock chan struct{}

	// restart tells Follow to start again, because the keys that it has
	// reported are gone.
	restart chan struct{}
}

// Open opens the bucket, and creates it if it does not exist. With
// [Options.Existing] it does nothing yet; the first use looks for the bucket.
func Open(ctx context.Context, js jetstream.JetStream, opts Options) (*Bucket, error) {
	if opts.Logger == nil {
		return nil, errors.New("alive: a logger is needed")
	}

	requests := newRequestBatcher(js.Conn())
	b := &Bucket{
		js:         js,
		opts:       opts,
		requests:   requests,
		attempts:   natsconn.NewAttempts(js.Conn(), streamName),
		request:    requests.request,
		ensureLock: make(chan struct{}, 1),
		restart:    make(chan struct{}, 1),
	}
	if opts.Existing {
		return b, nil
	}

	err := natsconn.Retry(ctx, func(ctx context.Context) error {
		_, err := b.ensureStream(ctx)
		return err
	})
	if err != nil {
		return nil, err
	}
	return b, nil
}

// config returns the configuration of the bucket's stream. Leases depend on two
// differences from an ordinary NATS key-value bucket:
//
//   - Only the stream's leader answers reads, because a replica may be behind.
//   - The first revision is taken from the clock. A bucket that is created
//     again thus doesn't reuse revisions that a writer may still expect.
func (b *Bucket) config() jetstream.StreamConfig {
	config := natsconn.BucketConfig(Name, "heartbeats of candidates", b.opts.Replicas)
	config.Storage = jetstream.MemoryStorage
	config.MaxAge = maxKeyAge
	config.Duplicates = renewalIDWindow
	config.FirstSeq = uint64(time.Now().UnixMicro()) //nolint:gosec // after 1970
	return config
}

// ensureStream returns the NATS stream of the bucket. It creates the stream if
// it doesn't exist, and corrects its configuration. Only one goroutine can do
// this at a time.
func (b *Bucket) ensureStream(ctx context.Context) (jetstream.Stream, error) {
	select {
	case b.ensureLock <- struct{}{}:
		defer func() { <-b.ensureLock }()
	case <-ctx.Done():
		return nil, fmt.Errorf("create the key-value bucket %s: %w", Name, context.Cause(ctx))
	}

	if b.opts.Existing {
		stream, err := b.js.Stream(ctx, streamName)
		if err != nil {
			return nil, fmt.Errorf("find the key-value bucket %s, which journald creates: %w",
				Name, err)
		}
		return stream, nil
	}

	var stream jetstream.Stream
	var created bool
	config := b.config()
	err := natsconn.WithAvailableReplicas(config.Replicas, config.Replicas/2+1, func(replicas int) (err error) {
		config.Replicas = replicas
		stream, created, err = natsconn.OpenStream(ctx, b.js, config)
		return err
	})
	if created {
		b.restartWatch()
		b.opts.Logger.InfoContext(ctx, "heartbeat bucket created",
			"replicas", stream.CachedInfo().Config.Replicas)
	}
	if err == nil {
		stream, err = b.correctConfig(ctx, stream)
	}
	if err != nil {
		return nil, fmt.Errorf("create the key-value bucket %s: %w", Name, err)
	}
	return stream, nil
}

// correctConfig changes those settings of an existing bucket that would make
// leases unsafe: not exactly one value for each key, a short maximum age, and
// reads from replicas. It adds replicas if there are servers for them.
func (b *Bucket) correctConfig(ctx context.Context, stream jetstream.Stream) (jetstream.Stream, error) {
	have := stream.CachedInfo().Config
	want := have
	want.MaxMsgsPerSubject = 1
	want.AllowDirect = false
	if have.MaxAge != 0 {
		want.MaxAge = max(have.MaxAge, maxKeyAge)
	}

	isSafe := want.MaxMsgsPerSubject == have.MaxMsgsPerSubject &&
		want.AllowDirect == have.AllowDirect &&
		want.MaxAge == have.MaxAge

	err := natsconn.WithAvailableReplicas(max(have.Replicas, b.opts.Replicas), have.Replicas, func(replicas int) error {
		if isSafe && replicas == have.Replicas {
			return nil
		}
		want.Replicas = replicas
		updated, err := b.js.UpdateStream(ctx, want)
		if err == nil {
			stream = updated
		}
		return err
	})
	return stream, err
}

// restartWatch makes [Bucket.Follow] start again from the beginning, because
// the bucket was lost with all its keys.
func (b *Bucket) restartWatch() {
	select {
	case b.restart <- struct{}{}:
	default:
	}
}
