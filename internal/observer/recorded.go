package observer

import (
	"context"
	"time"

	"github.com/leadership-journal/journald/journal"
)

// Recorded returns the elections of this source that are still active in the
// journal: they have an open term, or their last leader was not withdrawn.
func (r *Recorder) Recorded(ctx context.Context) (keys []Key, err error) {
	for _, key := range r.activeElections() {
		last, err := r.stateOf(ctx, key)
		if err != nil {
			return nil, err
		}
		if !last.foreign {
			keys = append(keys, key)
		}
	}
	return keys, nil
}

// Resume returns the position at which a starting source continues.
//
// Leaders may have changed while the source was not running, so Resume records
// an open interruption from the time of that position. The source must close it
// with [Recorder.Interrupted] once it has caught up.
//
// Without a saved position, the time is that of the source's last change in the
// journal, or the end of an imported log. If there is neither, the time is zero
// and nothing is recorded.
func (r *Recorder) Resume(ctx context.Context) (Position, error) {
	p, err := r.Position(ctx)
	if err != nil {
		return p, err
	}

	// Fill r.states, which knownChanges and Interrupted depend on.
	if _, err := r.Recorded(ctx); err != nil {
		return p, err
	}
	lastChange, imported := r.knownChanges()
	if p.At.IsZero() {
		p.At, err = r.observedUntil(ctx, lastChange, len(imported) > 0)
		if err != nil || p.At.IsZero() {
			return p, err
		}
	}

	if err := r.Interrupted(ctx, p.At, time.Time{}); err != nil {
		return p, err
	}

	// The view does not yet count imported elections as this observer's, so
	// each needs a record of its own (rule Interruption).
	for _, key := range imported {
		gap := &journal.Watch{Target: r.source, Gap: true, Since: p.At.UTC()}
		if _, err := r.append(ctx, key, time.Now(), gap); err != nil {
			return p, err
		}
	}
	return p, nil
}

// knownChanges returns the time of the source's last change in the journal, and
// the imported elections that no observer has continued yet.
func (r *Recorder) knownChanges() (last time.Time, imported []Key) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for key, state := range r.states {
		if !state.foreign && state.since.After(last) {
			last = state.since
		}
		if state.imported {
			imported = append(imported, key)
		}
	}
	return last, imported
}

// observedUntil returns the time up to which the journal has all changes.
func (r *Recorder) observedUntil(
	ctx context.Context, lastChange time.Time, hasImport bool,
) (time.Time, error) {
	if !hasImport {
		return lastChange, nil
	}
	end, err := r.journal.importEnd(ctx)
	if end.Before(lastChange) {
		end = lastChange
	}
	return end, err
}
