package history

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/history/timeline"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/tracker"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/view"
)

const (
	// maxIndexEntries limits an index. An entry has 32 to 64 bytes.
	maxIndexEntries = 1_000_000

	// An index of up to smallIndex entries may keep records that retention has cut.
	smallIndex = maxIndexEntries / 10

	// WarmUpDelay is the time after which the live index is extended in the
	// background to cover warmUpRange. A takeover by this instance is likely to
	// be over by then.
	WarmUpDelay = 30 * time.Second
	warmUpRange = 8 * 24 * time.Hour

	// indexingTime is the time after which a request stops extending an
	// index, and answers with a part of its range.
	indexingTime = time.Second
)

// Timelines manages the in-memory indexes of leadership history from
// which /v1/timeline and /v1/report are answered.
//
// The live index receives every new record. But an instance starts from a
// snapshot, so at first that index lacks everything older. It is extended
// backward, one snapshot at a time, in the background and on demand. A query
// that ends before the live index gets a separate one, so that the records in
// between need not be read:
//
//	journal  1 ------------------------------------------ now
//	                <--[ past ]           <--[ live       ]-->
//
// Only the most recently created past index is kept.
type Timelines struct {
	views      *Views
	readView   func(func(*view.View))         // no record is applied meanwhile
	lastCut    func() uint64                  // the newest record that is only in the archive
	live       atomic.Pointer[timeline.Index] // ends with the current view
	past       atomic.Pointer[timeline.Index] // nil until a query needs it
	extendLock chan struct{}                  // a channel, so that waiting can be canceled
}

// NewTimelines returns the indexes of a journal, which follow its projector.
func NewTimelines(p *projector.Projector, views *Views, log Log) *Timelines {
	t := &Timelines{views: views, readView: p.Read, lastCut: func() uint64 { return 0 }, extendLock: make(chan struct{}, 1)}
	if l, ok := log.(interface{ LastCut() uint64 }); ok {
		t.lastCut = l.LastCut
	}
	t.beginLive()
	p.Tap(func(r *journal.Record, result view.Result) { t.Live().Add(r, result) })
	return t
}

func (t *Timelines) beginLive() {
	t.readView(func(v *view.View) { t.live.Store(timeline.New(v, maxIndexEntries)) })
}

// Live returns the index that ends with the current view.
func (t *Timelines) Live() *timeline.Index { return t.live.Load() }

// Run looks after the live index until ctx ends. Once retention has cut the records with
// which a large index began, it begins again as after a start, so that its memory
// follows the live journal. Dropping its oldest entries would keep it from growing backward.
func (t *Timelines) Run(ctx context.Context, delay time.Duration) {
	for {
		began := t.Live().Extent().End
		t.warmUp(ctx, delay)
		for t.lastCut() <= began || t.Live().Extent().Entries <= smallIndex {
			if !sleep.For(ctx, delay) {
				return
			}
		}
		t.beginLive()
	}
}

// warmUp extends the live index, so that the first request need not. It waits
// for delay before it begins, and after each failure.
func (t *Timelines) warmUp(ctx context.Context, delay time.Duration) {
	from := replay.Position{Time: time.Now().Add(-warmUpRange)}
	for pause := delay; sleep.For(ctx, pause); {
		if e := t.Live().Extent(); !needsOlderRecords(e, from) || (e.Start <= t.lastCut() && e.Entries > smallIndex/2) {
			return
		}
		began := time.Now()
		err := t.extendBackward(ctx, t.Live(), from)

		// Pause for as long as the indexing step took, to leave time for
		// elections.
		pause = time.Since(began)
		if err != nil && ctx.Err() == nil {
			t.views.logger.WarnContext(ctx, "can't index older records for the timeline, retrying", "error", err)
			pause += delay
		}
	}
}

// needsOlderRecords reports whether an index starts too late for from, and
// still has room to grow.
func needsOlderRecords(e timeline.Extent, from replay.Position) bool {
	return !e.IsFull && !e.StartsBefore(from)
}

