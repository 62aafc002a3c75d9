package observer

import (
	"context"
	"time"

	"github.com/leadership-journal/journald/journal"
)

// Key identifies an election by the component that represents it in the
// journal.
type Key struct{ Group, Component string }

// Election is a source's report on one election: the current holder of the
// lock, and how the lock got into this state.
//
// A source that sees a change as it happens needs only Key and Leader. Most
// other fields are for changes that it learns of late, or more than once, after
// a lost connection or a restart of journald.
type Election struct {
	Key

	// Leader is the holder of the lock, or nil if the lock is free. Its session
	// must change with each acquisition, and stay the same while the holder
	// renews the lock. If it has no address, clients are given the candidate's
	// name instead.
	Leader *journal.LeaderInfo

	// Since is the time at which the leader acquired the lock or, without a
	// leader, the time at which the last one lost it. If zero, the current time
	// is used.
	Since time.Time

	// NoChangesMissed is set if the source has seen every change before this
	// one. If Since is set and NoChangesMissed is not, a replaced leader may
	// have lost the lock earlier than Since, and its revoke says so.
	NoChangesMissed bool

	// Replayed is set if the change may be in the journal already. A source
	// saves its position only periodically, so after a restart it reports the
	// changes since that position again.
	Replayed bool

	// EndedSession is the session that has lost the lock, if Leader is nil. It
	// keeps a replayed release from ending a later term.
	EndedSession string

	// EndedHolder is the name that its holder had in the lock. It may be empty.
	EndedHolder string

	// RenewedAfterExpiry is set if the holder has renewed its lock after the
	// expiry, so that the same session leads again.
	RenewedAfterExpiry bool

	// Preempted is set if the leader has taken a lock that was still valid.
	// Its former holder may continue to work, so the terms overlap.
	Preempted bool

	// FillLeaderInfo adds the address and the properties of the leader. It may
	// take some time, and is only called for a new leader. It may be nil.
	FillLeaderInfo func(context.Context, *journal.LeaderInfo)

	// Reason tells why nobody holds the lock: released, expired or another
	// short text.
	Reason string

	// Obstacle tells why nobody has followed, if the store shows that.
	Obstacle string

	// End tells how the previous leader has lost the lock, see
	// [journal.EndLapsed]. Renewed is its last renewal, if its lease expired.
	End     string
	Renewed time.Time

	// LastHolder is the holder of a lock that has lapsed, and HeldSince the time
	// at which it took it. Its term is recorded if the journal lacks it.
	LastHolder *journal.LeaderInfo
	HeldSince  time.Time

	// IsUnpublished is set if there is no leader to name, although the holder
	// has not lost its lock.
	IsUnpublished bool

	// NameIsHolding is set if the term continues for as long as the holder's name
	// stays the same, under any session.
	NameIsHolding bool

	// SameOwner is set if the lock no longer tells one acquisition from the next.
	// An open term continues if its session begins with this text.
	SameOwner string

	// State is the system's own word on its members, or nil. With it, the leader's address may change during the term.
	State *MemberState
}

// MemberState tells which members of an observed system can't work.
type MemberState struct {
	Leader   string // why the leader can't work, such as "is stopping"; empty if it can
	Standbys string // see [journal.Ready.UnfitStandbys]
}

// Source finds and observes the elections of a system.
type Source interface {
	// Name is the name of the source in the journal, such as kubernetes.
	Name() string

	// Predecessors returns the names of other sources that may have recorded the
	// same elections before, such as a log that was imported.
	Predecessors() []string

	// Observe reports all elections, and then each change, until ctx ends. It
	// retries after a failure of the backend, and returns early only if another
	// attempt can't succeed.
	Observe(ctx context.Context, recorder *Recorder) error
}
