package natslog

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/internal/nats/natsnames"
)

// LeaseBucket is the key-value bucket of the lease. It is in memory, with as
// many replicas as the journal. If all servers restart, the lease is free.
const LeaseBucket = natsnames.Lease

const (
	leaseKey         = "projector"
	minLeaseTTL      = 500 * time.Millisecond
	leaseBucketBytes = 1 << 20 // bytes of the bucket, if the account requires a limit

	maxRenewInterval = 500 * time.Millisecond

	// abandonedAfter is the time without a renewal after which a standby asks
	// whether the holder is still connected.
	abandonedAfter = 4 * maxRenewInterval
)

// ErrLeaseLost is the cause of the context that Acquire returns, if it ends
// because the lease was lost.
var ErrLeaseLost = errors.New("lease lost")

// Lease elects the one journald instance that acts on the journal (the
// projector), while the others stand by.
//
// The lease is a single key in a bucket with a TTL. An instance acquires it by
// creating the key, and keeps it by rewriting the key with compare-and-swap. If
// the holder dies, the key expires. Its value is unique to each acquisition, so
// an instance can recognize its own write after a lost answer.
//
// The TTL can be long enough for an overloaded holder, because a dead one is
// replaced sooner. The value names a subject that the holder subscribes to. If
// the renewals have stopped, and NATS knows of no subscriber, a standby takes
// the key. One sign is not enough: a slow holder misses renewals, and one behind
// a single cut link seems to have no subscription.
//
// A Lease ensures progress, not mutual exclusion: an instance that was
// suspended or cut off may believe for a moment that it still holds the lease.
// Everything that must not happen twice is protected by fencing tokens.
//
// Only IsCertain is safe for concurrent use.
type Lease struct {
	js       jetstream.JetStream
	attempts *natsconn.Attempts
	holder   string
	ttl      time.Duration
	replicas int

	bucket  jetstream.KeyValue // nil until tryAcquire has opened it
	current *heldLease         // nil unless the lease is acquired

	renewedAt atomic.Pointer[time.Time] // when the last successful write was sent; nil without the lease

	// The revision of another instance's key, and when it was first seen.
	seenRevision uint64
	seenAt       time.Time
}

// renewInterval is the time between renewals.
func (l *Lease) renewInterval() time.Duration { return min(l.ttl/4, maxRenewInterval) }

// requestTimeout is the timeout of one attempt to acquire or renew.
func (l *Lease) requestTimeout() time.Duration { return min(l.ttl/4, attemptTimeout) }

// retryInterval is the wait after a failed attempt to acquire or renew.
func (l *Lease) retryInterval() time.Duration { return l.renewInterval() / 5 }

// heldLease is a lease that this instance holds, from Acquire to Release. Until
// the renewing goroutine has ended, only that one may use the field revision.
type heldLease struct {
	token    string // value of the key: the instance and the subject of presence
	presence *nats.Subscription
	revision uint64 // of the key
	ctx      context.Context
	cancel   context.CancelCauseFunc
	renewing sync.WaitGroup
}

// NewLease returns the lease for this instance. It expires ttl after the last
// renewal. 10 s is usual; Acquire refuses less than 500 ms.
func (l *Log) NewLease(ttl time.Duration) *Lease {
	attempts := natsconn.NewAttempts(l.nc.Conn, natsnames.KV+LeaseBucket)
	return &Lease{js: l.js, attempts: attempts, holder: l.opts.Instance, ttl: ttl, replicas: l.replicas}
}

// Acquire blocks until this instance holds the lease or ctx ends. The returned
// context ends with ctx, or with the cause [ErrLeaseLost] when the lease
// expires by this process's clock. A successor can be faster than that, so check
// [Lease.IsCertain] before a write. Call Release before the next Acquire.
func (l *Lease) Acquire(ctx context.Context) (context.Context, error) {
	if l.current != nil {
		return nil, errors.New("acquire the lease: it was not released")
	}
	if l.ttl < minLeaseTTL {
		return nil, fmt.Errorf("acquire the lease: a ttl of %s is too short to be renewed in; at least %s",
			l.ttl, minLeaseTTL)
	}

	presence, err := l.js.Conn().Subscribe(l.js.Conn().NewInbox(), func(m *nats.Msg) { _ = m.Respond(nil) })
	if err != nil {
		return nil, fmt.Errorf("acquire the lease: %w", err)
	}
	held, err := l.acquire(ctx, presence)
	if err != nil {
		return nil, errors.Join(err, presence.Unsubscribe())
	}
	return held, nil
}

