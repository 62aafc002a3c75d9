package history

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/leadership-journal/journald/archive"
	"github.com/leadership-journal/journald/internal/access/quota"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/view"
)

// Archive has the snapshots of the view; [archive.Store] implements it.
type Archive interface {
	// List returns all snapshots in the order of their sequences.
	List(ctx context.Context) ([]archive.Snapshot, error)

	// View returns the newest valid snapshot for which fits returns
	// true. If there is none, it returns an empty view.
	View(ctx context.Context, fits func(archive.Snapshot) bool) (*view.View, error)

	// Text returns the stored bytes of a snapshot without verifying them.
	Text(ctx context.Context, s archive.Snapshot) ([]byte, error)
}

const (
	maxReplays = 2 // concurrent replays
	// The cache keeps the last maxCachedViews views, as long as they have
	// at most maxCachedComponents together. It always keeps the last one.
	maxCachedViews      = 4
	maxCachedComponents = 100_000
)

// Views reconstructs the view (the state that follows from the records)
// as it was at any position in the journal. It loads the nearest older snapshot
// and replays the records after it.
//
// That is expensive, so few replays run at a time, and their results are kept
// in two pools:
//
//   - The method at returns a cached view. Requests share it, so it never
//     advances.
//   - The method borrow hands a view to one caller, which may apply more
//     records and give it back. A client that pages through the journal thus
//     continues where its last page ended.
//
// It is safe for concurrent use.
type Views struct {
	log     Log
	archive Archive // if nil, replays start at the first record
	logger  *slog.Logger
	replays *quota.Quota

	mu            sync.Mutex
	cached        []*historicView // for at, the least recently used first
	reusableViews []*view.View    // for borrow, the oldest first
}

// NewViews returns the past views of a journal. snapshots may be nil.
func NewViews(log Log, snapshots Archive, logger *slog.Logger) *Views {
	return &Views{log: log, archive: snapshots, logger: logger, replays: quota.New("replays", maxReplays, maxReplays/2)}
}

// historicView is the view at one position of the journal.
type historicView struct {
	sequence uint64
	// time of the newest record in the view
	time           time.Time
	nextRecordTime time.Time // time of the next record, if known

	mu   sync.Mutex // reading a view changes its internal caches
	view *view.View
}

// isAt reports whether this is the view at a position. last is the newest
// record in the journal.
func (hv *historicView) isAt(position replay.Position, last uint64) bool {
	if position.Sequence > 0 {
		return hv.sequence == position.Sequence
	}

	// The view is valid from its newest record until the next one, if any.
	return !position.After(hv.sequence, hv.time) && (hv.sequence == last || position.After(hv.sequence+1, hv.nextRecordTime))
}

// reader returns a reader of the view at a time in the past.
func (hv *historicView) reader(asOf time.Time) *Moment {
	return &Moment{
		AsOf:         asOf,
		NewestRecord: hv.sequence,
		Read: func(read func(*view.View, time.Time, view.Liveness)) {
			hv.mu.Lock()
			defer hv.mu.Unlock()
			read(hv.view, asOf, view.Liveness{})
		},
	}
}

// At returns the view after a sequence, or after all records up to a time. A
// position before the first record is an error, unless the journal is empty.
func (h *Views) At(ctx context.Context, position replay.Position, now time.Time) (*Moment, error) {
	hv, err := h.at(ctx, position, now)
	if err == nil && hv.sequence == 0 {
		err = h.beforeFirstRecordError(ctx)
	}
	if err != nil {
		return nil, err
	}
	if position.Time.IsZero() {
		return hv.reader(hv.time), nil
	}
	return hv.reader(position.Time.UTC()), nil
}

// at is At without the check for the first record.
func (h *Views) at(
	ctx context.Context, position replay.Position, now time.Time,
) (*historicView, error) {
	last, err := h.log.Last(ctx)
	if err != nil {
		return nil, err
	}
	if position.Sequence > last || position.Time.After(now) {
		return nil, h.futurePositionError(ctx, position, last)
	}
	if hv := h.lookup(position, last); hv != nil {
		return hv, nil
	}

	release, err := h.replays.Await(ctx)
	if err != nil {
		return nil, err
	}
	defer release()
	if hv := h.lookup(position, last); hv != nil {
		return hv, nil // another request has restored it in the meantime
	}

	hv, err := h.restore(ctx, position, last)
	if err != nil {
		return nil, err
	}
	h.cache(hv)
	return hv, nil
}

// futurePositionError returns the error for a position that the journal has not
// reached yet.
func (h *Views) futurePositionError(ctx context.Context, position replay.Position, last uint64) error {
	if last == 0 {
		return api.BadQuery("at", "is after the end: the journal is empty")
	}
	newest, err := h.log.Read(ctx, last, 1)
	if err != nil {
		return err
	}

	text := fmt.Sprintf("the newest record is seq:%d", last)
	if len(newest) > 0 {
		text += " of " + newest[0].Time.Format(time.RFC3339Nano)
	}
	if position.Sequence > 0 {
		return api.BadQuery("at",
			fmt.Sprintf("is after the end: there is no record %d yet; %s", position.Sequence, text))
	}
	return api.BadQuery("at", "is in the future; "+text)
}

// beforeFirstRecordError returns the error for a time before the first record.
// If the journal is empty, it returns nil.
func (h *Views) beforeFirstRecordError(ctx context.Context) error {
	first, err := h.log.Read(ctx, 1, 1)
	if err != nil || len(first) == 0 {
		return err
	}
	return api.BadQuery("at", "is before the first record, of "+first[0].Time.Format(time.RFC3339Nano))
}

