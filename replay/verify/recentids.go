package verify

import (
	"hash/maphash"
	"time"
)

// duplicateWindow is the time in which the log detects repeated ids (rule
// RepeatedEvent).
const duplicateWindow = 2 * time.Minute

// minRecentIDs is the capacity of one generation of recentIDs. It covers the
// whole window at up to 2,000 records a second.
const minRecentIDs = 1 << 18

// idHash is a 128-bit hash of an event's source and id, wide enough that
// collisions can be ignored.
type idHash [2]uint64

// recentIDs detects events that are repeated within duplicateWindow, in bounded
// memory.
//
// Instead of expiring ids one by one, it keeps two generations. New ids go into
// the current one, and lookups consult both. Once the current generation is
// full or as old as the window, it replaces the previous one. So an id is
// remembered for the whole window unless minRecentIDs others follow it, and
// never more than twice that number are kept.
type recentIDs struct {
	seeds [2]maphash.Seed // one for each half of an idHash

	// The generations map each id to its last occurrence, in Unix
	// nanoseconds.
	currentTimes, previousTimes map[idHash]int64

	currentStart time.Time // when the current generation began
	hashBuffer   []byte    // reused to avoid an allocation per id
}

func newRecentIDs() *recentIDs {
	return &recentIDs{
		seeds:        [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()},
		currentTimes: map[idHash]int64{},
	}
}

// add remembers an id of a source, and reports whether it occurred within the
// window before. It may miss one that was followed by [minRecentIDs] others.
func (s *recentIDs) add(source, id string, at time.Time) bool {
	if at.Sub(s.currentStart) >= duplicateWindow || len(s.currentTimes) == minRecentIDs {
		s.previousTimes = s.currentTimes
		s.currentTimes = make(map[idHash]int64, len(s.previousTimes))
		s.currentStart = at
	}

	key := s.hash(source, id)
	storedAt, ok := s.currentTimes[key]
	if !ok {
		storedAt, ok = s.previousTimes[key]
	}
	s.currentTimes[key] = at.UnixNano()
	return ok && at.UnixNano()-storedAt < int64(duplicateWindow)
}

func (s *recentIDs) hash(source, id string) idHash {
	s.hashBuffer = append(s.hashBuffer[:0], source...)
	s.hashBuffer = append(s.hashBuffer, '|')
	s.hashBuffer = append(s.hashBuffer, id...)
	return idHash{maphash.Bytes(s.seeds[0], s.hashBuffer), maphash.Bytes(s.seeds[1], s.hashBuffer)}
}

// reset forgets all ids. Call it before passing add a time that is earlier than
// the previous one.
func (s *recentIDs) reset() {
	s.previousTimes = nil
	s.currentTimes = map[idHash]int64{}
	s.currentStart = time.Time{}
}
