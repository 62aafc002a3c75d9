package kv

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/internal/nats/natsnames"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// Name is the name of the key-value bucket in NATS.
const Name = natsnames.Leaders

const (
	subjectPrefix = "$KV." + Name + "."
	anyKey        = ">" // NATS wildcard that matches all keys
)

// electionRetryInterval is the wait between reads while the NATS cluster elects
// a leader for the bucket's stream.
const electionRetryInterval = 100 * time.Millisecond

// Options configure a [Bucket].
type Options struct {
	Replicas int          // number of replicas if the bucket must be created; 0 means 1
	Logger   *slog.Logger // required
}

// Bucket publishes the leaders of all groups in a NATS key-value bucket, with
// one key for each component.
//
// Each value includes the journal sequence that it reflects. This acts as a
// fence: a stale instance of journald can't replace it by a lower one. Keys
// must therefore never be lost, and are deleted only for forgotten components.
//
// Bucket works on the underlying stream rather than the key-value API, so that
// it can commit many keys in one atomic batch. It is safe for concurrent use.
type Bucket struct {
	js     jetstream.JetStream
	opts   Options
	stream jetstream.Stream
	writer *batchWriter

	mu   sync.Mutex
	keys map[string]entry // newest known content of each key
}

// Open opens the bucket. If it doesn't exist, Open creates it.
//
// It returns an error for a bucket that could lose keys: one in memory, one
// with a maximum age, and one that acknowledges writes before they are stored.
func Open(ctx context.Context, js jetstream.JetStream, opts Options) (*Bucket, error) {
	if opts.Logger == nil {
		return nil, errors.New("kv: a logger is needed")
	}

	var stream jetstream.Stream
	err := natsconn.Retry(ctx, func(ctx context.Context) (err error) {
		stream, err = openStream(ctx, js, streamConfig(opts))
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("open the key-value bucket %s: %w", Name, err)
	}

	b := &Bucket{js: js, opts: opts, stream: stream, keys: map[string]entry{}}
	b.writer = newBatchWriter(js, stream.CachedInfo().Config.AllowAtomicPublish, opts.Logger)
	return b, nil
}

// Close refuses new writes, and waits for the running ones until ctx ends.
func (b *Bucket) Close(ctx context.Context) error { return b.writer.close(ctx) }

// streamConfig returns the configuration of a NATS key-value bucket, with
// atomic batches enabled.
func streamConfig(opts Options) jetstream.StreamConfig {
	config := natsconn.BucketConfig(Name, "who leads, as journald's view has it", opts.Replicas)
	config.AllowDirect = true
	config.AllowAtomicPublish = true
	return config
}

// openStream opens or creates the stream of the bucket. In an existing stream
// it enables atomic batches, if the server allows it.
func openStream(
	ctx context.Context, js jetstream.JetStream, want jetstream.StreamConfig,
) (jetstream.Stream, error) {
	stream, created, err := natsconn.OpenStream(ctx, js, want)
	if err != nil {
		return stream, err
	}
	if created {
		return stream, nil
	}

	existing := stream.CachedInfo().Config
	if err := checkDurable(existing); err != nil {
		return stream, err
	}
	if existing.AllowAtomicPublish {
		return stream, nil
	}

	existing.AllowAtomicPublish = true
	if _, err := js.UpdateStream(ctx, existing); err != nil {
		if ctx.Err() != nil {
			return nil, err
		}
		return stream, nil // without atomic batches, each key is written by its own commit
	}
	return js.Stream(ctx, want.Name)
}

// checkDurable returns an error if a stream with this configuration could lose
// keys.
func checkDurable(config jetstream.StreamConfig) error {
	switch {
	case config.Storage != jetstream.FileStorage:
		return errors.New("it is kept in memory; the fence has to outlive the server")
	case config.MaxAge != 0:
		return fmt.Errorf("it forgets keys after %s; the fence has to stay", config.MaxAge)
	case config.MaxMsgsPerSubject < 1:
		return errors.New("it keeps no last value for each key")
	case config.PersistMode == jetstream.AsyncPersistMode:
		return errors.New("it acknowledges writes before they are stored")
	}
	return nil
}

// PerComponent implements [projector.Target].
func (b *Bucket) PerComponent() bool { return true }

// Watch implements [projector.Target]. It only waits for ctx to end, because
// the journal does not record observations of this bucket.
func (b *Bucket) Watch(ctx context.Context, _ func(projector.Observation) error) error {
	<-ctx.Done()
	return context.Cause(ctx)
}

// Get returns the leader in the key of a component. If there is no valid value,
// ok is false. The value may be slightly old, because any replica of the bucket
// may answer.
func (b *Bucket) Get(ctx context.Context, group, component string) (l Leader, ok bool, err error) {
	e, err := b.read(ctx, journal.Key(group, component))
	if err != nil {
		return Leader{}, false, err
	}
	return e.leader, e.valid, nil
}

// read reads a key. The value may be slightly old, because any replica may
// answer. A write that is based on it then fails with a conflict.
func (b *Bucket) read(ctx context.Context, key string) (entry, error) {
	ctx, done, err := requestContext(ctx, b.js.Conn())
	if err != nil {
		return entry{}, fmt.Errorf("read %s in the bucket %s: %w", key, Name, err)
	}
	defer done()

	m, err := b.stream.GetLastMsgForSubject(ctx, subjectPrefix+key)
	if errors.Is(err, jetstream.ErrMsgNotFound) {
		return entry{}, nil
	}
	if err != nil {
		return entry{}, fmt.Errorf("read %s in the bucket %s: %w", key, Name, withCause(ctx, err))
	}

	// A deleted or purged key leaves a marker, which has a revision but no
	// value.
	e := entry{revision: m.Sequence}
	operation := m.Header.Get("KV-Operation")
	if operation == "" || strings.EqualFold(operation, "PUT") {
		e.leader, e.valid = decode(m.Data)
	}
	return e, nil
}

// Newest returns the sequence in the key that was written last, or 0 if the
// bucket is empty. The journal must have at least this sequence.
//
// While a cluster elects a leader for the bucket, it tries again until ctx ends.
func (b *Bucket) Newest(ctx context.Context) (uint64, error) {
	e, err := b.read(ctx, anyKey)
	for natsconn.IsTemporary(err) && sleep.For(ctx, electionRetryInterval) {
		e, err = b.read(ctx, anyKey)
	}
	if err != nil {
		return 0, err
	}
	if !e.valid {
		return 0, nil
	}
	return e.leader.Sequence, nil
}
