package offline

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/history/records"
	"github.com/leadership-journal/journald/internal/snapshot"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay"
)

// spool is a journal in a temporary file. An export may be compressed, or come from a pipe, and
// so can't be read twice or in the middle.
type spool struct {
	file  *os.File
	index []spooled

	mu        sync.Mutex // guards the fields below
	until     time.Time  // see [Journal.CompleteUntil]
	size      int64
	snapshots []spooledSnapshot
}

// spooled locates a record: its subject, and then its bytes.
type spooled struct {
	sequence        uint64
	time, offset    int64
	subject, length int
}

type spooledSnapshot struct {
	snapshot.Snapshot
	offset, length int64
}

// recordsAtOnce and bytesAtOnce limit a batch.
const recordsAtOnce, bytesAtOnce = 256, 4 << 20

var errReadOnly = errors.New("an exported journal can only be read")

func (s *spool) add(batch []journal.Record) error {
	var text []byte
	for i := range batch {
		r := &batch[i]
		s.index = append(s.index, spooled{r.Sequence, r.Time.UnixNano(), s.size + int64(len(text)), len(r.Subject), len(r.Subject) + len(r.Raw)})
		text = append(append(text, r.Subject...), r.Raw...)
	}
	return s.write(text)
}

func (s *spool) write(text []byte) error {
	if _, err := s.file.WriteAt(text, s.size); err != nil {
		return fmt.Errorf("write a temporary copy of the journal (TMPDIR chooses its place): %w", err)
	}
	s.size += int64(len(text))
	return nil
}

func (s *spool) from(sequence uint64) []spooled {
	return s.index[sort.Search(len(s.index), func(i int) bool { return s.index[i].sequence >= sequence }):]
}

// each passes batches of the records whose subjects match to fn.
func (s *spool) each(ctx context.Context, rest []spooled, subjects []string, fn func([]journal.Record) error) error {
	for len(rest) > 0 && ctx.Err() == nil {
		start := rest[0].offset
		n := sort.Search(min(len(rest), recordsAtOnce), func(i int) bool { return rest[i].offset-start > bytesAtOnce })
		text := make([]byte, int(rest[n-1].offset-start)+rest[n-1].length)
		if _, err := s.file.ReadAt(text, start); err != nil {
			return fmt.Errorf("read the temporary copy of the journal: %w", err)
		}
		batch := make([]journal.Record, 0, n)
		for _, r := range rest[:n] {
			if raw := text[r.offset-start:][:r.length:r.length]; matches(subjects, string(raw[:r.subject])) {
				batch = append(batch, journal.NewRecord(r.sequence, time.Unix(0, r.time).UTC(), string(raw[:r.subject]), raw[r.subject:]))
			}
		}
		if err := fn(batch); err != nil {
			return err
		}
		rest = rest[n:]
	}
	return context.Cause(ctx)
}

func matches(filters []string, subject string) bool {
	return len(filters) == 0 || slices.ContainsFunc(filters, func(filter string) bool {
		return slices.EqualFunc(strings.Split(filter, "."), strings.Split(subject, "."), func(f, s string) bool { return f == "*" || f == s })
	})
}

// Append implements [journal.Log].
func (*spool) Append(context.Context, ...journal.Event) ([]journal.Ack, error) {
	return nil, errReadOnly
}

// Last implements [journal.Log].
func (s *spool) Last(context.Context) (uint64, error) { return s.last().sequence, nil }

func (s *spool) last() spooled {
	if len(s.index) == 0 {
		return spooled{}
	}
	return s.index[len(s.index)-1]
}

// EndsAt tells the service the time after which nothing is known.
func (s *spool) EndsAt() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	if last := time.Unix(0, s.last().time).UTC(); last.After(s.until) {
		return last
	}
	return s.until
}

// Follow implements [journal.Log].
func (s *spool) Follow(ctx context.Context, from uint64, fn func([]journal.Record) error) error {
	if err := s.each(ctx, s.from(from), nil, fn); err != nil {
		return err
	}
	<-ctx.Done()
	return context.Cause(ctx)
}

// Read implements [server.Log].
func (s *spool) Read(ctx context.Context, from uint64, limit int) (found []journal.Record, err error) {
	rest := s.from(from)
	err = s.each(ctx, rest[:min(len(rest), max(limit, 0))], nil, func(batch []journal.Record) error {
		found = append(found, batch...)
		return nil
	})
	return found, err
}

var errEnough = errors.New("the reader has enough")

// Each implements [server.Reader].
func (s *spool) Each(ctx context.Context, q records.Query, yield func(*journal.Record) bool) error {
	rest := s.from(q.From)
	if !q.Since.IsZero() {
		since := replay.Position{Time: q.Since, Floor: q.Floor, Ceiling: q.Ceiling}
		for rest = s.index; len(rest) > 0 && since.Before(rest[0].sequence, time.Unix(0, rest[0].time)); {
			rest = rest[1:]
		}
	}
	err := s.each(ctx, rest, q.Subjects, func(batch []journal.Record) error {
		for i := range batch {
			if !yield(&batch[i]) {
				return errEnough
			}
		}
		return nil
	})
	if errors.Is(err, errEnough) {
		return nil
	}
	return err
}