func (l *Lease) acquire(ctx context.Context, presence *nats.Subscription) (context.Context, error) {
	token := l.holder + " " + presence.Subject
	for {
		// Count the TTL from before the request, so that the lease expires here
		// no later than on the server.
		sentAt := time.Now()
		revision, err := l.tryAcquire(ctx, token)
		if err == nil {
			l.renewedAt.Store(&sentAt)
			held := &heldLease{token: token, presence: presence, revision: revision}
			return l.startRenewing(ctx, held, sentAt.Add(l.ttl)), nil
		}

		if ctx.Err() != nil {
			return nil, fmt.Errorf("acquire the lease: %w", context.Cause(ctx))
		}
		isTaken := errors.Is(err, jetstream.ErrKeyExists) || natsconn.IsWrongLastSequence(err)
		if !isTaken && !isTemporary(err) {
			return nil, fmt.Errorf("acquire the lease: %w", err)
		}
		if !sleep.For(ctx, l.retryInterval()) {
			return nil, fmt.Errorf("acquire the lease: %w", context.Cause(ctx))
		}
	}
}

// IsCertain reports whether the lease was renewed so recently that no standby can
// have taken it. The context of Acquire may outlast that by most of the TTL.
func (l *Lease) IsCertain() bool {
	at := l.renewedAt.Load()
	return at != nil && time.Since(*at) < min(l.ttl, abandonedAfter)
}

// tryAcquire creates the key, if there is none or its holder is gone. If the key
// has our token, an earlier attempt with an unknown outcome has created it.
func (l *Lease) tryAcquire(ctx context.Context, token string) (uint64, error) {
	ctx, cancel := l.attempts.Begin(ctx, min(l.ttl, attemptTimeout))
	defer cancel()
	if l.bucket == nil {
		bucket, err := l.openBucket(ctx)
		if err != nil {
			return 0, fmt.Errorf("make bucket %s: %w", LeaseBucket, err)
		}
		l.bucket = bucket
	}

	revision, err := l.bucket.Create(ctx, leaseKey, []byte(token))
	if !errors.Is(err, jetstream.ErrKeyExists) {
		if err != nil {
			l.bucket = nil // The bucket is in memory, so a restart may have removed it.
		}
		return revision, err
	}

	// Our own key may be about to expire, so it is renewed too.
	entry, getErr := l.bucket.Get(ctx, leaseKey)
	if getErr == nil && (string(entry.Value()) == token || l.isAbandoned(ctx, entry)) {
		return l.bucket.Update(ctx, leaseKey, []byte(token), entry.Revision())
	}
	return 0, err
}

// openBucket creates the bucket, or gives it this lease's TTL. An existing
// bucket keeps its replicas, since the cluster may have grown.
func (l *Lease) openBucket(ctx context.Context) (bucket jetstream.KeyValue, err error) {
	wanted, least := l.replicas, l.replicas/2+1
	switch existing, err := natsconn.FindStream(ctx, l.js, natsnames.KV+LeaseBucket); {
	case errors.Is(err, jetstream.ErrStreamNotFound):
	case err != nil:
		return nil, err
	case existing.CachedInfo().Config.MaxAge == l.ttl && existing.CachedInfo().Config.Replicas >= wanted:
		return l.js.KeyValue(ctx, LeaseBucket)
	default:
		least = existing.CachedInfo().Config.Replicas
		wanted = max(wanted, least)
	}

	err = natsconn.WithAvailableReplicas(wanted, least, func(replicas int) error {
		return natsconn.WithRequiredSize(leaseBucketBytes, func(maxBytes int64) (err error) {
			bucket, err = l.js.CreateOrUpdateKeyValue(ctx, jetstream.KeyValueConfig{
				Bucket:      LeaseBucket,
				Description: "which journald is the projector",
				MaxBytes:    maxBytes,
				TTL:         l.ttl,
				History:     1,
				Storage:     jetstream.MemoryStorage,
				Replicas:    replicas,
			})
			return err
		})
	})
	return bucket, err
}

