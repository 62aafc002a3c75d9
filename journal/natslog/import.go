package natslog

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"strconv"
	"strings"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/journal"
)

// Records is a complete journal that can be read more than once.
type Records interface {
	// Each calls fn with every record from a sequence on, in order. It
	// fails if the journal is damaged.
	Each(ctx context.Context, from uint64, fn func([]journal.Record) error) error
}

// Import stores the records 1 to last of another journal, with the same bytes,
// sequences and times. The journal must be empty, or have only the first of
// these records, as after an interrupted import: then Import continues after
// them.
//
// Import first reads all records, and stores nothing if one is damaged or they
// do not fit. It calls progress with the sequences that it has checked, and
// then with those that it has stored.
//
// The error wraps [journal.ErrOccupied] if the journal has other records or a
// running projector, and [journal.ErrFull] if it is too small. Until all
// records are stored, [Open] only opens the journal with [Options.Importing].
// Several processes may import the same records at once.
func (l *Log) Import(
	ctx context.Context, records Records, last uint64, progress func(stored bool, sequence uint64),
) error {
	if err := l.importAll(ctx, records, last, progress); err != nil {
		return fmt.Errorf("import into the journal: %w", err)
	}
	return nil
}

// Compare returns an error that wraps [journal.ErrOccupied] unless the journal
// begins with the records 1 to last. It must have that many.
func (l *Log) Compare(ctx context.Context, records Records, last uint64) error {
	_, err := l.checkRecords(ctx, records, last, func(uint64) {})
	return err
}

const (
	// maxImportPercent is the share of the free space that an import may fill.
	maxImportPercent = 95
	// advisedFillPercent is how full the journal would be at the size that is
	// recommended when an import doesn't fit.
	advisedFillPercent = 90
)

// importAll makes two passes over the records. The first only validates them,
// because a record can't be removed once it is stored. The second stores them.
func (l *Log) importAll(
	ctx context.Context, records Records, last uint64, progress func(bool, uint64),
) error {
	if err := l.checkNoProjector(ctx); err != nil {
		return err
	}
	info, err := l.Info(ctx)
	if err != nil {
		return err
	}
	if err := l.reloadImported(ctx); err != nil { // another import may have stored them
		return err
	}
	if info.Last > last {
		return fmt.Errorf("%w: it has %d records, more than the %d that are to be imported",
			journal.ErrOccupied, info.Last, last)
	}

	reportChecked := func(sequence uint64) { progress(false, sequence) }
	need, err := l.checkRecords(ctx, records, info.Last, reportChecked)
	if err != nil {
		return err
	}
	room := info.MaxBytes - min(info.Bytes, info.MaxBytes)
	if need > room/100*maxImportPercent {
		advisedSize := (info.Bytes + need) / advisedFillPercent * 100
		return fmt.Errorf("%w: the records take up to %d bytes, and of its %d bytes %d are free; raise nats.maxBytes, "+
			"or nats.maxStore of an embedded server, to %d or more",
			journal.ErrFull, need, info.MaxBytes, room, advisedSize)
	}

	// Validating the records may have taken long enough for a journald to
	// start.
	if err := l.checkNoProjector(ctx); err != nil {
		return err
	}
	if err := l.setLastImportedSequence(ctx, last); err != nil {
		return err
	}

	im := &importer{log: l, ctx: ctx, nextSequence: info.Last + 1, maxBatchRecords: maxBatch}
	err = im.storeAll(records, progress)
	if errors.Is(err, journal.ErrOccupied) && im.nextSequence == l.skipped+1 {
		// Another program has written to the journal, so nothing was
		// imported. Without this reset the journal would count as an
		// unfinished import, and open only with [Options.Importing].
		err = errors.Join(err, l.setLastImportedSequence(ctx, 0))
	}
	return err
}

// checkNoProjector returns an error if a journald is acting on this journal.
// Its own records would take sequences that the import needs.
func (l *Log) checkNoProjector(ctx context.Context) error {
	holder, err := l.leaseHolder(ctx)
	if err == nil && holder != "" {
		err = fmt.Errorf("%w: journald %s serves it; stop it first", journal.ErrOccupied, holder)
	}
	return err
}

// leaseHolder returns the name of the instance that holds the projector's
// lease, or "".
func (l *Log) leaseHolder(ctx context.Context) (holder string, err error) {
	err = l.retry(ctx, "ask who the projector is", func(ctx context.Context) error {
		bucket, err := l.js.KeyValue(ctx, LeaseBucket)
		if err != nil {
			return err
		}
		entry, err := bucket.Get(ctx, leaseKey)
		if err == nil {
			holder, _, _ = strings.Cut(string(entry.Value()), " ")
		}
		return err
	})
	if errors.Is(err, jetstream.ErrBucketNotFound) || errors.Is(err, jetstream.ErrKeyNotFound) {
		return "", nil
	}
	return holder, err
}

