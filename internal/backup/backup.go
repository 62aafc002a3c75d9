// Package backup copies the journal to an archive as it grows, removes old records
// from the live journal, and restores a lost one.
//
// No election waits for the archive. While it is away nothing is cut, and only
// questions about records before the cut fail.
package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sort"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/leadership-journal/journald/archive"
	"github.com/leadership-journal/journald/archive/ledger"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/backup/segment"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/natslog"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/replay/seal"
)

// Options configure a [Backup]. All are required, except Keep.
type Options struct {
	Archive   *segment.Archive
	Log       *natslog.Log
	Snapshots *archive.Store
	Seals     *ledger.Store
	Key       *seal.Key

	Interval time.Duration // between two uploads
	Keep     time.Duration // age up to which records stay in the stream; 0 keeps all
	Now      func() time.Time

	// Active reports whether this instance is the active one. Only that one writes.
	Active func() bool

	// Unprepared returns the instances that are not known to be ready for a cut.
	Unprepared func() []string

	// Absent returns the candidates that are away, and would not notice a cut when they return.
	Absent func() []string

	Logger *slog.Logger
}

// Backup looks after the archive of a running journal.
type Backup struct {
	opts Options

	writing chan struct{}   // a lock for writer, for which the wait can end
	writer  *segment.Writer // nil after an error

	isListed atomic.Bool
	faults   [tasks]atomic.Pointer[error] // of the last attempt

	// Only retain uses these.
	rebuildAfter time.Time
	rebuildPause time.Duration
	trimmed      uint64 // the cut up to which the buckets are trimmed
}

// Each task has a goroutine, so that a long check does not delay the next upload.
const (
	uploading = iota
	retaining
	scrubbing
	tasks
)

const (
	scrubInterval = time.Hour
	finishTimeout = 5 * time.Second
)

// New returns a backup. [Backup.Run] does the work.
func New(opts Options) *Backup { return &Backup{opts: opts, writing: make(chan struct{}, 1)} }

// Run works until ctx ends. Faults are logged, and shown by [Backup.State].
func (b *Backup) Run(ctx context.Context) error {
	b.rebuildAfter = time.Now().Add(reconnectTime)
	var group sync.WaitGroup
	group.Go(func() { b.repeat(ctx, uploading, b.upload) })
	group.Go(func() { b.repeat(ctx, retaining, b.retain) })

	// The hour selects the segment, so restarts do not begin anew. A damaged one
	// is checked until it is repaired.
	var hour int
	b.repeat(ctx, scrubbing, func(ctx context.Context) error {
		if now := int(time.Now().Unix() / int64(scrubInterval.Seconds())); b.faults[scrubbing].Load() == nil {
			if now == hour || !b.opts.Active() {
				return nil
			}
			hour = now
		}
		return b.opts.Archive.Scrub(ctx, hour)
	})
	group.Wait()
	return nil
}

func (b *Backup) repeat(ctx context.Context, task int, step func(context.Context) error) {
	var loggedAt time.Time
	for ok := true; ok; ok = sleep.For(ctx, b.opts.Interval) {
		err := step(ctx)
		switch {
		case ctx.Err() != nil:
		case err == nil:
			b.faults[task].Store(nil)
		case b.faults[task].Swap(&err) == nil || time.Since(loggedAt) > time.Minute:
			b.opts.Logger.WarnContext(ctx, "looking after the archive failed, retrying", "error", err)
			loggedAt = time.Now()
		}
	}
}

// Finish archives the last records of an instance that stops.
func (b *Backup) Finish(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), finishTimeout)
	defer cancel()
	if err := b.catchUp(ctx); err != nil {
		b.opts.Logger.WarnContext(ctx, "the newest records are not archived", "error", err)
	}
}

func (b *Backup) upload(ctx context.Context) error {
	step := b.list
	if b.opts.Active() {
		step = b.catchUp
	}
	if err := step(ctx); err != nil {
		return err
	}
	return cmp.Or(b.opts.Archive.Missing(max(b.opts.Archive.Last(), b.opts.Log.LastCut())), b.opts.Archive.RefreshSnapshots(ctx))
}

func (b *Backup) list(ctx context.Context) error {
	err := b.opts.Archive.Refresh(ctx)
	if err == nil {
		b.isListed.Store(true)
	}
	return err
}

// catchUp archives the records that are stored now.
func (b *Backup) catchUp(ctx context.Context) error {
	select {
	case b.writing <- struct{}{}:
		defer func() { <-b.writing }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}

	if err := b.list(ctx); err != nil {
		return err
	}
	archived := b.opts.Archive.Last()
	last, err := b.opts.Log.Last(ctx)
	if err != nil {
		return err
	}
	if archived > last {
		return fmt.Errorf("the archive ends with record %d, and the journal with %d: another journal writes to it", archived, last)
	}

	w := b.writer
	if b.writer = nil; w == nil || !w.IsCurrent() {
		if w, err = b.opts.Archive.NewWriter(ctx, b.opts.Key, b.opts.Log.LastCut()); err != nil {
			return err
		}
	}
	if err := b.read(ctx, w.Next(), last, func(batch []journal.Record) error { return w.Add(ctx, batch) }); err != nil {
		return err
	}
	if err := w.Flush(ctx); err != nil {
		return err
	}
	b.writer = w
	return nil
}

var errRangeRead = errors.New("the range was read")

// read passes a range of the journal to fn.
func (b *Backup) read(ctx context.Context, from, to uint64, fn func([]journal.Record) error) error {
	if from > to {
		return nil
	}
	err := natslog.SparingLog{Log: b.opts.Log}.Follow(ctx, from, func(batch []journal.Record) error {
		n := sort.Search(len(batch), func(i int) bool { return batch[i].Sequence > to })
		if err := fn(batch[:n]); err != nil || batch[len(batch)-1].Sequence < to {
			return err
		}
		return errRangeRead
	})
	if errors.Is(err, errRangeRead) {
		return nil
	}
	return err
}

// IsPrepared reports whether this instance has retention, and reads the archive.
func (b *Backup) IsPrepared() bool {
	return b.opts.Keep > 0 && b.opts.Archive.Last() > 0 && b.faults[uploading].Load() == nil
}

// State describes the archive by its last listing. It does not wait for the store.
func (b *Backup) State(ctx context.Context) *api.Archive {
	state := &api.Archive{}
	for i := range b.faults {
		if err := b.faults[i].Load(); err != nil && state.Fault == "" {
			state.Fault = strings.ToValidUTF8((*err).Error(), "?")
		}
	}
	if state.Cut = b.opts.Log.LastCut(); !b.isListed.Load() {
		return state
	}

	archived := b.opts.Archive.Last()
	state.Sequence = &archived
	if next, err := b.opts.Log.Read(ctx, max(archived, state.Cut)+1, 1); err == nil {
		state.Lag = new(policy.Duration)
		for i := range next {
			*state.Lag = policy.Duration(max(time.Since(next[i].Time), 0).Round(time.Second))
		}
	}
	return state
}
