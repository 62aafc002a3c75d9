// Package snapshot stores snapshots of the view, in a JetStream object store
// beside the journal. They give the view at any earlier sequence quickly:
// restore the newest snapshot below it and apply the few records after that.
//
// A snapshot only saves time. It is used only if the restored view has the
// sequence, time and hash in the snapshot's name, else the journal is read from
// its beginning. So the store may be lost, full, slow or damaged without wrong
// results. Whether the hash is correct for the journal is left to `journald
// verify`, which applies all records.
//
// A snapshot can also be read by group, see [Store.GroupView].
//
// The [Keeper] makes snapshots on the active instance. It has a view of its own
// and never blocks the projector.
package snapshot