// ForRange returns an index with the end of a range, and with as much of the
// rest as can be read in indexingTime.
func (t *Timelines) ForRange(
	ctx context.Context, r timeline.Range, now time.Time,
) (*timeline.Index, error) {
	index, err := t.indexContaining(ctx, r.To, now)
	if err != nil {
		return nil, err
	}
	return index, t.extendForAWhile(ctx, index, r.From)
}

func (t *Timelines) extendForAWhile(ctx context.Context, index *timeline.Index, from replay.Position) (err error) {
	for began := time.Now(); err == nil && needsOlderRecords(index.Extent(), from) && time.Since(began) < indexingTime; {
		err = t.extendBackward(ctx, index, from)
	}
	return err
}

// ForReport is like [Timelines.ForRange], but the index also has the records
// that follow a range in the past, since these may change its figures.
func (t *Timelines) ForReport(ctx context.Context, from, to, now time.Time) (*timeline.Index, error) {
	index, err := t.indexBeyond(ctx, replay.Position{Time: to}, now)
	if err != nil {
		return nil, err
	}
	return index, t.extendForAWhile(ctx, index, replay.Position{Time: from})
}

// indexBeyond returns an index that has the records shortly after a position, and
// that covers the position or can grow to cover it.
func (t *Timelines) indexBeyond(ctx context.Context, p replay.Position, now time.Time) (*timeline.Index, error) {
	index := t.Live()
	live := index.Extent()
	if live.StartsBefore(p) || !p.Time.Before(now) {
		return index, nil
	}
	hv, err := t.views.at(ctx, p, now)
	if err != nil {
		return nil, err
	}

	later := replay.Position{Time: hv.nextRecordTime.Add(tracker.LateRecords)}
	if hv.nextRecordTime.IsZero() || later.Time.After(now) {
		later.Time = now
	}
	if live.StartsBefore(later) && !live.IsFull {
		return index, nil
	}
	return t.pastIndexAt(ctx, later, now)
}

// indexContaining returns an index that covers the position p, or a new past
// index that ends there. The zero position means the present.
func (t *Timelines) indexContaining(
	ctx context.Context, p replay.Position, now time.Time,
) (*timeline.Index, error) {
	if live := t.Live(); p == (replay.Position{}) || live.Extent().StartsBefore(p) {
		return live, nil
	}
	return t.pastIndexAt(ctx, p, now)
}

// pastIndexAt returns the past index if it covers a position, or else a new one.
func (t *Timelines) pastIndexAt(ctx context.Context, p replay.Position, now time.Time) (*timeline.Index, error) {
	hv, err := t.views.at(ctx, p, now)
	if err != nil {
		return nil, err
	}
	index := t.past.Load()
	if index != nil {
		if e := index.Extent(); e.Start < hv.sequence && hv.sequence <= e.End {
			return index, nil
		}
	}

	hv.reader(hv.time).Read(func(v *view.View, _ time.Time, _ view.Liveness) {
		index = timeline.New(v, maxIndexEntries)
	})
	t.past.Store(index)
	return index, nil
}

// extendBackward grows an index backward by one step. It loads the last
// snapshot before the start of the index, replays the records in between into a
// new index, and prepends that.
func (t *Timelines) extendBackward(ctx context.Context, index *timeline.Index, from replay.Position) error {
	select {
	case t.extendLock <- struct{}{}:
		defer func() { <-t.extendLock }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}

	// Another request may have extended the index while this one waited.
	extent := index.Extent()
	if !needsOlderRecords(extent, from) {
		return nil
	}

	end := extent.Start
	v, err := t.views.nearestSnapshot(ctx, replay.Position{Sequence: end}, end-1)
	if err != nil {
		return err
	}

	older := timeline.New(v, maxIndexEntries)
	err = t.views.replay(ctx, v, end, func(batch []journal.Record) error {
		for i := range batch {
			older.Add(&batch[i], v.Apply(&batch[i]))
			if batch[i].Sequence >= end {
				return errStopReading
			}
		}
		return nil
	})
	if errors.Is(err, api.ErrLost) {
		index.StopGrowing()
		return nil
	}
	if err == nil {
		index.Prepend(older)
	}
	return err
}
