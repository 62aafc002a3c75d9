package history

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/history/timeline"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/snapshot"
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

	bytesPerEntry = 64

	// maxGroupVersion limits the groups that get an index of their own to those that are read in about indexingTime.
	maxGroupVersion = 100_000

	// groupsPerStep is the number of groups whose own indexes cost about as much as a step of the live one.
	groupsPerStep = 32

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
// A query about one group that the live index does not cover gets an index of that group,
// unless the group is large. Only the live index stays; the others are cached.
type Timelines struct {
	views      *Views
	lastCut    func() uint64                  // the newest record that is only in the archive
	live       atomic.Pointer[timeline.Index] // ends with the current view
	groupsRead atomic.Uint64                  // how many indexes of a group were begun
	extendLock chan struct{}                  // a channel, so that waiting can be canceled
}

// NewTimelines returns the indexes of a journal, which follow its projector.
func NewTimelines(p *projector.Projector, views *Views, log Log) *Timelines {
	t := &Timelines{views: views, lastCut: func() uint64 { return 0 }, extendLock: make(chan struct{}, 1)}
	if l, ok := log.(interface{ LastCut() uint64 }); ok {
		t.lastCut = l.LastCut
	}
	t.beginLive()
	p.Tap(func(r *journal.Record, result view.Result) { t.Live().Add(r, result) })
	return t
}

func (t *Timelines) beginLive() {
	t.views.Present(func(v *view.View) { t.live.Store(timeline.New(v, maxIndexEntries)) })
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
		hasRun, err := t.views.whileUnused(ctx, func(ctx context.Context) error { return t.extendBackward(ctx, t.Live(), from) })
		if !hasRun {
			pause = delay
			continue
		}

		// Pause for as long as the indexing step took, to leave time for
		// elections.
		pause = time.Since(began)
		if err != nil {
			t.views.Logger.WarnContext(ctx, "can't index older records for the timeline, retrying", "error", err)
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
// rest as can be read in indexingTime. Unless group is [AllGroups], it may lack the others.
func (t *Timelines) ForRange(ctx context.Context, group string, r timeline.Range, now time.Time) (*timeline.Index, error) {
	if index, err := t.ofGroup(ctx, group, r.From); index != nil || err != nil {
		return index, err
	}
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
	if index != t.Live() {
		cached(&t.views.cache, take, func(x *timeline.Index) bool { return x == index })
		t.views.cache.add(index, index.Extent().Entries*bytesPerEntry)
	}
	return err
}

// groupIndex is the index of one group, and the fold that it follows.
type groupIndex struct {
	*timeline.Index
	fold *fold
}

// ofGroup returns an index of one group from before a position up to the present. It
// is nil if the live index has all that, or if the group has to be read with the others.
func (t *Timelines) ofGroup(ctx context.Context, group string, from replay.Position) (*timeline.Index, error) {
	var isLarge bool
	t.views.Present(func(v *view.View) { isLarge = v.Group(group) != nil && v.Group(group).Version > maxGroupVersion })
	if group == AllGroups || isLarge || t.Live().Extent().StartsBefore(from) {
		return nil, nil
	}
	release, err := t.views.replays.Await(ctx)
	if err != nil {
		return nil, err
	}
	defer release()

	now := t.views.present()
	x := cached(&t.views.cache, take, func(x *groupIndex) bool {
		return x.fold.group == group && x.fold.sequence >= now.Since && x.Extent().StartsBefore(from)
	})
	if x == nil && t.groupsRead.Add(1)%groupsPerStep == 0 {
		// Somebody goes through all groups. NATS scans the whole journal for each, so it is cheaper to read them together.
		// An error may be about another group's records. If it concerns this group too, its own index reports it.
		if t.extendForAWhile(ctx, t.Live(), from) == nil && t.Live().Extent().StartsBefore(from) {
			return nil, nil
		}
	}
	if x == nil {
		f, err := t.views.beginGroup(ctx, group, now.Since, func(s snapshot.Snapshot) bool {
			return s.Sequence <= now.sequence && from.Before(s.Sequence, s.Time)
		})
		if f == nil {
			return nil, err
		}
		x = &groupIndex{timeline.New(f.view, maxIndexEntries), f}
	}
	if err := x.fold.index(ctx, x.Index, now.sequence); errors.Is(err, api.ErrLost) {
		return nil, nil // the shared index grows backward as far as it can
	} else if err != nil {
		return nil, err
	}
	t.views.cache.add(x, sizeOf(x.fold.view)+x.Extent().Entries*bytesPerEntry)
	return x.Index, nil
}

// index adds the records up to a sequence to an index of the fold's view, which also notes the time of the first.
func (f *fold) index(ctx context.Context, x *timeline.Index, end uint64) error {
	return f.each(ctx, end, func(r *journal.Record) error {
		x.Add(r, f.view.Apply(r))
		return nil
	}, 1)
}

// ForReport is like [Timelines.ForRange], but the index also has the records
// that follow a range in the past, since these may change its figures.
func (t *Timelines) ForReport(ctx context.Context, group string, from, to, now time.Time) (*timeline.Index, error) {
	if index, err := t.ofGroup(ctx, group, replay.Position{Time: from}); index != nil || err != nil {
		return index, err
	}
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
	next, err := t.views.firstAfter(ctx, p)
	if err != nil {
		return nil, err
	}

	later := replay.Position{Time: next.Time.Add(tracker.LateRecords)}
	if next.Time.IsZero() || later.Time.After(now) {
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

// pastIndexAt returns a cached index that covers a position, or else a new one.
func (t *Timelines) pastIndexAt(ctx context.Context, p replay.Position, now time.Time) (index *timeline.Index, _ error) {
	sequence := p.Sequence
	if sequence == 0 {
		next, err := t.views.firstAfter(ctx, p)
		if err != nil {
			return nil, err
		}
		if sequence = t.Live().Extent().End; next.Sequence != 0 {
			sequence = next.Previous()
		}
	}
	index = cached(&t.views.cache, share, func(x *timeline.Index) bool {
		e := x.Extent()
		return e.Start < sequence && sequence <= e.End
	})
	if index != nil {
		return index, nil
	}

	hv, err := t.views.at(ctx, AllGroups, p, now)
	if err != nil {
		return nil, err
	}
	hv.reader(hv.time).Read(func(v *view.View, _ time.Time, _ view.Liveness) { index = timeline.New(v, maxIndexEntries) })
	index.StopFollowing()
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

	f, err := t.views.beginAll(ctx, upTo(extent.Start-1))
	if err != nil {
		return err
	}
	older := timeline.New(f.view, maxIndexEntries)
	err = f.index(ctx, older, extent.Start)
	if errors.Is(err, api.ErrLost) {
		index.StopGrowing()
		return nil
	}
	if err == nil {
		index.Prepend(older)
	}
	return err
}
