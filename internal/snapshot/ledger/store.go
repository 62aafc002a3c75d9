package ledger

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/internal/nats/natsnames"
)

// Bucket is the name of the key-value bucket in NATS.
const Bucket = natsnames.Seals

const (
	streamName     = natsnames.KV + Bucket
	subjectPrefix  = "$KV." + Bucket + "."
	requestTimeout = 10 * time.Second
)

// ErrNone reports a tile or checkpoint that is not in the store.
var ErrNone = errors.New("nothing is sealed there")

// Store keeps the hashes that show whether the journal was changed. They are in
// a NATS key-value bucket with these keys:
//
//	tile.LEVEL.INDEX  256 hashes of the journal's Merkle tree, written once
//	checkpoint        the newest signed root of that tree
//	base              its edge after a restore, written once
//	keys              the public keys of the instances
//
// The tiles take about 32 bytes for each record.
//
// Every write is a compare-and-swap, so a Store is safe for concurrent use,
// even by several processes. It needs no Close.
type Store struct {
	js       jetstream.JetStream
	replicas int
	archived Archived // may be nil

	mu     sync.Mutex // guards stream
	stream jetstream.Stream
}

// New returns a store. It sends no request. The bucket is created when the
// first records are sealed, and created again if it is lost. It has as many
// replicas as the journal.
func New(js jetstream.JetStream, replicas int) *Store {
	return &Store{js: js, replicas: max(replicas, 1)}
}

// config returns the configuration of the bucket. It is that of a NATS
// key-value bucket, with two differences: nobody can delete a value, and only
// the leader answers reads, because a replica may lack new values.
func (s *Store) config() jetstream.StreamConfig {
	config := natsconn.BucketConfig(Bucket,
		"what shows that the journal is unchanged: "+
			"tiles of its Merkle tree, the newest signed checkpoint", s.replicas)
	config.AllowRollup = false
	config.DenyPurge = true
	return config
}

// openOrCreate creates the bucket if it doesn't exist. If the journal has more
// replicas than the bucket, it adds replicas to the bucket.
func (s *Store) openOrCreate(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	var stream jetstream.Stream
	err := natsconn.Retry(ctx, func(ctx context.Context) (err error) {
		stream, _, err = natsconn.OpenStream(ctx, s.js, s.config())
		return err
	})
	if err == nil && stream.CachedInfo().Config.Replicas < s.replicas {
		config := stream.CachedInfo().Config
		config.Replicas = s.replicas
		_, err = s.js.UpdateStream(ctx, config)
	}
	if err != nil {
		return fmt.Errorf("create the bucket %s: %w", Bucket, err)
	}
	return nil
}

// get returns a key's value and revision. The error wraps [ErrNone] if the key
// doesn't exist.
func (s *Store) get(ctx context.Context, key string) (value []byte, revision uint64, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	var m *jetstream.RawStreamMsg
	err = natsconn.Retry(ctx, func(ctx context.Context) error {
		stream, err := s.findStream(ctx)
		if err == nil {
			m, err = stream.GetLastMsgForSubject(ctx, subjectPrefix+key)
		}
		return err
	})

	switch {
	case errors.Is(err, jetstream.ErrStreamNotFound):
		return nil, 0, fmt.Errorf("%w: there is no bucket %s", ErrNone, Bucket)
	case errors.Is(err, jetstream.ErrMsgNotFound):
		return nil, 0, fmt.Errorf("%w: the bucket %s has no %s", ErrNone, Bucket, key)
	case err != nil:
		return nil, 0, fmt.Errorf("read %s in the bucket %s: %w", key, Bucket, err)
	}
	return m.Data, m.Sequence, nil
}

// findStream returns a cached handle of the stream behind the bucket. The
// handle refers to the stream by name, so it stays valid if the bucket is
// recreated.
func (s *Store) findStream(ctx context.Context) (jetstream.Stream, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.stream != nil {
		return s.stream, nil
	}
	stream, err := s.js.Stream(ctx, streamName)
	if err == nil {
		s.stream = stream
	}
	return stream, err
}

// errWrongRevision reports that somebody else has written the key in the
// meantime.
var errWrongRevision = errors.New("it was written meanwhile")

// mustNotExist is the revision with which put only creates a key.
const mustNotExist = 0

// put writes a key if its revision is the given one, and otherwise returns
// errWrongRevision. When put succeeds, the value is on disk.
func (s *Store) put(ctx context.Context, key string, value []byte, revision uint64, opts ...jetstream.PublishOpt) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	m := &nats.Msg{Subject: natsconn.InDomain(s.js, subjectPrefix+key), Data: value}
	_, err := s.js.PublishMsg(ctx, m, append(opts, jetstream.WithExpectLastSequencePerSubject(revision))...)
	if e, ok := errors.AsType[*jetstream.APIError](err); ok {
		switch e.ErrorCode {
		case jetstream.JSErrCodeStreamWrongLastSequence, jetstream.JSErrCodeStreamWrongLastSequenceConstant:
			return fmt.Errorf("write %s in the bucket %s: %w", key, Bucket, errWrongRevision)
		}
	}
	if err != nil {
		return fmt.Errorf("write %s in the bucket %s: %w", key, Bucket, err)
	}
	return nil
}
