package natslog

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/journal"
)

// Archive has the records that were cut from the stream. With it a [Log] reads as
// if nothing was cut.
type Archive interface {
	// Each passes the records in a range of sequences to fn, in batches that it may
	// keep. With subjects it passes only those that match one.
	Each(ctx context.Context, from, to uint64, subjects []string, fn func([]journal.Record) error) error

	// SequenceAt returns the first sequence at or after a time, and at most to+1.
	SequenceAt(ctx context.Context, at time.Time, to uint64) (uint64, error)
}

// noArchive tells a reader without [Options.Archive] where the cut records are.
type noArchive struct{ lastCut uint64 }

func (a noArchive) Each(context.Context, uint64, uint64, []string, func([]journal.Record) error) error {
	return a.cutError()
}

func (a noArchive) SequenceAt(_ context.Context, _ time.Time, to uint64) (uint64, error) {
	if to == 0 {
		return 1, nil
	}
	return 0, a.cutError()
}

func (a noArchive) cutError() error {
	return fmt.Errorf("retention has cut the stream after record %d, and this reader has only the stream; "+
		"begin at record %d, or read the server or its archive with package replay/source", a.lastCut, a.lastCut+1)
}

func (l *Log) archive() Archive {
	if l.opts.Archive == nil {
		return noArchive{l.LastCut()}
	}
	return l.opts.Archive
}

// HasRetention reports whether the stream was rebuilt so that it can be cut.
func (l *Log) HasRetention() bool { return l.hasRetention.Load() }

// LastCut returns the newest sequence that is known to be only in the archive.
// [Log.Info] brings it up to date.
func (l *Log) LastCut() uint64 { return l.lastCut.Load() }

// noteCut notes the beginning of the stream. Without retention a late one is a hole.
func (l *Log) noteCut(info *jetstream.StreamInfo) {
	if HasRetention(info) {
		raise(&l.lastCut, max(info.State.FirstSeq, 1)-1)
		l.hasRetention.Store(true)
	}
}

// isCut reports whether a record has to be read in the archive.
func (l *Log) isCut(sequence uint64) bool { return sequence <= l.LastCut() }

// readArchive returns the error of fn as it is. The archive's own errors are no
// holes, which would end the process: elections need no old records.
func (l *Log) readArchive(ctx context.Context, from, to uint64, subjects []string, fn func([]journal.Record) error) error {
	var fnErr error
	err := l.archive().Each(ctx, from, to, subjects, func(batch []journal.Record) error {
		fnErr = fn(batch)
		return fnErr
	})
	if err != nil && fnErr == nil {
		return fmt.Errorf("%w: %w", journal.ErrArchive, err)
	}
	return fnErr
}

// follow reads the archive and then the stream. If a cut overtakes it, it goes
// back to the archive.
func (l *Log) follow(ctx context.Context, from uint64, f *follower) error {
	var fnErr error
	fn := f.onRecords
	f.onRecords = func(batch []journal.Record) error {
		fnErr = fn(batch)
		return fnErr
	}

	for f.nextSequence = max(from, l.skipped+1); ; {
		for l.isCut(f.nextSequence) {
			cut := l.LastCut()
			if err := l.readArchive(ctx, f.nextSequence, cut, nil, fn); err != nil {
				return contextError(ctx, err)
			}
			f.nextSequence = cut + 1
		}
		// The stream's leader is asked before a hole is reported, so LastCut is current.
		if err := l.followStream(ctx, f); fnErr != nil || !errors.Is(err, journal.ErrHole) || !l.isCut(f.nextSequence) {
			return err
		}
	}
}

// appendArchived appends records from a sequence on until there are limit, or the
// stream has the next one. It returns the sequence at which the stream begins.
func (l *Log) appendArchived(ctx context.Context, records *[]journal.Record, from uint64, limit int) (next uint64, err error) {
	cut := l.LastCut()
	add := func(batch []journal.Record) error {
		for _, r := range batch {
			r.Raw = bytes.Clone(r.Raw) // it would keep its whole batch in memory
			if *records = append(*records, r); len(*records) == limit {
				return errStopReading
			}
		}
		return nil
	}
	// The short range is enough, unless a restore has skipped sequences in it.
	short := min(cut, from+uint64(limit-len(*records))-1)
	if err = l.readArchive(ctx, from, short, nil, add); err == nil {
		err = l.readArchive(ctx, short+1, cut, nil, add)
	}
	if errors.Is(err, errStopReading) {
		err = nil
	}
	return cut + 1, err
}

// readRaw returns the bytes of a record, wherever it is.
func (l *Log) readRaw(ctx context.Context, sequence uint64) (raw []byte, _ error) {
	m, err := l.getMessage(ctx, sequence)
	if err == nil {
		return m.Data, nil
	}
	if l.isCut(sequence) {
		err = l.readArchive(ctx, sequence, sequence, nil, func(batch []journal.Record) error {
			raw = batch[0].Raw
			return nil
		})
	}
	return raw, err
}

// selectWithArchive is [Log.Select] for a stream that may be cut.
func (l *Log) selectWithArchive(ctx context.Context, s Selection, fn func(*journal.Record) bool) error {
	info, err := l.Info(ctx)
	if err != nil {
		return err
	}
	cut := l.LastCut()
	if s.From = max(s.From, l.skipped+1); !s.Since.IsZero() {
		s.From = cut + 1
		if info.Messages == 0 || !s.Since.After(info.firstTime) {
			if s.From, err = l.archive().SequenceAt(ctx, s.Since, cut); err != nil {
				return fmt.Errorf("%w: %w", journal.ErrArchive, err)
			}
		}
	}

	for ; s.From <= cut; s.From, s.Since, cut = cut+1, (time.Time{}), l.LastCut() {
		err := l.readArchive(ctx, s.From, cut, s.Subjects, func(batch []journal.Record) error {
			for i := range batch {
				if !fn(&batch[i]) {
					return errStopReading
				}
			}
			return nil
		})
		if errors.Is(err, errStopReading) {
			return nil
		}
		if err != nil {
			return err
		}
	}

	// A consumer with a filter would pass over newly cut records in silence.
	if err := l.selectInStream(ctx, s, fn); err != nil {
		return err
	}
	info, err = l.Info(ctx)
	if err == nil && l.isCut(s.From) && (info.Messages == 0 || !s.Since.After(info.firstTime)) {
		return errors.New("the records were moved to the archive while they were read")
	}
	return err
}

// Cut removes the records up to a sequence from the stream. The caller has read
// them back from the archive.
func (l *Log) Cut(ctx context.Context, last uint64) error {
	info, err := l.BestInfo(ctx)
	if err != nil {
		return err
	}
	// NATS takes a purge without a sequence, or beyond the end, for one of everything.
	if last == 0 || last >= info.Last {
		return fmt.Errorf("a cut after record %d is not within the journal, which ends with %d", last, info.Last)
	}
	if err := l.retry(ctx, "cut the stream", func(ctx context.Context) error { return purgeUpTo(ctx, l.stream, last) }); err != nil {
		return err
	}
	_, err = l.Info(ctx)
	return err
}

// purgeUpTo also moves the end of an empty stream to a sequence. It may be repeated at any time.
func purgeUpTo(ctx context.Context, s jetstream.Stream, last uint64) error {
	if last == 0 || last >= math.MaxInt64 {
		return fmt.Errorf("a purge up to sequence %d would remove all records", last)
	}
	return s.Purge(ctx, jetstream.WithPurgeSequence(last+1))
}
