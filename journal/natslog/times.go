package natslog

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/journal"
)

// A record's time is normally the timestamp that the server gave its message.
// An imported record must keep its original time, but a client can't set that
// timestamp, so the time travels in a header. The header only counts within the
// imported range; a later publisher can't use it to backdate a record.
const (
	// timeHeader is the message header of an imported record. It has the
	// record's time in the original journal, in nanoseconds since 1970.
	timeHeader = "Journald-Time"

	// ImportedMetadata is the key in the stream's metadata for the sequence
	// of the last imported record. Up to this record, the time is in
	// timeHeader.
	ImportedMetadata = "journald-imported"
)

// Record converts a message in the stream to a record. All readers of the
// stream must use it, so that they agree on the times of imported records.
//
// lastImported is the result of [Log.Imported], and storedAt is the server's
// timestamp of the message.
func Record(lastImported, sequence uint64, storedAt time.Time, m *nats.Msg) journal.Record {
	return journal.NewRecord(sequence, recordTime(lastImported, sequence, storedAt, m), m.Subject, m.Data)
}

func recordTime(lastImported, sequence uint64, storedAt time.Time, m *nats.Msg) time.Time {
	if sequence <= lastImported {
		if ns, err := strconv.ParseInt(m.Header.Get(timeHeader), 10, 64); err == nil {
			return time.Unix(0, ns).UTC()
		}
	}
	return storedAt.UTC()
}

// Imported returns the sequence of the last imported record, or 0 if the
// journal was not imported. While an import is running, the last record may not
// be stored yet.
func (l *Log) Imported() uint64 { return l.lastImportedSequence.Load() }

// readImportedMetadata reads the sequence of the last imported record from the
// stream's metadata.
func readImportedMetadata(config *jetstream.StreamConfig) (uint64, error) {
	text, ok := config.Metadata[ImportedMetadata]
	if !ok {
		return 0, nil
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("metadata %s of stream %s is %q, not a sequence: %w",
			ImportedMetadata, Name, text, err)
	}
	return n, nil
}

// loadLastImportedSequence reads the sequence of the last imported record from
// the stream. It returns an error if an import is unfinished, because new
// events would take the sequences of the missing records.
func (l *Log) loadLastImportedSequence() error {
	info := l.stream.CachedInfo()
	imported, err := readImportedMetadata(&info.Config)
	if err != nil {
		return err
	}
	l.lastImportedSequence.Store(imported)

	if !IsBeingImported(info) || l.opts.Importing {
		return nil
	}
	if l.IsRestoring() {
		return errors.New("a restore has not ended; run `journald restore` again")
	}
	stored := fmt.Sprintf("%d of %d records", info.State.LastSeq-l.skipped, imported-l.skipped)
	if info.State.LastSeq == l.skipped && imported == l.skipped+1 {
		stored = "no record" // their number may not be known yet
	}
	return fmt.Errorf("an import has stored %s; finish it first: the same `journald import` command goes on where it stopped", stored)
}

// IsBeingImported reports whether the journal's stream has an unfinished import.
func IsBeingImported(info *jetstream.StreamInfo) bool {
	imported, _ := readImportedMetadata(&info.Config) // Open reports an invalid value
	return imported > info.State.LastSeq
}
