// Package alive stores the heartbeats of candidates in the NATS key-value
// bucket alive. The bucket is in memory and has one key for each candidate.
// Heartbeats leave no records in the journal; the decisions that follow from
// missing ones do.
//
// Leases rest on one rule: every write is on condition of the key's revision.
// To end a candidate's lease, journald writes a tombstone over the last
// heartbeat that it has seen. A candidate that has renewed meanwhile keeps its
// lease, because the revision has changed. One that has not finds the tombstone
// at its next renewal, and stops leading. Machines never compare their clocks,
// only durations: a candidate counts its lease from before it sends a renewal,
// and journald counts it from after it has seen the renewal.
//
// The bucket may be lost with its servers, and is created again. A missing key
// therefore proves nothing.
package alive

import (
	"errors"
	"fmt"

	"github.com/leadership-journal/journald/internal/nats/natsnames"
	"github.com/leadership-journal/journald/policy"
)

// Name is the name of the key-value bucket.
const Name = natsnames.Alive

// Key names a candidate. Each candidate has one key in the bucket.
type Key struct{ Group, Candidate string }

// Heartbeat is the value of a key. A candidate writes it to renew its lease. If
// Until is set, it is a tombstone, with which journald has ended the lease.
type Heartbeat struct {
	// Incarnation identifies one run of the candidate's process.
	Incarnation string `json:"incarnation"`

	// Lease is the time for which the candidate may lead after this
	// renewal, or 0 if it holds no lease. If a candidate sends a renewal
	// with a shorter lease, it uses the shorter one from then on, even if
	// the write fails.
	//
	// In a tombstone, Lease is the maximum time for which the candidate may
	// still lead after its last renewal.
	Lease policy.Duration `json:"lease,omitzero"`

	// Run is the number of the last health run in which all checks passed.
	// No lease depends on it. For a client of the route campaign it is a random
	// number, which tells processes with one incarnation apart.
	Run uint64 `json:"run,omitzero"`

	// Link identifies the cursor of the campaign or lock report that has written
	// this heartbeat, by which journald notices a fork. No lease depends on it.
	Link uint64 `json:"link,omitzero"`

	// Replaces is the revision of the key before this renewal, or 0 if
	// there was no key. [Bucket.Renew] sets it. It proves that no earlier
	// incarnation has renewed its lease since that revision.
	Replaces uint64 `json:"replaces,omitzero"`

	// Until is set in a tombstone. It is a sequence in the journal: terms
	// that were granted up to there have ended, newer ones have not.
	Until uint64 `json:"until,omitzero"`
}

// Entry is a heartbeat in the bucket, with the revision of its key.
type Entry struct {
	Heartbeat
	Revision uint64 `json:"revision"`
}

// ErrUnknownOutcome is wrapped by the error of a write that may have succeeded,
// or may still succeed. Read the key to find out.
var ErrUnknownOutcome = errors.New("outcome unknown")

// Conflict is the error of a write that found the key at a different revision
// than expected. Nothing was written.
type Conflict struct {
	Key

	// Found is the current entry, or nil if the key does not exist. If an earlier
	// attempt of the same renewal was written, it may be that attempt's entry
	// although a newer one exists. The next renewal then finds the newer one.
	Found *Entry
}

// Error describes the current entry.
func (c *Conflict) Error() string {
	if c.Found == nil {
		return fmt.Sprintf("the heartbeat key of %s in %s is gone", c.Candidate, c.Group)
	}
	return fmt.Sprintf("the heartbeat key of %s in %s has revision %d by now, of incarnation %s",
		c.Candidate, c.Group, c.Found.Revision, c.Found.Incarnation)
}
