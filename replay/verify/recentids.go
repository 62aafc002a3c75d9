package verify

import (
	"hash/maphash"
	"time"

	"github.com/leadership-journal/journald/journal"
)

// duplicateWindow is the time in which the log detects repeated ids (rule
// RepeatedEvent).
const duplicateWindow = 2 * time.Minute

// idsPerGeneration is the capacity of one generation of recentIDs. It covers
// the whole window at up to 2,000 records a second.
const idsPerGeneration = 1 << 18

// idHash is a 128-bit hash of an event's source and id, wide enough that
// collisions can be ignored.
type idHash [2]uint64

// recentIDs detects events that are repeated within duplicateWindow, in bounded
// memory.
//
// Instead of expiring ids one by one, it keeps two generations. New ids go into
// the current one, and lookups consult both. Once the current generation is
// full or as old as the window, it replaces the previous one. So an id is
// remembered for the whole window unless idsPerGeneration others follow it, and
// never more than twice that number are kept.
type recentIDs struct {
	seeds [2]maphash.Seed // one for each half of an idHash

	// Both generations map each event id to its last occurrence, in Unix
	// nanoseconds.
	currentGeneration, previousGeneration map[idHash]int64

	generationStartedAt time.Time // when the current generation began
	hashBuffer          []byte    // reused to avoid an allocation per id
}

func newRecentIDs() *recentIDs {
	return &recentIDs{
		seeds:             [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()},
		currentGeneration: map[idHash]int64{},
	}
}

// add remembers the id of an event, and reports whether it occurred within the
// window before. It may miss one that was followed by [idsPerGeneration]
// others.
func (s *recentIDs) add(e *journal.Event, at time.Time) bool {
	if at.Sub(s.generationStartedAt) >= duplicateWindow || len(s.currentGeneration) == idsPerGeneration {
		s.previousGeneration = s.currentGeneration
		s.currentGeneration = make(map[idHash]int64, len(s.previousGeneration))
		s.generationStartedAt = at
	}

	key := s.hash(e)
	storedAt, ok := s.currentGeneration[key]
	if !ok {
		storedAt, ok = s.previousGeneration[key]
	}
	s.currentGeneration[key] = at.UnixNano()
	return ok && at.UnixNano()-storedAt < int64(duplicateWindow)
}

func (s *recentIDs) hash(e *journal.Event) idHash {
	s.hashBuffer = s.hashBuffer[:0]
	for _, part := range [...]string{e.Group, e.Principal(), e.Source, e.ID} {
		s.hashBuffer = append(append(s.hashBuffer, part...), 0)
	}
	return idHash{maphash.Bytes(s.seeds[0], s.hashBuffer), maphash.Bytes(s.seeds[1], s.hashBuffer)}
}

// reset forgets all ids. Call it before passing add a time that is earlier than
// the previous one.
func (s *recentIDs) reset() {
	s.previousGeneration = nil
	s.currentGeneration = map[idHash]int64{}
	s.generationStartedAt = time.Time{}
}
