// Package natslog keeps the journal in one NATS JetStream stream.
//
// An acknowledged event is on disk. Open refuses a stream that guarantees less
// than the journal needs. Events of concurrent callers share one commit, so a
// caller waits for at most the running commit and its own. If the outcome of an
// append is unknown, the log asks the stream's leader before it sends the
// events again: they are neither lost nor stored twice.
//
// Readers get every sequence, or an error that wraps [journal.ErrHole].
// Retention makes no hole: it moves the records up to [Log.LastCut] to the
// archive. Without [Options.Archive], a read of those fails with
// [journal.ErrArchive]. Package replay/source reads a journal across its cut.
// JetStream itself skips damaged records silently.
//
// Not guaranteed: that nobody with the permission deletes the stream, and that
// the disk keeps synced data.
package natslog