// checkRecords is the first pass of an import. Records up to lastStored must
// equal those already in the stream, and the others must be acceptable to it.
// It returns an upper bound of the bytes that the others need.
func (l *Log) checkRecords(
	ctx context.Context, records Records, lastStored uint64, progress func(uint64),
) (need uint64, err error) {
	nextStored, stop := iter.Pull2(l.storedRecords(ctx, lastStored))
	defer stop()

	next := max(l.LastCut(), l.skipped) + 1
	err = records.Each(ctx, l.LastCut()+1, func(batch []journal.Record) error {
		for i := range batch {
			r := &batch[i]
			if r.Sequence != next {
				return fmt.Errorf("%w: its stream has room for record %d, and not for %d; import into an empty data directory, "+
					"or on NATS servers without the stream %s", journal.ErrOccupied, next, r.Sequence, Name)
			}
			next++
			if r.Sequence > lastStored {
				if err := l.checkStorable(r); err != nil {
					return err
				}
				need += storedSize(r)
				continue
			}

			stored, err, ok := nextStored()
			if err != nil {
				return err
			}
			if !ok || !sameRecord(stored, r) {
				return fmt.Errorf("%w: its record %d is not the one that is to be imported",
					journal.ErrOccupied, r.Sequence)
			}
		}
		progress(batch[len(batch)-1].Sequence)
		return nil
	})
	return need, err
}

// errStopReading ends Follow early, without an error for the caller.
var errStopReading = errors.New("no more records are needed")

// storedRecords iterates over the records in the journal, from the first one up
// to the sequence last.
func (l *Log) storedRecords(ctx context.Context, last uint64) iter.Seq2[*journal.Record, error] {
	return func(yield func(*journal.Record, error) bool) {
		if last == 0 {
			return
		}
		err := l.Follow(ctx, l.LastCut()+1, func(batch []journal.Record) error {
			for i := range batch {
				if !yield(&batch[i], nil) || batch[i].Sequence == last {
					return errStopReading
				}
			}
			return nil
		})
		if !errors.Is(err, errStopReading) {
			yield(nil, err)
		}
	}
}

func sameRecord(a, b *journal.Record) bool {
	return a.Sequence == b.Sequence && a.Time.Equal(b.Time) &&
		a.Subject == b.Subject && string(a.Raw) == string(b.Raw)
}

// checkStorable returns an error if the stream would refuse a record.
func (l *Log) checkStorable(r *journal.Record) error {
	inJournal := strings.HasPrefix(r.Subject, strings.TrimSuffix(subjects, ">"))
	if !inJournal || strings.ContainsAny(r.Subject, " \t\r\n*>") {
		return fmt.Errorf("record %d has the subject %.200q, which does not belong to a journal",
			r.Sequence, r.Subject)
	}

	size := len(r.Raw) + maxImportHeaders
	limit := int64(l.stream.CachedInfo().Config.MaxMsgSize)
	if limit > 0 && int64(size) > limit {
		return fmt.Errorf("record %d has %d bytes, and max_msg_size of the stream is %d; run: nats stream edit %s --max-msg-size=%d",
			r.Sequence, size, limit, Name, size)
	}
	return nil
}

const (
	// maxImportHeaders bounds the size of an imported message's headers: time,
	// batch id, number in the batch, and expected sequence.
	maxImportHeaders = 200
	// messageOverhead is the stored size of a message without subject and data.
	messageOverhead = 34
)

func storedSize(r *journal.Record) uint64 {
	return uint64(messageOverhead + maxImportHeaders + len(r.Subject) + len(r.Raw)) //nolint:gosec // lengths
}

// setLastImportedSequence stores the sequence of the last record to import in
// the stream's metadata. This happens before the first record is stored. 0
// removes the entry.
func (l *Log) setLastImportedSequence(ctx context.Context, last uint64) error {
	if l.lastImportedSequence.Load() == last && (!l.opts.Succeeds || l.firstOwn == last+1) {
		return nil
	}
	return l.retry(ctx, "note in the stream what is imported", func(ctx context.Context) error {
		info, err := l.stream.Info(ctx)
		if err != nil {
			return err
		}

		config := info.Config
		config.Metadata = maps.Clone(config.Metadata)
		if config.Metadata == nil {
			config.Metadata = map[string]string{}
		}
		config.Metadata[ImportedMetadata] = strconv.FormatUint(last, 10)
		if last == 0 {
			delete(config.Metadata, ImportedMetadata)
			delete(config.Metadata, firstOwnMetadata)
		} else if l.opts.Succeeds {
			config = withSequence(config, firstOwnMetadata, last+1)
		}

		s, err := l.js.UpdateStream(ctx, config)
		if err == nil {
			l.stream, l.firstOwn = s, sequenceIn(&config, firstOwnMetadata)
			l.lastImportedSequence.Store(last)
		}
		return err
	})
}

