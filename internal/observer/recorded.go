package observer

import (
	"context"
	"time"

	"github.com/leadership-journal/journald/journal"
)

// Recorded returns the elections that the journal has from this source, and
// that have an open term or show their last leader.
func (r *Recorder) Recorded(ctx context.Context) (keys []Key, err error) {
	for _, key := range r.openTerms() {
		last, err := r.lastKnown(ctx, key)
		if err != nil {
			return nil, err
		}
		if !last.published {
			keys = append(keys, key)
		}
	}
	return keys, nil
}

// Resume returns the position at which a source continues. Unless its time is
// zero, Resume records an interruption since then. The source must end that with
// [Recorder.Interrupted] when it has caught up.
//
// Without a saved position, the time is that of the last change in the journal,
// or the end of an imported log.
func (r *Recorder) Resume(ctx context.Context) (Position, error) {
	p, err := r.Position(ctx)
	if err != nil {
		return p, err
	}
	if _, err := r.Recorded(ctx); err != nil { // loads the groups of the interruption
		return p, err
	}
	lastChange, imported := r.knownChanges()
	if p.At.IsZero() {
		if p.At, err = r.observedUntil(ctx, lastChange, len(imported) > 0); err != nil || p.At.IsZero() {
			return p, err
		}
	}
	if err := r.Interrupted(ctx, p.At, time.Time{}); err != nil {
		return p, err
	}
	for _, key := range imported { // see rule Interruption
		if _, err := r.append(ctx, key, time.Now(), &journal.Watch{Target: r.source, Gap: true, Since: p.At.UTC()}); err != nil {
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
	for key, k := range r.known {
		if !k.published && k.since.After(last) {
			last = k.since
		}
		if k.imported {
			imported = append(imported, key)
		}
	}
	return last, imported
}

// observedUntil returns the time up to which the journal has all changes.
func (r *Recorder) observedUntil(ctx context.Context, lastChange time.Time, hasImport bool) (time.Time, error) {
	if !hasImport {
		return lastChange, nil
	}
	end, err := r.journal.importEnd(ctx)
	if end.Before(lastChange) {
		end = lastChange
	}
	return end, err
}
