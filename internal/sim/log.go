// Package sim has the surroundings of a projector in memory: a [Log], the
// [Heartbeats] and a [Target]. An [Instance] drives a real [projector.Core]
// among them. Nothing here does I/O or starts a goroutine, so a run on a virtual
// clock always gives the same journal.
//
// Scenarios run on this package, so it is part of the program.
package sim

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/leadership-journal/journald/journal"
)

// Records are a journal that begins at sequence 1. They are a replay.Source.
type Records []journal.Record

// Each calls fn once, with all records from a sequence on.
func (r Records) Each(_ context.Context, from uint64, fn func([]journal.Record) error) error {
	if from > uint64(len(r)) {
		return nil
	}
	return fn(r[max(from, 1)-1:])
}

// Log is a [journal.Log] in memory. The methods with a context are safe for
// concurrent use. The other ones and the fields are for a caller that has the
// log to itself.
type Log struct {
	Now     func() time.Time      // called once for each record
	Stored  func(*journal.Record) // called with each new record; may be nil
	Records Records               // those since the last call of Take

	mu        sync.Mutex
	taken     uint64            // number of records before Records
	sequences map[string]uint64 // by message id
}

// Sequence returns the sequence of the newest record.
func (l *Log) Sequence() uint64 { return l.taken + uint64(len(l.Records)) }

// Store stores a message as it is, even an invalid or a repeated one.
func (l *Log) Store(subject string, raw []byte) {
	l.store(journal.NewRecord(l.Sequence()+1, l.Now(), subject, raw))
}

func (l *Log) store(r journal.Record) {
	l.Records = append(l.Records, r)
	if l.Stored != nil {
		l.Stored(&l.Records[len(l.Records)-1])
	}
}

// Add stores a valid event, unless the log has one with its source and id.
func (l *Log) Add(e journal.Event) (journal.Ack, error) {
	id := e.MessageID()
	if first, ok := l.sequences[id]; ok {
		return journal.Ack{Sequence: first, Duplicate: true}, nil
	}
	raw, err := e.Encode()
	if err != nil {
		return journal.Ack{}, fmt.Errorf("encode the %s: %w", e.Data.Kind(), err)
	}
	r := journal.NewRecord(l.Sequence()+1, l.Now(), e.Subject(), raw)
	if r.Err != nil {
		return journal.Ack{}, fmt.Errorf("the %s is not a valid event: %w", e.Data.Kind(), r.Err)
	}

	if l.sequences == nil {
		l.sequences = map[string]uint64{}
	}
	l.sequences[id] = r.Sequence
	l.store(r)
	return journal.Ack{Sequence: r.Sequence}, nil
}

// Take returns the records and forgets them, so that a long journal needs little
// memory. Nobody can read them from the log afterward.
func (l *Log) Take() Records {
	records := l.Records
	l.taken, l.Records = l.Sequence(), nil
	clear(l.sequences)
	return records
}

// BeginAfter lets an empty log skip the sequences up to this one, as a restored journal does.
func (l *Log) BeginAfter(sequence uint64) { l.taken = sequence }

// from returns the records from a sequence on.
func (l *Log) from(sequence uint64) Records { return l.Records[max(sequence-1, l.taken)-l.taken:] }

// Append adds events. Unlike a real log it keeps those before an invalid one.
func (l *Log) Append(ctx context.Context, events ...journal.Event) (acks []journal.Ack, err error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	acks = make([]journal.Ack, len(events))
	for i := range events {
		if acks[i], err = l.Add(events[i]); err != nil {
			return nil, err
		}
	}
	return acks, nil
}

// Read returns up to limit records from a sequence on.
func (l *Log) Read(_ context.Context, from uint64, limit int) ([]journal.Record, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	rest := l.from(from)
	return rest[:min(limit, len(rest))], nil
}

// Follow passes on the stored records. It fails where a real log would wait for
// more, so fn must end it at the record that it needs.
func (l *Log) Follow(_ context.Context, from uint64, fn func([]journal.Record) error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := fn(l.from(from)); err != nil {
		return err
	}
	return errors.New("the reader has gone beyond the end of the journal")
}

// Last returns the sequence of the newest record.
func (l *Log) Last(context.Context) (uint64, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.Sequence(), nil
}
