package snapshot

import (
	"math"
	"slices"
)

// minKept is the number of newest snapshots, including the one about to be
// stored, that are spared as long as any other can be removed. If the newest
// one is damaged, there is then another that is nearly as new.
const minKept = 2

// snapshotsToRemove returns the snapshots to evict so that the rest, together
// with next, fit in room bytes. The list must be sorted by sequence.
//
// A query about the past replays the records since the preceding snapshot, so
// its cost depends on the distance between snapshots. Evicting the oldest would
// make early history ever slower to query. Instead, each step evicts the
// snapshot that leaves the smallest gap, and the oldest in a tie:
//
//	stored at:  10 20 30 40 50    next: 60
//	evict one:     20 30 40 50
//	evict two:     20    40 50
func snapshotsToRemove(stored []Snapshot, next Snapshot, room uint64) (removed []Snapshot) {
	// Saving the same snapshot again replaces it, so count it only once.
	stored = slices.DeleteFunc(slices.Clone(stored), func(s Snapshot) bool {
		return s.Name() == next.Name()
	})
	size := next.Bytes
	for _, s := range stored {
		size += s.Bytes
	}

	for size > room && len(stored) > 0 {
		i := leastUseful(stored, next)
		size -= stored[i].Bytes
		removed = append(removed, stored[i])
		stored = slices.Delete(stored, i, i+1)
	}
	return removed
}

// leastUseful returns the index of the snapshot with the closest neighbors. The
// start of the journal and next count as neighbors too.
func leastUseful(stored []Snapshot, next Snapshot) (index int) {
	smallestGap := uint64(math.MaxUint64)
	evictable := max(len(stored)-minKept+1, 1) // next is one of those kept
	for i := range evictable {
		before, after := uint64(0), next.Sequence
		if i > 0 {
			before = stored[i-1].Sequence
		}
		if i+1 < len(stored) {
			after = stored[i+1].Sequence
		}
		if gap := after - before; gap < smallestGap {
			smallestGap, index = gap, i
		}
	}
	return index
}
