package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/leadership-journal/journald/archive"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/view"
)

// Archive has the snapshots of the view; [archive.Store] implements it.
type Archive interface {
	// List returns all snapshots in the order of their sequences.
	List(ctx context.Context) ([]archive.Snapshot, error)

	// View returns the newest valid snapshot for which accepts returns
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

// historicViews returns the view at any position in the journal. It starts with
// the nearest older snapshot, and applies the records after it.
type historicViews struct {
	log         Log
	archive     Archive // store of snapshots; nil: always start with the first record
	logger      *slog.Logger
	replaySlots chan struct{} // limits the number of replays at the same time

	mu       sync.Mutex
	cached   []*historicView // views for the next requests, the least recently used one first
	reusable []*view.View    // views to which a later replay can apply more records
}

func newHistoricViews(opts *Options) *historicViews {
	return &historicViews{log: opts.Log, archive: opts.Archive, logger: opts.Logger, replaySlots: make(chan struct{}, maxReplays)}
}

// historicView is the view at one position of the journal.
type historicView struct {
	sequence uint64
	// time of the newest record in the view. It never decreases from one
	// record to the next.
	time     time.Time
	nextTime time.Time // time of the next record; zero: unknown, or there is none

	mu   sync.Mutex // reading a view changes its internal caches
	view *view.View
}

// isAt reports whether this is the view at a position. last is the newest
// record in the journal.
func (hv *historicView) isAt(place replay.Position, last uint64) bool {
	if place.Sequence > 0 {
		return hv.sequence == place.Sequence
	}
	return !hv.time.After(place.Time) && (hv.sequence == last || place.Time.Before(hv.nextTime))
}

// viewReader gives access to the current view, or to one of the past.
type viewReader struct {
	asOf         time.Time // requested time; zero: the current view
	newestRecord uint64    // newest record in a view of the past; 0: the current view

	// read passes the view to a function, with the current time at that
	// moment, and the expired leases and silent candidates. For a view of
	// the past, these are only known as far as the journal has them.
	read func(func(v *view.View, now time.Time, live view.Liveness))
}

// currentView returns a reader of the current view.
func (s *Server) currentView() *viewReader { return &viewReader{read: s.opts.Projector.ReadLive} }

// requestedView returns a reader of the view at the time in the query parameter
// at. Without this parameter it is the current view.
func (s *Server) requestedView(ctx context.Context, query url.Values) (*viewReader, error) {
	if !query.Has("at") {
		return s.currentView(), s.awaitCurrentView(ctx)
	}
	if err := s.staleError(); err != nil {
		return nil, err // the journal can't be read
	}
	now := s.now()
	place, err := parsePlace("at", query.Get("at"), now)
	if err != nil {
		return nil, err
	}
	if place == (replay.Position{}) {
		return nil, badQuery("at", "is empty; write RFC 3339 (2026-08-01T10:00:00Z), -15m, or seq:N")
	}
	hv, err := s.historicViews.at(ctx, place, now)
	if err == nil && hv.sequence == 0 {
		err = s.historicViews.beforeFirstError(ctx)
	}
	if err != nil {
		return nil, err
	}
	if place.Time.IsZero() {
		return hv.reader(hv.time), nil
	}
	return s.withInterruptions(hv.reader(place.Time.UTC())), nil
}

// withInterruptions adds the interruptions to a view of the past that were
// recorded after its time.
func (s *Server) withInterruptions(m *viewReader) *viewReader {
	var open map[string][]view.Interruption
	s.opts.Projector.Read(func(v *view.View) { open = v.InterruptionsAt(m.asOf) })
	readRecorded := m.read
	m.read = func(read func(*view.View, time.Time, view.Liveness)) {
		readRecorded(func(v *view.View, now time.Time, live view.Liveness) {
			defer v.AssumeInterrupted(open)()
			read(v, now, live)
		})
	}
	return m
}

// reader returns a reader of the view at a time in the past.
func (hv *historicView) reader(asOf time.Time) *viewReader {
	return &viewReader{asOf: asOf, newestRecord: hv.sequence, read: func(read func(*view.View, time.Time, view.Liveness)) {
		hv.mu.Lock()
		defer hv.mu.Unlock()
		read(hv.view, asOf, view.Liveness{})
	}}
}

// at returns the view after a sequence, or after all records up to a time.
func (h *historicViews) at(ctx context.Context, place replay.Position, now time.Time) (*historicView, error) {
	last, err := h.log.Last(ctx)
	if err != nil {
		return nil, err
	}
	if place.Sequence > last || place.Time.After(now) {
		return nil, h.futureError(ctx, place, last)
	}
	if hv := h.lookup(place, last); hv != nil {
		return hv, nil
	}
	release, err := acquireSlot(ctx, h.replaySlots)
	if err != nil {
		return nil, err
	}
	defer release()
	if hv := h.lookup(place, last); hv != nil {
		return hv, nil // another request has restored it in the meantime
	}
	hv, err := h.restore(ctx, place, last)
	if err != nil {
		return nil, err
	}
	h.cache(hv)
	return hv, nil
}

// futureError returns the error for a position that the journal has not reached
// yet.
func (h *historicViews) futureError(ctx context.Context, place replay.Position, last uint64) error {
	if last == 0 {
		return badQuery("at", "is after the end: the journal is empty")
	}
	newest, err := h.log.Read(ctx, last, 1)
	if err != nil {
		return err
	}
	text := fmt.Sprintf("the newest record is seq:%d", last)
	if len(newest) > 0 {
		text += " of " + newest[0].Time.Format(time.RFC3339Nano)
	}
	if place.Sequence > 0 {
		return badQuery("at", fmt.Sprintf("is after the end: there is no record %d yet; %s", place.Sequence, text))
	}
	return badQuery("at", "is in the future; "+text)
}

// beforeFirstError returns the error for a time before the first record. If the
// journal is empty, it returns nil.
func (h *historicViews) beforeFirstError(ctx context.Context) error {
	first, err := h.log.Read(ctx, 1, 1)
	if err != nil || len(first) == 0 {
		return err
	}
	return badQuery("at", "is before the first record, of "+first[0].Time.Format(time.RFC3339Nano))
}

// lookup returns a view that is in the cache, or nil.
func (h *historicViews) lookup(place replay.Position, last uint64) *historicView {
	h.mu.Lock()
	defer h.mu.Unlock()
	i := slices.IndexFunc(h.cached, func(hv *historicView) bool { return hv.isAt(place, last) })
	if i < 0 {
		return nil
	}
	hv := h.cached[i]
	h.cached = append(slices.Delete(h.cached, i, i+1), hv)
	return hv
}

func (h *historicViews) cache(hv *historicView) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.cached = append(h.cached, hv)
	components := 0
	for i, one := range slices.Backward(h.cached) {
		for g := range maps.Values(one.view.Groups()) {
			components += len(g.Components)
		}
		if views := len(h.cached) - i; views > maxCachedViews || views > 1 && components > maxCachedComponents {
			h.cached = slices.Delete(h.cached, 0, i+1)
			return
		}
	}
}

