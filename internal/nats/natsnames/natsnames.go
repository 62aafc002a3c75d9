// Package natsnames has the names of journald's streams and buckets in NATS.
package natsnames

// The journal's stream, and the first token of its subjects.
const (
	Journal      = "LEADERSHIP"
	JournalToken = "leadership"
)

// Rebuild is the stream that exists while that of the journal is replaced.
const Rebuild = Journal + "_REBUILD"

// The buckets beside the journal. Snapshots is an object store, the others are
// key-value buckets.
const (
	Leaders   = "leaders"
	Alive     = "alive"
	Lease     = "journald-lease"
	Seals     = "seals"
	Snapshots = "snapshots"
	Observers = "observers"
	Sessions  = "journald-sessions"

	Notifications = "journald-notifications"
)

// NATS names the stream of a bucket with one of these prefixes.
const (
	KV      = "KV_"
	Objects = "OBJ_"
)

// DiskBuckets returns the streams of the buckets that are stored on disk.
func DiskBuckets() []string {
	return []string{KV + Seals, Objects + Snapshots, KV + Leaders, KV + Observers, KV + Sessions, KV + Notifications}
}

// MemoryBuckets returns the streams that hold the leases. Their users create
// them again if they are lost.
func MemoryBuckets() []string { return []string{KV + Alive, KV + Lease} }

// Buckets returns the streams of all buckets.
func Buckets() []string { return append(DiskBuckets(), MemoryBuckets()...) }
