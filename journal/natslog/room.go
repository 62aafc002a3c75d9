package natslog

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/internal/nats/storesize"
)

const (
	// minStreams counts the journal and the buckets that every journald uses: for
	// leaders, seals, positions, snapshots, heartbeats and the lease.
	minStreams = 7

	// minBucketBytes is the room that must be left for a bucket without a fixed size.
	minBucketBytes = 1 << 20

	// trialStream is the beginning of the names of the streams of a roomCheck.
	trialStream = Name + "_TRIAL_"

	// shortageTimeout is the time after which a lack of room is believed.
	shortageTimeout = 5 * time.Second
)

// roomCheck keeps a new journal off external servers that lack room for its
// buckets. A journal that fits only alone would keep that room reserved.
//
// Servers tell their own limits only to the system account. So empty streams
// stand in for the buckets while the journal is created.
type roomCheck struct {
	*Log
	trials []string // streams that may exist
}

// check fails if room is known to be lacking. Call release in any case.
func (r *roomCheck) check(ctx context.Context) error {
	if r.opts.Server != nil {
		return nil
	}
	askCtx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	account, err := r.js.AccountInfo(askCtx)
	if err != nil {
		r.logger.WarnContext(ctx, "the limits of the NATS account are not known", "error", err)
		return nil
	}

	// A tier's limits are for one copy, and those of a plain account for all.
	tier, copies := account.Tier, int64(r.opts.Replicas)
	if len(account.Tiers) > 0 {
		var ok bool
		if tier, ok = account.Tiers[fmt.Sprint("R", copies)]; !ok {
			return fmt.Errorf("the NATS account has only the tiers %v: set nats.replicas to one of them", slices.Sorted(maps.Keys(account.Tiers)))
		}
		copies = 1
	}
	bucket := int64(minBucketBytes)
	if tier.Limits.MaxBytesRequired {
		bucket = natsconn.RequiredSize
	}
	disk, memory := storesize.MinStore(r.opts.MaxBytes)+3*bucket, bucket+leaseBucketBytes
	if err := checkQuota(&tier, disk*copies, memory*copies); err != nil || len(account.Tiers) > 0 {
		return err
	}

	if err := r.remove(ctx, trialStream+"NONE"); err != nil { // the user may not clear up
		r.logger.WarnContext(ctx, "the room on the NATS servers is not known", "error", err)
		return nil
	}
	return errors.Join(r.reserve(ctx, jetstream.MemoryStorage, memory), r.reserve(ctx, jetstream.FileStorage, disk-r.opts.MaxBytes))
}

// checkQuota names each limit of an account that is too low.
func checkQuota(t *jetstream.Tier, disk, memory int64) error {
	var remedies []string
	if need := int64(t.ReservedStore) + disk; t.Limits.MaxStore >= 0 && need > t.Limits.MaxStore {
		remedies = append(remedies, fmt.Sprintf("raise max_file of the account from %d to %d, or lower nats.maxBytes", t.Limits.MaxStore, need))
	}
	if need := int64(t.ReservedMemory) + memory; t.Limits.MaxMemory >= 0 && need > t.Limits.MaxMemory {
		remedies = append(remedies, fmt.Sprintf("raise max_mem of the account from %d to %d", t.Limits.MaxMemory, need))
	}
	if need := t.Streams + minStreams; t.Limits.MaxStreams > 0 && need > t.Limits.MaxStreams {
		remedies = append(remedies, fmt.Sprintf("raise max_streams of the account from %d to %d", t.Limits.MaxStreams, need))
	}
	if len(remedies) == 0 {
		return nil
	}
	return fmt.Errorf("%w: %s", natsconn.ErrShortage, strings.Join(remedies, "; "))
}

func (r *roomCheck) reserve(ctx context.Context, storage jetstream.StorageType, bytes int64) error {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	name := trialStream + strings.ToUpper(storage.String())
	r.trials = append(r.trials, name)
	_, err := r.js.CreateStream(ctx, jetstream.StreamConfig{Name: name, Storage: storage, MaxBytes: bytes})
	if natsconn.IsFull(err) {
		return fmt.Errorf("reserve %d bytes for buckets: %w", bytes, natsconn.ExplainShortage(err, storage))
	}
	return nil // any other refusal may concern only this stream, and the real ones will show theirs
}

// release must follow the creation of the journal. With an account's last stream NATS
// removes its directory in the background, which makes a creation at that time fail.
func (r *roomCheck) release(ctx context.Context) {
	for _, name := range r.trials {
		if err := r.remove(context.WithoutCancel(ctx), name); err != nil {
			r.logger.WarnContext(ctx, "an empty stream may be left; remove it with `nats stream rm`", "stream", name, "error", err)
		}
	}
}

func (r *roomCheck) remove(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	if err := r.js.DeleteStream(ctx, name); !errors.Is(err, jetstream.ErrStreamNotFound) {
		return err
	}
	return nil
}