// nearestSnapshot returns the newest snapshot that is not after a position. The
// parameter end is the last sequence that it may have.
func (h *historicViews) nearestSnapshot(ctx context.Context, place replay.Position, end uint64) (*view.View, error) {
	if h.archive == nil {
		return view.New(), nil
	}
	v, err := h.archive.View(ctx, func(s archive.Snapshot) bool {
		return s.Sequence <= end && (place.Sequence > 0 || !s.Time.After(place.Time))
	})
	if err != nil && ctx.Err() == nil {
		h.logger.ErrorContext(ctx, "can't read a snapshot, replaying from the first record", "error", err)
		return view.New(), nil
	}
	return v, err
}

var errStopReading = errors.New("stop reading")

// restore returns the view at a position. The parameter last is the newest
// record in the journal.
func (h *historicViews) restore(ctx context.Context, place replay.Position, last uint64) (*historicView, error) {
	end := last
	if place.Sequence > 0 {
		end = place.Sequence
	}
	v, err := h.nearestSnapshot(ctx, place, end)
	if err != nil {
		return nil, err
	}
	hv := &historicView{view: v}
	if err := h.replay(ctx, v, end, func(batch []journal.Record) error { return hv.apply(batch, place, end) }); err != nil {
		return nil, err
	}
	hv.sequence, hv.time = v.Sequence(), v.Time()
	return hv, nil
}