// lookup returns the cached view at a position and marks it as recently used.
// It returns nil if there is none.
func (h *Views) lookup(position replay.Position, last uint64) *historicView {
	h.mu.Lock()
	defer h.mu.Unlock()
	i := slices.IndexFunc(h.cached, func(hv *historicView) bool { return hv.isAt(position, last) })
	if i < 0 {
		return nil
	}
	hv := h.cached[i]
	h.cached = append(slices.Delete(h.cached, i, i+1), hv)
	return hv
}

// cache adds hv, and evicts the least recently used views that exceed the
// limits.
func (h *Views) cache(hv *historicView) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.cached = append(h.cached, hv)

	components := 0
	for i, entry := range slices.Backward(h.cached) {
		for g := range maps.Values(entry.view.Groups()) {
			components += len(g.Components)
		}
		views := len(h.cached) - i
		if views > maxCachedViews || (views > 1 && components > maxCachedComponents) {
			h.cached = slices.Delete(h.cached, 0, i+1)
			return
		}
	}
}

// nearestSnapshot loads the newest snapshot that is neither after the position
// nor after the sequence end. Snapshots only save time, so it falls back to an
// empty view if none can be read.
func (h *Views) nearestSnapshot(
	ctx context.Context, position replay.Position, end uint64,
) (*view.View, error) {
	if h.archive == nil {
		return view.New(), nil
	}
	v, err := h.archive.View(ctx, func(s archive.Snapshot) bool {
		return s.Sequence <= end && !position.After(s.Sequence, s.Time)
	})
	if err != nil && ctx.Err() == nil {
		h.logger.ErrorContext(ctx, "can't read a snapshot, replaying from the first record",
			"error", err)
		return view.New(), nil
	}
	return v, err
}

// errStopReading is returned by a callback of Log.Follow that has read enough.
// Follow would otherwise wait for new records.
var errStopReading = errors.New("stop reading")

// restore returns the view at a position. The parameter last is the newest
// record in the journal.
func (h *Views) restore(
	ctx context.Context, position replay.Position, last uint64,
) (*historicView, error) {
	end := last
	if position.Sequence > 0 {
		end = position.Sequence
	}
	v, err := h.nearestSnapshot(ctx, position, end)
	if err != nil {
		return nil, err
	}

	hv := &historicView{view: v}
	apply := func(batch []journal.Record) error { return hv.apply(batch, position, end) }
	if err := h.replay(ctx, v, end, apply); err != nil {
		return nil, err
	}
	hv.sequence, hv.time = v.Sequence(), v.Time()
	return hv, nil
}

// replay passes the records after those in v to apply, unless v has reached end
// already. apply must return errStopReading at end or before.
func (h *Views) replay(
	ctx context.Context, v *view.View, end uint64, apply func([]journal.Record) error,
) error {
	if v.Sequence() >= end {
		return nil
	}
	if err := h.log.Follow(ctx, v.Sequence()+1, apply); !errors.Is(err, errStopReading) {
		return fmt.Errorf("restore a historic view: %w", err)
	}
	return nil
}

// apply applies records to the view. It returns errStopReading after the
// sequence end, or before the first record that is later than the requested
// time.
func (hv *historicView) apply(batch []journal.Record, position replay.Position, end uint64) error {
	for i := range batch {
		if position.Sequence == 0 && position.After(batch[i].Sequence, batch[i].Time) {
			hv.nextRecordTime = batch[i].Time
			return errStopReading
		}
		if batch[i].Sequence <= end { // a restore may have skipped end
			hv.view.Apply(&batch[i])
		}
		if batch[i].Sequence >= end {
			return errStopReading
		}
	}
	return nil
}

// borrow returns the view after a sequence. The caller can apply more records
// to it, because nobody else uses it. Afterwards the caller returns it with
// giveBack.
func (h *Views) borrow(ctx context.Context, sequence uint64) (*view.View, error) {
	if sequence == 0 {
		return view.New(), nil
	}
	release, err := h.replays.Await(ctx)
	if err != nil {
		return nil, err
	}
	defer release()

	position := replay.Position{Sequence: sequence}
	v := h.takeReusable(sequence)
	if v == nil {
		if v, err = h.nearestSnapshot(ctx, position, sequence); err != nil {
			return nil, err
		}
	}

	hv := &historicView{view: v}
	return v, h.replay(ctx, v, sequence, func(batch []journal.Record) error {
		return hv.apply(batch, position, sequence)
	})
}

const (
	maxReusableViews = 2 // one for each client that reads several pages
	// maxReuseDistance is the number of records up to which it is faster to
	// apply them than to load a snapshot.
	maxReuseDistance = 10_000
)

// takeReusable returns a view that is not in use, and is at a sequence or a
// little before it. If there is none, it returns nil.
func (h *Views) takeReusable(sequence uint64) *view.View {
	h.mu.Lock()
	defer h.mu.Unlock()
	i := slices.IndexFunc(h.reusableViews, func(v *view.View) bool {
		return v.Sequence() <= sequence && sequence-v.Sequence() < maxReuseDistance
	})
	if i < 0 {
		return nil
	}
	v := h.reusableViews[i]
	h.reusableViews = slices.Delete(h.reusableViews, i, i+1)
	return v
}

// giveBack stores a borrowed view for the next request. It must have all
// records up to its sequence.
func (h *Views) giveBack(v *view.View) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.reusableViews = append(h.reusableViews, v)
	if len(h.reusableViews) > maxReusableViews {
		h.reusableViews = slices.Delete(h.reusableViews, 0, 1)
	}
}
