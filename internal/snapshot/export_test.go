package snapshot

import "time"

// SetAbandonedAfter sets the age at which incomplete objects are removed.
func (s *Store) SetAbandonedAfter(age time.Duration) { s.abandonedAfter = age }

// Surplus exports surplus for tests.
func Surplus(all []Snapshot, coming Snapshot, room uint64) []Snapshot {
	return snapshotsToRemove(all, coming, room)
}
