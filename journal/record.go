package journal

import (
	"context"
	"errors"
	"time"
)

// Record is a stored event, with its sequence and the journal's own time.
type Record struct {
	Sequence uint64
	Time     time.Time // the journal's clock, never the publisher's
	Subject  string
	Raw      []byte // the stored bytes
	Event    Event  // decoded from Raw; incomplete if Err is set
	Err      error  // why Raw is not a valid event, or nil

	// Redacted is nil unless Raw was redacted before the journal was shared. It
	// then holds the Merkle leaf hash that the file states.
	Redacted *[32]byte

	// Leaf caches the record's Merkle leaf hash once a reader has computed and
	// verified it. Code that modifies the record must reset it to nil.
	Leaf *[32]byte
}

// NewRecord decodes a stored message. Err is set if the message is not a valid
// event, or belongs on another subject. Such a record stays in the journal,
// changes nothing, and does not stop readers.
func NewRecord(sequence uint64, at time.Time, subject string, raw []byte) Record {
	r := Record{Sequence: sequence, Time: at, Subject: subject, Raw: raw}
	new(Decoder).decodeRecord(&r)
	return r
}

// Ack tells where an event is stored.
type Ack struct {
	Sequence  uint64
	Duplicate bool // the event was stored by an earlier append
}

var (
	// ErrHole means that sequences are missing: the storage has lost
	// records, or skips them. A view folded from such a journal is wrong.
	// The text begins with the name of the alert.
	ErrHole = errors.New("JournalHole: the journal has a hole")

	// ErrRestored means that the journal lacks records that the reader has
	// seen, and was continued without them. Their sequences now name others.
	ErrRestored = errors.New("the journal was restored from a backup or lost")

	// ErrFull means that the journal has reached its size limit.
	ErrFull = errors.New("the journal is full")

	// ErrNoSpace means that the journal's disk is full. Events that were
	// being appended may be stored or not.
	ErrNoSpace = errors.New("the journal's disk is full")

	// ErrOccupied means that another process uses the journal: it has the
	// data directory, or an import would mix its records with existing
	// ones.
	ErrOccupied = errors.New("the journal is in use")
)

// Log is the journal's storage: a durable, append-only list of records that all
// readers see in the same order.
type Log interface {
	// Append stores all events or none, and returns when they are on disk
	// (fsync). The caller has validated them with [Event.Validate]. They
	// get consecutive sequences in the given order. An event with the id
	// of one from the last two minutes ([Event.HasIDOf]) is not stored again.
	// Its Ack names the first one, or the error wraps [ErrIDReused] if the
	// two differ.
	//
	// An error that wraps [ErrInvalid] or [ErrFull] means that nothing was
	// stored. After any other error the events may have been stored: append
	// them again with the same ids.
	Append(ctx context.Context, events ...Event) ([]Ack, error)

	// Follow calls fn with every record from a sequence on, in order and
	// without a gap: first the stored ones, then new ones as they come,
	// until ctx ends or fn fails. fn gets as many records at once as are
	// available, and may keep them. Follow returns the error of fn, of ctx,
	// or one that wraps [ErrHole].
	Follow(ctx context.Context, from uint64, fn func([]Record) error) error

	// Last returns the newest sequence from the log's leader. Every append
	// that was acknowledged before the call is at or below it.
	Last(ctx context.Context) (uint64, error)
}