// isAbandoned reports whether the holder of the key has neither renewed it for a
// while, nor a connection.
func (l *Lease) isAbandoned(ctx context.Context, entry jetstream.KeyValueEntry) bool {
	if entry.Revision() != l.seenRevision {
		l.seenRevision, l.seenAt = entry.Revision(), time.Now()
	}
	_, subject, _ := strings.Cut(string(entry.Value()), " ")
	if time.Since(l.seenAt) < abandonedAfter || !strings.HasPrefix(subject, inboxPrefix(l.js.Conn())) {
		return false // a subject with another prefix may be out of reach
	}

	ctx, cancel := context.WithTimeout(ctx, maxRenewInterval)
	defer cancel()
	_, err := l.js.Conn().RequestWithContext(ctx, subject, nil)
	return errors.Is(err, nats.ErrNoResponders)
}

// startRenewing starts to renew the lease. It returns a context that ends when
// the lease is lost.
func (l *Lease) startRenewing(ctx context.Context, h *heldLease, expires time.Time) context.Context {
	h.ctx, h.cancel = context.WithCancelCause(ctx)
	l.current = h
	h.renewing.Go(func() { h.cancel(l.renew(h.ctx, h, expires)) })
	return h.ctx
}

// renew renews the lease until it is lost or released, and returns the reason.
func (l *Lease) renew(ctx context.Context, h *heldLease, expires time.Time) error {
	defer l.renewedAt.Store(nil)
	wait := l.renewInterval()
	for {
		if !sleep.For(ctx, wait) {
			return context.Cause(ctx)
		}

		sentAt := time.Now()
		err := l.renewOnce(ctx, h, expires)
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err == nil:
			l.renewedAt.Store(&sentAt)
			expires = sentAt.Add(l.ttl)
			wait = l.renewInterval()
		case errors.Is(err, errLeaseTaken) || !time.Now().Before(expires):
			return fmt.Errorf("%w: %w", ErrLeaseLost, err)
		default:
			wait = min(l.retryInterval(), time.Until(expires))
		}
	}
}

var (
	errLeaseTaken      = errors.New("another instance holds it, or may")
	errRevisionChanged = errors.New("its revision has changed") // see readRevision
	errLeaseReleased   = errors.New("lease released")
)

// renewOnce renews the lease, if the key still has the expected revision.
func (l *Lease) renewOnce(ctx context.Context, h *heldLease, expires time.Time) error {
	ctx, cancel := l.attempts.Begin(ctx, min(l.requestTimeout(), time.Until(expires)))
	defer cancel()

	revision, err := l.bucket.Update(ctx, leaseKey, []byte(h.token), h.revision)
	if err == nil {
		h.revision = revision
		return nil
	}
	if !natsconn.IsWrongLastSequence(err) {
		return err
	}
	return errors.Join(err, l.readRevision(ctx, h))
}

// readRevision reads the key after a conditional write was refused. It returns
// errRevisionChanged if the key still has this instance's token: then an
// earlier write with an unknown outcome has changed the revision.
func (l *Lease) readRevision(ctx context.Context, h *heldLease) error {
	entry, err := l.bucket.Get(ctx, leaseKey)
	switch {
	case errors.Is(err, jetstream.ErrKeyNotFound):
		return errLeaseTaken
	case err != nil:
		return err
	case string(entry.Value()) != h.token:
		return errLeaseTaken
	}
	h.revision = entry.Revision()
	return errRevisionChanged
}

// Release gives up the lease, so that another instance can acquire it at once.
// It returns after the context of Acquire has ended. Without a lease it does
// nothing.
func (l *Lease) Release(ctx context.Context) error {
	h := l.current
	if h == nil {
		return nil
	}

	l.current = nil
	h.cancel(errLeaseReleased)
	h.renewing.Wait()
	_ = h.presence.Unsubscribe() // fails only if the connection has ended
	if errors.Is(context.Cause(h.ctx), ErrLeaseLost) {
		return nil
	}

	// The delete is conditional, so that it never removes a successor's key.
	err := l.bucket.Delete(ctx, leaseKey, jetstream.LastRevision(h.revision))
	if natsconn.IsWrongLastSequence(err) {
		// The renewal that was just canceled may have changed the revision.
		err = l.readRevision(ctx, h)
		if errors.Is(err, errRevisionChanged) {
			err = l.bucket.Delete(ctx, leaseKey, jetstream.LastRevision(h.revision))
		}
	}
	if err != nil && !errors.Is(err, errLeaseTaken) && !natsconn.IsWrongLastSequence(err) {
		return fmt.Errorf("release the lease, which ends by itself after %s: %w", l.ttl, err)
	}
	return nil
}
