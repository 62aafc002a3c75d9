// Package sessionkey shares the key that signs the sessions of browsers among the
// instances of a journal.
//
// The first instance that finds no key makes one, and stores it in a bucket of
// the journal's NATS account. Its users can write any record anyway. Each
// instance keeps the key in memory, so people can sign in while NATS is away.
package sessionkey

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/internal/nats/natsnames"
)

const (
	bucketName = natsnames.Sessions
	keyName    = "key"

	// lifetime limits the use of a key from a backup. The sessions end with their
	// key, and browsers sign in again.
	lifetime = 24 * time.Hour

	readInterval  = 5 * time.Second
	retryInterval = time.Second
	getTimeout    = 5 * time.Second
	loadTimeout   = 10 * time.Second
)

// Key is the shared key. It is safe for concurrent use.
type Key struct {
	value   atomic.Pointer[[]byte]
	isKnown chan struct{} // closed once value is set
}

// New returns a key that is not known until [Key.Run] has read it.
func New() *Key { return &Key{isKnown: make(chan struct{})} }

// Get returns the key. After a start it waits for it, for a few seconds.
func (k *Key) Get(ctx context.Context) ([]byte, error) {
	if value := k.value.Load(); value != nil {
		return *value, nil
	}
	select {
	case <-k.isKnown:
		return *k.value.Load(), nil
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(getTimeout):
		return nil, errors.New("the key of the sessions has not been read from the NATS bucket " + bucketName)
	}
}

// Run keeps the key current until ctx ends. A missing bucket is created with this
// number of replicas.
func (k *Key) Run(ctx context.Context, js jetstream.JetStream, replicas int, logger *slog.Logger) {
	for pause, failures := time.Duration(0), 0; sleep.For(ctx, pause); {
		value, err := load(ctx, js, replicas)
		if err != nil {
			if failures++; failures == 1 && ctx.Err() == nil {
				logger.WarnContext(ctx, "key of the sessions not read", "bucket", bucketName, "error", err)
			}
			pause = retryInterval
			continue
		}
		if k.value.Swap(&value) == nil {
			close(k.isKnown)
		}
		pause, failures = readInterval, 0
	}
}

// load repeats a request that the cluster has dropped, since a sign-in may be waiting.
func load(ctx context.Context, js jetstream.JetStream, replicas int) (value []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, loadTimeout)
	defer cancel()
	err = natsconn.Retry(ctx, func(ctx context.Context) error {
		value, err = readOrCreate(ctx, js, replicas)
		return err
	})
	return value, err
}

func readOrCreate(ctx context.Context, js jetstream.JetStream, replicas int) ([]byte, error) {
	// The cluster adds the copies for which it has no member now.
	err := natsconn.WithAvailableReplicas(replicas, replicas/2+1, func(replicas int) error {
		config := natsconn.BucketConfig(bucketName, "key of the browsers' sessions", replicas)
		config.MaxAge = lifetime
		_, _, err := natsconn.OpenStream(ctx, js, config)
		return err
	})
	var bucket jetstream.KeyValue
	if err == nil {
		bucket, err = js.KeyValue(ctx, bucketName)
	}
	if err != nil {
		return nil, fmt.Errorf("open the bucket: %w", err)
	}

	entry, err := bucket.Get(ctx, keyName)
	if errors.Is(err, jetstream.ErrKeyNotFound) {
		// Of several instances one succeeds, and all read its key.
		if _, err = bucket.Create(ctx, keyName, []byte(rand.Text()+rand.Text())); err == nil || natsconn.IsWrongLastSequence(err) {
			entry, err = bucket.Get(ctx, keyName)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("read or make the key: %w", err)
	}
	return entry.Value(), nil
}