// importer is the second pass of an import. It stores records in atomic
// batches, each on condition that the stream ends just before the batch's first
// sequence. A record therefore gets its original sequence or is not stored at
// all, which makes retries and concurrent imports safe.
type importer struct {
	log             *Log
	ctx             context.Context
	nextSequence    uint64           // sequence of the next record to store
	batch           []journal.Record // buffered records; the first one has nextSequence
	batchBytes      int              // bytes buffered since the batch was last empty
	maxBatchRecords int              // most records to send at once; lowered if the server refuses
}

// storeAll stores all records from im.nextSequence on.
func (im *importer) storeAll(records Records, progress func(stored bool, sequence uint64)) error {
	err := records.Each(im.ctx, im.nextSequence, func(batch []journal.Record) error {
		err := im.add(batch)
		progress(true, im.nextSequence-1)
		return err
	})
	if err == nil {
		err = im.flush()
		progress(true, im.nextSequence-1)
	}
	return err
}

// add buffers records, and flushes whenever the batch is full.
func (im *importer) add(records []journal.Record) error {
	for i := range records {
		if records[i].Sequence < im.nextSequence {
			continue // another process has stored it
		}
		im.batch = append(im.batch, records[i])
		im.batchBytes += len(records[i].Raw) + maxImportHeaders
		if len(im.batch) == maxBatch || im.batchBytes >= maxCommitSize {
			if err := im.flush(); err != nil {
				return err
			}
		}
	}
	return nil
}

// flush stores the batch. After a failed attempt, it first asks the stream's
// leader which records are stored.
func (im *importer) flush() error {
	for failures := 0; len(im.batch) > 0; {
		if im.ctx.Err() != nil {
			return context.Cause(im.ctx)
		}

		n := min(len(im.batch), im.maxBatchRecords)
		err := im.send(im.batch[:n])
		switch outcome := publishOutcomeOf(err); {
		case outcome == outcomeStored:
			im.removeStored(n)
			failures = 0
			continue
		case outcome == outcomeBatchTooLarge:
			im.maxBatchRecords = max(n/2, 1)
			failures = 0
			continue
		case outcome == outcomeFull:
			return fmt.Errorf("record %d or one after it: %w", im.nextSequence, im.log.fullError(err))
		case outcome == outcomeRefused && !natsconn.IsWrongLastSequence(err):
			return fmt.Errorf("store record %d and those after it: %w", im.nextSequence, err)
		}

		// The server was busy, its answer was lost, or another process wrote
		// first. Some of the records may be in the stream by now.
		failures++
		im.log.logger.Warn("import failed, retrying",
			"attempt", failures, "record", im.nextSequence, "error", err)
		if err := waitToRetry(im.ctx, failures); err != nil {
			return err
		}
		before := im.nextSequence
		if err := im.skipStored(); err != nil {
			return err
		}
		if im.nextSequence > before {
			failures = 0
		}
	}
	return nil
}

// removeStored removes the first n records from the batch after they were
// stored.
func (im *importer) removeStored(n int) {
	im.nextSequence += uint64(n) //nolint:gosec // a length
	im.batch = im.batch[n:]
	if len(im.batch) == 0 {
		im.batch, im.batchBytes = nil, 0
	}
}

// send tries once to store the first records of the batch.
func (im *importer) send(records []journal.Record) error {
	items := make([]*outgoingMessage, len(records))
	for i := range records {
		r := &records[i]
		header := nats.Header{timeHeader: {strconv.FormatInt(r.Time.UnixNano(), 10)}}
		if i == 0 {
			header.Set(jetstream.ExpectedLastSeqHeader, strconv.FormatUint(im.nextSequence-1, 10))
		}
		items[i] = &outgoingMessage{msg: &nats.Msg{Subject: r.Subject, Data: r.Raw, Header: header}}
	}

	if err := im.log.publish(items); err != nil {
		return err
	}
	im.log.noteStoredSequence(items[len(items)-1].ack.Sequence)
	return nil
}

// skipStored removes the records from the batch that an attempt, or another
// process, has stored.
func (im *importer) skipStored() error {
	last, err := im.log.Last(im.ctx)
	if err != nil || last < im.nextSequence {
		return err
	}

	err = im.log.Follow(im.ctx, im.nextSequence, func(found []journal.Record) error {
		for i := range found {
			if !sameRecord(&found[i], &im.batch[0]) {
				return fmt.Errorf("%w: somebody else has stored another record %d",
					journal.ErrOccupied, im.nextSequence)
			}
			im.removeStored(1)
			if len(im.batch) == 0 || im.nextSequence > last {
				return errStopReading
			}
		}
		return nil
	})
	if errors.Is(err, errStopReading) {
		return nil
	}
	return err
}
