package projector

import (
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/alive"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// renewalLog has the time from which this instance counts the lease of each
// candidate. It decides nothing. Unlike the leaseTracker, which must wait long
// enough, it is kept on a standby too, and gives no new lease when a watch
// starts again.
type renewalLog map[alive.Key]renewal

type renewal struct {
	at       time.Time
	revision uint64
	stored   time.Time // see [alive.Change]
	lease    time.Duration
	isReport bool // a request to the route lock or campaign has written it

	proof, formerProof proof // of the newest incarnation, and of the one before
}

// proof is the last time at which an incarnation is known to have run.
type proof struct {
	incarnation    string
	heardAt, until time.Time
	stored         time.Time // of the heartbeat that was heard last

	resumedAt time.Time // the first heartbeat after a break
	before    time.Time // the proof up to that break
}

// proofOf returns the proof of an incarnation. It is zero if nothing is known.
func (r renewal) proofOf(incarnation string) proof {
	for _, p := range []proof{r.proof, r.formerProof} {
		if p.incarnation == incarnation {
			return p
		}
	}
	return proof{}
}

// Heartbeats with less than minSpacing between them have waited in a queue. So has one
// that is more than maxLateness behind its interval.
const minSpacing, maxLateness = 100 * time.Millisecond, 500 * time.Millisecond

// heartbeatReceived notes a heartbeat. Its group is nil if the view lacks it.
func (l renewalLog) heartbeatReceived(c *alive.Change, g *view.Group) {
	r := l[c.Key]
	// A new watch repeats the heartbeats of the last one, or older ones if its replica is behind.
	// A lower revision that was stored later is that of a new bucket.
	isRepeated := c.Revision == r.revision || (c.Revision < r.revision && c.Stored.Before(r.stored))
	if c.Until != 0 || isRepeated {
		return
	}
	storedSpacing := c.Stored.Sub(r.stored)
	r.at, r.revision, r.stored, r.lease = c.Received, c.Revision, c.Stored, time.Duration(c.Lease)
	r.isReport = c.Link != 0

	switch spacing := c.Received.Sub(r.proof.heardAt); {
	case c.Incarnation != r.proof.incarnation:
		r.formerProof, r.proof = r.proof, proof{incarnation: c.Incarnation, resumedAt: c.Received} // the heartbeat may be an old one
	case g == nil || spacing < minSpacing:
	case spacing > time.Duration(g.Policy.Lease.Duration):
		r.proof.until, r.proof.resumedAt, r.proof.before = r.proof.heardAt, c.Received, r.proof.heardAt
	case spacing > time.Duration(g.Policy.Lease.RenewEvery)+maxLateness:
		r.proof.until = r.proof.heardAt // it has answered the one before
	case storedSpacing > spacing+maxLateness: // the replica is catching up
	default:
		r.proof.until = c.Received
	}
	r.proof.heardAt, r.proof.stored = c.Received, c.Stored
	l[c.Key] = r
}

// recordApplied starts a lease with a candidate's first term, as the active
// instance does, and forgets a candidate that leaves.
func (l renewalLog) recordApplied(r *journal.Record, result view.Result, at time.Time) {
	if result.Verdict != view.Applied {
		return
	}
	switch d := r.Event.Data.(type) {
	case *journal.Grant:
		if g := result.Group; g.Policy.Election == policy.Managed && len(g.LedBy(d.Candidate)) == 1 {
			key := alive.Key{Group: g.Name, Candidate: d.Candidate}
			last := l[key]
			last.at, last.lease = at, 0
			l[key] = last
		}
	case *journal.Leave:
		delete(l, alive.Key{Group: result.Group.Name, Candidate: d.Candidate})
	}
}
