// Package storesize calculates how the space of the embedded NATS server is
// divided between the journal and the snapshots.
package storesize

import (
	"cmp"
	"fmt"
)

// SnapshotShare is the ratio of the journal's space to that of all snapshots. A
// store of 8 GiB has 7 GiB for the journal and 1 GiB for snapshots.
const SnapshotShare = 7

// MaxJournal returns the size of the largest journal that fits into a store
// together with its snapshots. NATS reserves the maximum size of both: it does
// not start a stream that exceeds the rest of the store.
func MaxJournal(store int64) int64 { return store / (SnapshotShare + 1) * SnapshotShare }

// MinStore returns the minimum size of a store that has room for a journal of
// this size.
func MinStore(journal int64) int64 {
	return (journal + SnapshotShare - 1) / SnapshotShare * (SnapshotShare + 1)
}

// DefaultJournal returns the size of a journal without nats.maxBytes: 70 % of the store.
func DefaultJournal(store int64) int64 { return store / 10 * 7 }

// CheckFit returns an error if a store has no room for the snapshots beside a journal of maxBytes.
func CheckFit(maxStore, maxBytes int64) error {
	if largest := MaxJournal(maxStore); maxBytes > largest {
		return fmt.Errorf("nats.maxBytes of %d does not fit into nats.maxStore of %d beside the snapshots: "+
			"set nats.maxBytes to at most %d, or nats.maxStore to at least %d", maxBytes, maxStore, largest, MinStore(maxBytes))
	}
	return nil
}

const mib = 1 << 20

// CanShrink reports whether a journal of used bytes stays below 80 % of a limit, where the alert JournalFilling
// begins. Below 1 MiB, the rest might not hold the records of one start.
func CanShrink(used, limit int64) bool { return limit >= mib && used < limit/5*4 }

// CheckLimit returns the error with which an embedded server refuses a lower nats.maxStore. Its journal has used bytes, and may
// so far grow to limit. maxStore and maxBytes are 0 if they are not set. A lower maxBytes alone never keeps a server from starting.
func CheckLimit(maxStore, maxBytes, used, limit int64) error {
	if maxStore == 0 || limit <= MaxJournal(maxStore) {
		return nil // the journal fits as it is
	}
	share := cmp.Or(maxBytes, DefaultJournal(maxStore))
	if CanShrink(used, share) {
		return nil
	}

	need := used/4*5 + mib
	remedy := fmt.Sprintf("nats.maxStore to at least %dMiB", need/7*10/mib+1)
	if maxBytes != 0 {
		remedy = fmt.Sprintf("nats.maxBytes to at least %dMiB and nats.maxStore to at least %dMiB", need/mib+1, MinStore(need+mib)/mib+1)
	}
	return fmt.Errorf("nats.maxStore can't be lowered to %d bytes: the journal has %d bytes, and its share would be %d. "+
		"It must stay below 80 %% of a share of at least 1MiB, so set %s", maxStore, used, share, remedy)
}
