package stream

import (
	"time"

	"github.com/nats-io/nats.go"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/natslog"
)

// The log itself is implemented in package natslog, which doesn't link the NATS
// server. These aliases let callers of Open use it without a second import.
// Log is [natslog.Log].
type Log = natslog.Log

// Info is [natslog.Info].
type Info = natslog.Info

// Durability is [natslog.Durability].
type Durability = natslog.Durability

// Lease is [natslog.Lease].
type Lease = natslog.Lease

// Records is [natslog.Records].
type Records = natslog.Records

// Selection is [natslog.Selection].
type Selection = natslog.Selection

// Name is [natslog.Name].
const Name = natslog.Name

// LeaseBucket is [natslog.LeaseBucket].
const LeaseBucket = natslog.LeaseBucket

// Remedy is [natslog.Remedy].
const Remedy = natslog.Remedy

// ErrOccupied is [journal.ErrOccupied].
var ErrOccupied = journal.ErrOccupied

// ErrLeaseLost is [natslog.ErrLeaseLost].
var ErrLeaseLost = natslog.ErrLeaseLost

// Record is [natslog.Record].
func Record(imported, sequence uint64, at time.Time, m *nats.Msg) journal.Record {
	return natslog.Record(imported, sequence, at, m)
}
