package records

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/natslog"
)

// subjectRead is what a read by subject has got from the stream. The archive checks its own records.
type subjectRead struct {
	subjects   []string
	from, last uint64 // last is the newest record that has come
	records    uint64
	isStopped  bool // the caller has had enough
}

// eachBySubject reads records, and then checks that none was left out, since NATS passes over missing and damaged
// ones in silence. Its counts nearly always show that. If they leave a doubt, all records of the range are read.
func (r *Reader) eachBySubject(ctx context.Context, q Query, yield func(*journal.Record) bool) error {
	if !q.Since.IsZero() {
		q.From = 0
		err := r.eachOfAll(ctx, Query{Since: q.Since, Page: 1}, func(first *journal.Record) bool {
			q.From = first.Sequence
			return false
		})
		if err != nil || q.From == 0 {
			return err
		}
	}
	read := subjectRead{subjects: q.Subjects, from: max(q.From, r.log.LastCut()+1, r.log.Skipped()+1)}
	err := r.log.Select(ctx, natslog.Selection{From: q.From, Subjects: q.Subjects, Page: q.Page}, func(record *journal.Record) bool {
		if read.last = record.Sequence; read.last >= read.from {
			read.records++
		}
		read.isStopped = !yield(record)
		return !read.isStopped
	})
	if err != nil || (read.isStopped && read.from+read.records > read.last) {
		return err
	}

	info, err := r.log.Info(ctx)
	if err != nil {
		return err
	}
	end := max(info.Last, read.last)
	if read.isStopped {
		end = read.last
	}
	if end < read.from || (!r.log.MayLack(&info, read.from, end) && r.matchesCount(ctx, &read)) {
		return nil
	}
	return r.compareWithAll(ctx, &read, end)
}

// matchesCount reports whether the stream counts as many records in the range as have come. It counts only up to
// its end, so the range is a difference. A record that is stored between the two counts can only make that too large.
func (r *Reader) matchesCount(ctx context.Context, read *subjectRead) bool {
	const attempts = 5
	for attempt := 0; attempt < attempts && read.records > 0; attempt++ {
		var later uint64
		var laterErr error
		if read.isStopped || attempt > 0 {
			later, laterErr = r.log.Count(ctx, read.last+1, read.subjects)
		}
		all, err := r.log.Count(ctx, read.from, read.subjects)
		if err != nil || laterErr != nil || all == read.records+later {
			return err == nil && laterErr == nil
		}
	}
	return read.records == 0 // Select fails if the stream counts records and sends none
}

var errEnough = errors.New("the range has been read")

// compareWithAll follows the journal up to end, which fails at a hole.
func (r *Reader) compareWithAll(ctx context.Context, read *subjectRead, end uint64) error {
	var stored uint64
	err := natslog.SparingLog{Log: r.log}.Follow(ctx, read.from, func(batch []journal.Record) error {
		for i := range batch {
			record := &batch[i]
			if record.Sequence <= read.last && slices.ContainsFunc(read.subjects, func(s string) bool { return Matches(s, record.Subject) }) {
				stored++
			}
			if record.Sequence >= end {
				return errEnough
			}
		}
		return nil
	})
	if !errors.Is(err, errEnough) {
		return err
	}
	if stored > read.records {
		return fmt.Errorf("%w: a replica has left out %d of the records %d to %d", journal.ErrHole, stored-read.records, read.from, read.last)
	}
	return nil
}
