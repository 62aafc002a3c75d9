package notify

import (
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/api"
)

const (
	// quietFor is the gap after which a finding that comes back is a new one.
	quietFor = 30 * time.Second

	// restartTime is the time that an instance may take to stop, to start and to catch up.
	restartTime = 5 * time.Minute
)

// lastsAfter returns the time for which a finding must be seen to be a trouble. It outlasts what a restart causes.
func lastsAfter(name string) time.Duration {
	switch name {
	case api.FindingMembers, api.FindingCopies, api.FindingCatchUp, api.FindingFold:
		return restartTime
	case api.FindingObservers, api.FindingArchive: // a new active instance has to catch up with them
		return 2 * time.Minute
	case api.FindingActive, api.FindingProjector, api.FindingLeases, api.FindingAppends, api.FindingNotifications:
		return 30 * time.Second // NATS elects, and another instance takes over
	}
	return 15 * time.Second
}

// sighting is what this instance has seen of a finding.
type sighting struct {
	api.Concern   // as it was last seen
	since         time.Time
	any, critical span
	excused       []string // members
}

// span adds up the time for which something was seen. Short gaps don't reset it, so a finding that flaps lasts too.
type span struct {
	total time.Duration
	last  time.Time
}

func (s *span) add(now time.Time, elapsed time.Duration) {
	if now.Sub(s.last) >= quietFor {
		s.total, elapsed = 0, 0
	}
	s.total, s.last = s.total+elapsed, now
}

func (s *sighting) note(c api.Concern, now time.Time, elapsed time.Duration) {
	if s.any.last.Equal(now) { // the list has its id twice
		elapsed = 0
	}
	s.Concern = c
	s.any.add(now, elapsed)
	if c.Severity == api.Critical {
		s.critical.add(now, elapsed)
	}
}

// excuse notes that a member is back. In a rolling upgrade one member after the other is away, which is no trouble.
// One that keeps going away is.
func (s *sighting) excuse(member string) {
	if lastsAfter(s.Name) == restartTime && !slices.Contains(s.excused, member) {
		s.any.total, s.critical.total, s.excused = 0, 0, append(s.excused, member)
	}
}

func (s *sighting) hasLasted() bool { return s.any.total >= lastsAfter(s.Name) || s.isCritical() }

func (s *sighting) isCritical() bool {
	after := lastsAfter(s.Name)
	if s.Name == api.FindingMembers { // no rolling restart takes the majority away
		after = lastsAfter(api.FindingLog)
	}
	return s.Severity == api.Critical && s.critical.total >= after
}
