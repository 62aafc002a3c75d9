// Package storesize calculates how the space of the embedded NATS server is
// divided between the journal and the snapshots.
package storesize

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
