package campaign

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/leadership-journal/journald/journal/alive"
	"github.com/leadership-journal/journald/policy"
)

// maxLostAnswers is the number of the caller's own heartbeats that one renewal follows.
const maxLostAnswers = 8

const leaseHasChanged = "the lease has changed during this request; try again"

// noRevision is that of no key, so the conflict of a write only tells what is there.
const noRevision = math.MaxInt64

// renew renews the caller's lease, and sets next.revision if it has.
//
// An unbroken chain of heartbeats from the cursor's revision proves that
// journald has not ended the lease. Otherwise a tombstone may have been lost
// with the bucket, and only the deciding instance or a join makes the lease certain again.
func (c *call) renew(ctx context.Context) error {
	if c.awaitsLoss = c.awaitsLostLeader(); c.awaitsLoss {
		return nil
	}
	revision := c.last.revision
	if revision == 0 || !c.isMember || c.last.joined != c.joined {
		revision = noRevision
	}
	// If this answer is lost, the client goes on under the lease of the last one.
	key, err := c.write(ctx, revision, min(c.last.lease, c.longestLease))
	if err != nil || c.next.revision != 0 {
		return err
	}

	if c.sharesIncarnation(key) { // nothing is stored, since this may be a late first request
		c.next.twin, c.isChallenged = c.next.chain, true
		return nil
	}
	c.next.peeked, c.endedUpTo = key.Revision+1, key.Until
	if c.hasLostTerm() || c.yieldsName(key) {
		return nil
	}
	if c.isChallenged = c.mayBeOld(); c.isChallenged {
		return nil
	}
	if revision != noRevision && (key.Revision == 0 || key.Incarnation == c.holder) && c.isLeaseIntact() {
		return c.resumeLease(ctx, key)
	}
	return c.restartLease(ctx, key)
}

// awaitsLostLeader keeps a standby out of a journal that has lost its data, until
// a lease has passed or a leader is back. The former leader joins at once.
func (c *call) awaitsLostLeader() bool {
	if c.last.joined == 0 || c.holder != "" || c.last.leads || c.Epoch != 0 || c.leader != nil {
		return false
	}
	waited := time.Nanosecond // the outage does not count, since the leader may have renewed in it
	if c.last.silence != 0 {
		waited = c.last.silence + min(c.cursorAge(), c.interval())
	}
	if waited > c.last.lease {
		return false
	}
	c.next.joined, c.next.lease, c.next.silence = c.last.joined, c.last.lease, waited
	return true
}

// isLeaseIntact reports whether this instance knows that nobody has ended the lease of a working caller.
func (c *call) isLeaseIntact() bool {
	return c.term != nil && c.termEpoch == c.Epoch && c.term.Stopped == 0 && !c.hasLapsed && c.DecidesAlone()
}

// resumeLease begins a new chain of heartbeats without an append, so that a
// leader outlasts a restart on a full journal. A tombstone after that heartbeat
// breaks the new chain, and one before it shows in the second look.
func (c *call) resumeLease(ctx context.Context, key alive.Entry) error {
	if _, err := c.write(ctx, key.Revision, c.longestLease); err != nil {
		return err
	}
	if err := c.CatchUp(ctx); err != nil {
		return err
	}
	if err := c.look(); err != nil {
		return err
	}
	if c.next.revision == 0 || !c.isLeaseIntact() {
		return unavailable(leaseHasChanged)
	}
	return nil
}

// hasLostTerm reports whether the key has a tombstone for the caller's term.
// That stays until the term is over, so that each request finds it.
func (c *call) hasLostTerm() bool { return c.term != nil && c.term.Granted <= c.endedUpTo }

// mayBeOld reports whether the sender may be dead, or get no answers. It must
// not stay eligible then.
func (c *call) mayBeOld() bool {
	isWorking := c.term != nil && c.termEpoch == c.Epoch
	return c.Cursor != "" && !isWorking && c.last.peeked != c.next.peeked && c.cursorAge() > c.lease()
}

// restartLease joins, and begins a new chain of heartbeats. The join gives an open term a full lease, since
// ending it would turn each loss of the bucket, as in a restart of journald, into a failover.
func (c *call) restartLease(ctx context.Context, key alive.Entry) error {
	if err := c.join(ctx); err != nil || !c.isMember || c.hasLostTerm() {
		return err
	}
	if _, err := c.write(ctx, key.Revision, c.longestLease); err != nil {
		return err
	}
	// A missing key looks the same after the join's lease has ended and the bucket was lost again.
	if c.next.revision == 0 || time.Since(c.joinedAt) > validity(c.lease()) {
		return unavailable(leaseHasChanged)
	}
	return nil
}

// write writes a heartbeat over a revision, or over those of the caller that
// directly follow it. If the key has anything else, write returns that.
func (c *call) write(ctx context.Context, revision uint64, atLeast time.Duration) (found alive.Entry, err error) {
	key := alive.Key{Group: c.Group, Candidate: c.Candidate}
	beat := alive.Heartbeat{Incarnation: c.joiningIncarnation(), Lease: policy.Duration(max(c.lease(), atLeast)), Run: c.last.chain}
	beat.Link = c.last.link
	for range maxLostAnswers {
		written, err := c.Renew(ctx, key, beat, revision)
		conflict, isConflict := errors.AsType[*alive.Conflict](err)
		switch {
		case err == nil:
			c.next.revision, c.next.lease, c.next.joined = written, c.lease(), c.joined
			c.next.peeked, c.next.silence, c.isNewest = 0, 0, revision == c.last.revision
			return alive.Entry{}, nil
		case !isConflict:
			return alive.Entry{}, err
		case conflict.Found == nil:
			return alive.Entry{}, nil
		}
		found = *conflict.Found
		c.noteStray(found)
		if found.Incarnation != beat.Incarnation || found.Until != 0 || found.Replaces != revision || c.sharesIncarnation(found) {
			break
		}
		revision, beat.Lease = found.Revision, max(beat.Lease, found.Lease)
	}
	return found, nil
}