// replay reads the records after those in the view, up to end, and passes them
// to apply.
func (h *historicViews) replay(ctx context.Context, v *view.View, end uint64, apply func([]journal.Record) error) error {
	if v.Sequence() >= end {
		return nil
	}
	if err := h.log.Follow(ctx, v.Sequence()+1, apply); !errors.Is(err, errStopReading) {
		return fmt.Errorf("restore a historic view: %w", err)
	}
	return nil
}

func (hv *historicView) apply(batch []journal.Record, place replay.Position, end uint64) error {
	for i := range batch {
		if place.Sequence == 0 && batch[i].Time.After(place.Time) {
			hv.nextTime = batch[i].Time
			return errStopReading
		}
		hv.view.Apply(&batch[i])
		if batch[i].Sequence >= end {
			return errStopReading
		}
	}
	return nil
}

// borrow returns the view after a sequence. The caller can apply more records
// to it, because nobody else uses it. Afterwards the caller returns it with
// giveBack.
func (h *historicViews) borrow(ctx context.Context, sequence uint64) (*view.View, error) {
	if sequence == 0 {
		return view.New(), nil
	}
	release, err := acquireSlot(ctx, h.replaySlots)
	if err != nil {
		return nil, err
	}
	defer release()
	v, place := h.takeReusable(sequence), replay.Position{Sequence: sequence}
	if v == nil {
		if v, err = h.nearestSnapshot(ctx, place, sequence); err != nil {
			return nil, err
		}
	}
	hv := &historicView{view: v}
	return v, h.replay(ctx, v, sequence, func(batch []journal.Record) error { return hv.apply(batch, place, sequence) })
}

const (
	maxReusableViews = 2 // one for each client that reads several pages
	// maxReuseDistance is the number of records up to which it is faster to
	// apply them than to load a snapshot.
	maxReuseDistance = 10_000
)

// takeReusable returns a view that is not in use, and is at a sequence or a
// little before it. If there is none, it returns nil.
func (h *historicViews) takeReusable(sequence uint64) *view.View {
	h.mu.Lock()
	defer h.mu.Unlock()
	i := slices.IndexFunc(h.reusable, func(v *view.View) bool { return v.Sequence() <= sequence && sequence-v.Sequence() < maxReuseDistance })
	if i < 0 {
		return nil
	}
	v := h.reusable[i]
	h.reusable = slices.Delete(h.reusable, i, i+1)
	return v
}

// giveBack stores a borrowed view for the next request. It must have all
// records up to its sequence.
func (h *historicViews) giveBack(v *view.View) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.reusable = append(h.reusable, v)
	if len(h.reusable) > maxReusableViews {
		h.reusable = slices.Delete(h.reusable, 0, 1)
	}
}

// writeJSON responds with the value that the function find returns. It encodes
// the value before it releases the view, because the next record may change it.
func (m *viewReader) writeJSON(w http.ResponseWriter, find func(*view.View, time.Time, view.Liveness) (any, error)) error {
	var text jsontext.Value
	var err error
	m.read(func(v *view.View, now time.Time, live view.Liveness) {
		var found any
		if found, err = find(v, now, live); err == nil {
			text, err = json.Marshal(found, json.Deterministic(true))
		}
	})
	if err != nil {
		return err
	}
	writeJSON(w, http.StatusOK, text)
	return nil
}
