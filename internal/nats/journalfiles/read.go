package journalfiles

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/leadership-journal/journald/internal/nats/blockfile"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/natslog"
)

// damagedKind is the kind in the subject of a record that replaces an
// unreadable one.
const damagedKind = "damaged"

// LastCut returns the newest record that retention has removed from the files, or 0.
func (f *Files) LastCut() uint64 { return f.cut }

// firstStored returns the sequence with which the files should begin.
func (f *Files) firstStored() uint64 { return max(f.cut, f.streamInfo.skipped) + 1 }

// IsPlaceholder reports whether a record stands for one that [Files.Each] could not read.
func IsPlaceholder(r *journal.Record) bool { return r.Subject == journal.Subject("", "", damagedKind) }

// Each calls fn with batches of records, in order, starting at the sequence
// from.
//
// A record that can't be read is replaced by a placeholder that states the
// cause. Leaving it out would renumber the later records in an import, and
// services use those sequences as fencing tokens. A placeholder is not a valid
// event, so it has no effect on the view.
func (f *Files) Each(ctx context.Context, from uint64, fn func([]journal.Record) error) error {
	if max(from, 1) <= f.cut {
		return fmt.Errorf("the records up to %d are only in the archive", f.cut)
	}
	r := &reader{files: f, nextSequence: f.firstStored(), gaps: f.gaps}
	for _, b := range f.blocks {
		err := b.read(ctx, r.add, func(fault blockfile.Fault) {
			if fault.Corrected != nil {
				r.add(fault.Corrected)
			}
		})
		if err == nil {
			err = r.flush(from, fn)
		}
		if err != nil {
			return err
		}
	}

	// The newest records may be unreadable too.
	r.fillUpTo(f.last+1, r.lastTime)
	return r.flush(from, fn)
}

// reader turns the entries of blocks into records with consecutive sequences.
// Every sequence below nextSequence has been added to a batch, as a record or
// as a placeholder.
type reader struct {
	files        *Files
	nextSequence uint64
	lastTime     time.Time // time of the newest record, or zero before the first
	gaps         []Gap     // unreadable ranges that fillUpTo has not passed yet
	batch        []journal.Record
}

// add appends an entry's record to the batch, after placeholders for any
// sequences that were skipped. It ignores deleted and repeated records.
func (r *reader) add(e *blockfile.Entry) {
	if e.Kind != blockfile.Message || e.Sequence < r.nextSequence || r.files.deleted[e.Sequence] {
		return
	}

	record := r.files.record(e)
	if r.lastTime.IsZero() {
		r.lastTime = record.Time // the records before the first readable one get its time
	}
	r.fillUpTo(e.Sequence, r.lastTime)
	r.batch = append(r.batch, record)
	r.nextSequence = e.Sequence + 1
	r.lastTime = record.Time
}

// record converts an entry that holds a message.
func (f *Files) record(e *blockfile.Entry) journal.Record {
	m := &nats.Msg{Subject: string(e.Subject), Data: e.Data}
	if e.Header != nil {
		m.Header, _ = nats.DecodeHeadersMsg(e.Header) // no error is possible: the checksum was correct
	}
	return natslog.Record(f.streamInfo.imported, e.Sequence, time.Unix(0, e.Time), m)
}

// fillUpTo appends placeholders with the given time, up to but not including
// sequence.
func (r *reader) fillUpTo(sequence uint64, at time.Time) {
	for ; r.nextSequence < sequence; r.nextSequence++ {
		for len(r.gaps) > 0 && r.gaps[0].Last < r.nextSequence {
			r.gaps = r.gaps[1:]
		}
		cause := ""
		if len(r.gaps) > 0 {
			cause = r.gaps[0].Cause
		}

		if r.nextSequence > 1 && r.nextSequence == r.files.streamInfo.skipped+1 {
			r.batch = append(r.batch, beginning(r.nextSequence, at))
			continue
		}
		raw, err := json.Marshal(map[string]string{damagedKind: cause})
		if err != nil {
			panic(err) // a map of strings always encodes
		}
		subject := journal.Subject("", "", damagedKind)
		r.batch = append(r.batch, journal.NewRecord(r.nextSequence, at, subject, raw))
	}
}

// beginning replaces the first record after skipped sequences, since no other kind may follow them.
func beginning(sequence uint64, at time.Time) journal.Record {
	source := journal.RoleProjector.Source(damagedKind)
	e := journal.Event{ID: damagedKind, Source: source, Group: "_", Time: at.UTC(), Data: &journal.Restore{}}
	raw, err := e.Encode()
	if err != nil {
		panic(err) // the event is constant, apart from its time
	}
	return journal.NewRecord(sequence, at, e.Subject(), raw)
}

// flush empties the batch, and calls fn with its records at or after from.
func (r *reader) flush(from uint64, fn func([]journal.Record) error) error {
	batch := r.batch
	r.batch = nil
	for len(batch) > 0 && batch[0].Sequence < from {
		batch = batch[1:]
	}
	if len(batch) == 0 {
		return nil
	}
	return fn(batch)
}

// describe lists the first few gaps, one per line, for an error message.
func describe(gaps []Gap) string {
	const limit = 10
	var lines []string
	for _, g := range gaps[:min(len(gaps), limit)] {
		lines = append(lines, g.String())
	}
	if more := len(gaps) - limit; more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more gaps", more))
	}
	return strings.Join(lines, "\n  ")
}
