package stream

import (
	"time"

	"github.com/nats-io/nats.go"

	"github.com/leadership-journal/journald/internal/nats/datadir"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/natslog"
)

// The log itself is implemented in package natslog, which doesn't link the NATS
// server. These aliases let callers of Open use it without a second import.

// Log is a journal in a JetStream stream. See [natslog.Log].
type Log = natslog.Log

// SparingLog is a [Log] that reads with less memory. See [natslog.SparingLog].
type SparingLog = natslog.SparingLog

// Info describes the size and the sequences of the journal's stream.
type Info = natslog.Info

// Durability tells whether acknowledged events are known to be on disk.
type Durability = natslog.Durability

// Lease elects the journald instance that acts. See [natslog.Lease].
type Lease = natslog.Lease

// Records is a complete journal to import, which can be read more than once.
type Records = natslog.Records

// Selection filters the records to read by sequence, time and subject.
type Selection = natslog.Selection

// Name is the name of the JetStream stream that holds the journal.
const Name = natslog.Name

// LeaseBucket is the key-value bucket with the acting instance's lease.
const LeaseBucket = natslog.LeaseBucket

// JournalRepairAdvice tells operators how to repair a journal with missing or
// altered records.
const JournalRepairAdvice = natslog.Remedy

// Remedy tells operators how to repair a damaged journal.
//
// Deprecated: use [JournalRepairAdvice].
const Remedy = JournalRepairAdvice

// ErrJournalInUse means that another process uses the journal, or that an
// import has found other records in it.
var ErrJournalInUse = journal.ErrOccupied

// ErrOccupied means that the journal is in use.
//
// Deprecated: use [ErrJournalInUse].
var ErrOccupied = ErrJournalInUse

// ErrWrongDataDir means that the options contradict the data directory's role.
var ErrWrongDataDir = datadir.ErrContradiction

// ErrLeaseLost means that this instance has lost its [Lease].
var ErrLeaseLost = natslog.ErrLeaseLost

// Record converts a message of the stream to a record. See [natslog.Record].
func Record(imported, sequence uint64, at time.Time, m *nats.Msg) journal.Record {
	return natslog.Record(imported, sequence, at, m)
}
