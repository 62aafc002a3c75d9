package natsconn

import (
	"context"
	"errors"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/nats/natsnames"
)

// unlimited turns off a limit of a stream.
const unlimited = -1

// BucketConfig returns the configuration of the stream behind a key-value
// bucket on disk. It follows the layout of nats.go, with one subject and one
// value for each key, so that ordinary clients can use the bucket. Callers can
// adjust settings that the key-value API does not expose.
func BucketConfig(name, description string, replicas int) jetstream.StreamConfig {
	return jetstream.StreamConfig{
		Name:              natsnames.KV + name,
		Description:       description,
		Subjects:          []string{"$KV." + name + ".>"},
		Storage:           jetstream.FileStorage,
		Replicas:          max(replicas, 1),
		MaxMsgsPerSubject: 1,
		MaxMsgs:           unlimited,
		MaxBytes:          unlimited,
		MaxMsgSize:        unlimited,
		MaxConsumers:      unlimited,
		Discard:           jetstream.DiscardNew,
		Duplicates:        2 * time.Minute,
		AllowRollup:       true,
		DenyDelete:        true,
	}
}

// pollInterval is the wait between requests to a cluster that is not ready, or
// for a stream that another process is still creating.
const pollInterval = 50 * time.Millisecond

// RequiredSize is the size of a bucket in an account that requires one. The
// leaders of some 200,000 components fit into it, and the seals of two million
// records. `nats stream edit` can change it.
const RequiredSize = 64 << 20

// WithRequiredSize creates a stream without a size limit if possible. Some NATS
// accounts forbid that (max_bytes_required); create is then called a second
// time, with size as the limit.
func WithRequiredSize(size int64, create func(maxBytes int64) error) error {
	err := create(unlimited)
	if code, _ := Code(err); code == codeMaxBytesNeeded {
		err = create(size)
	}
	return err
}

// WithAvailableReplicas calls create with the wanted number of replicas. While
// the cluster has too few servers for it, it tries fewer, down to least. NATS
// places no replica on a server that it has not seen since its own start.
func WithAvailableReplicas(wanted, least int, create func(replicas int) error) error {
	err := create(wanted)
	if code, _ := Code(err); code == codeNoPeers && wanted > least {
		return WithAvailableReplicas(wanted-1, least, create)
	}
	return err
}

// OpenStream returns a stream. If the stream doesn't exist, OpenStream creates
// it. It does not change an existing stream.
func OpenStream(
	ctx context.Context, js jetstream.JetStream, config jetstream.StreamConfig,
) (s jetstream.Stream, created bool, err error) {
	s, err = FindStream(ctx, js, config.Name)
	if !errors.Is(err, jetstream.ErrStreamNotFound) {
		return s, false, err
	}

	err = WithRequiredSize(RequiredSize, func(maxBytes int64) (err error) {
		config.MaxBytes = maxBytes
		s, err = js.CreateStream(ctx, config)
		return err
	})
	if !errors.Is(err, jetstream.ErrStreamNameAlreadyInUse) {
		return s, err == nil, ExplainShortage(err, config.Storage)
	}

	// Another process is creating the stream. Until that is done, a cluster
	// refuses the name, and does not find the stream either.
	for {
		s, err = FindStream(ctx, js, config.Name)
		if !errors.Is(err, jetstream.ErrStreamNotFound) || !sleep.For(ctx, pollInterval) {
			return s, false, err
		}
	}
}
