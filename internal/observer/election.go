package observer

import (
	"context"
	"time"

	"github.com/leadership-journal/journald/journal"
)

// Key identifies an election. It is a component of the journal.
type Key struct{ Group, Component string }

// Election is the state of an election, as a source has observed it.
type Election struct {
	Key

	// Leader is the holder of the lock; nil: nobody holds it. Its session
	// must be a different one after each acquisition, and stay the same as
	// long as the holder renews the lock. Without an address, clients are
	// shown the candidate's name.
	Leader *journal.LeaderInfo

	// Since is the time at which the leader acquired the lock or, without a
	// leader, the time at which the last one lost it. Zero: it is the time
	// of the observation. A source sets it only if the change happened
	// before the observation, as after an interruption.
	Since time.Time

	// Complete is set if the source has observed every change before this
	// one, although Since is set.
	Complete bool

	// Replayed is set if the change may be in the journal already. A source
	// that continues at its saved position reports the changes since then
	// again. If nobody leads, Ended is the session that has ended.
	Replayed bool
	Ended    string

	// Regained is set if the holder has renewed its lock after the expiry,
	// so that the same session leads again.
	Regained bool

	// Preempted is set if the leader has taken a lock that was still valid.
	// Its former holder may continue to work, so the terms overlap.
	Preempted bool

	// Describe adds the address and the properties of the leader. It may
	// take some time, and is only called for a new leader. It may be nil.
	Describe func(context.Context, *journal.LeaderInfo)

	// Reason tells why nobody holds the lock: released, expired or another
	// short text.
	Reason string
}

// Source finds and observes the elections of a system.
type Source interface {
	// Name is the name of the source in the journal, such as kubernetes.
	Name() string

	// Earlier returns the names of other sources that may have recorded the
	// same elections before, such as a log that was imported.
	Earlier() []string

	// Observe reports all elections, and then each change, until ctx ends.
	// After a failure of the backend it tries again. It returns another
	// error than that of ctx only if a further attempt can't succeed.
	Observe(ctx context.Context, to *Recorder) error
}
