package kubernetes

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/leadership-journal/journald/internal/observer"
)

// position is the saved state of the source.
type position struct {
	// Revisions has the last revision of each query.
	Revisions map[string]uint64 `json:"revisions"`

	// Clusters has the namespace of each observed Flink cluster.
	Clusters map[string]string `json:"clusters,omitempty"`

	at time.Time
}

func loadPosition(ctx context.Context, from *observer.Recorder, logger *slog.Logger) (p position, err error) {
	saved, err := from.Resume(ctx)
	if err != nil {
		return p, err
	}
	p.at = saved.At
	if saved.Revision == "" {
		return p, nil
	}
	if err := json.Unmarshal([]byte(saved.Revision), &p); err != nil {
		logger.WarnContext(ctx, "the position of an observer can't be read, so it begins again", "observer", Name, "error", err)
	}
	return p, nil
}

// coverage records the times in which the elections were not observed, and saves
// the position.
type coverage struct {
	source   *Source
	recorder *observer.Recorder
	tracker  *tracker
	feeds    []*feed
	savedAt  time.Time
	pruned   bool // the elections that were deleted before the start are removed

	mu    sync.Mutex
	since time.Time // start of the open interruption in the journal; zero: none
}

// complete reports whether all objects are being observed.
func (c *coverage) complete() bool {
	for _, f := range c.feeds {
		if f.contact.observing().IsZero() {
			return false
		}
	}
	return true
}

// miss records that a feed lacks changes. The feed must call it before it reports
// the present state, so that no gap across the interruption counts as known.
func (c *coverage) miss(ctx context.Context, f *feed) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	f.contact.miss()
	return c.beginInterruption(ctx, 0)
}

// beginInterruption records an interruption that has lasted for a minimum time.
// The caller must hold mu.
func (c *coverage) beginInterruption(ctx context.Context, minimum time.Duration) error {
	since, _ := c.interruption()
	if since.IsZero() || !c.since.IsZero() || time.Since(since) < minimum {
		return nil
	}
	c.since = since
	return c.recorder.Interrupted(ctx, since, time.Time{})
}

// update records the start or the end of an interruption, and saves the position
// if it is time.
func (c *coverage) update(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.complete() {
		return c.beginInterruption(ctx, c.source.reportAfter)
	}
	position := c.position()
	if !c.tracker.queue.idle() {
		return nil // the journal lacks changes up to this position
	}
	if !c.pruned {
		if err := c.recorder.Prune(ctx, c.tracker.keys()); err != nil {
			return err
		}
		c.pruned = true
	}
	if err := c.endInterruption(ctx); err != nil {
		return err
	}
	if time.Since(c.savedAt) < c.source.saveInterval {
		return nil
	}
	if err := c.save(ctx, position); err != nil && ctx.Err() == nil {
		c.source.logger.WarnContext(ctx, "failed to save the position of an observer", "observer", Name, "error", err)
	}
	return nil
}

// endInterruption ends the interruption, if there is one. The caller must hold
// mu.
func (c *coverage) endInterruption(ctx context.Context) error {
	_, missed := c.interruption()
	for _, f := range c.feeds {
		f.contact.restore()
	}
	since, until := c.since, c.since
	if since.IsZero() {
		return nil
	}
	if missed {
		until = time.Now()
	}
	c.source.logger.InfoContext(ctx, "elections are observed again", "since", since, "changesMissed", missed)
	c.since, c.savedAt = time.Time{}, time.Time{}
	return c.recorder.Interrupted(ctx, since, until)
}

// interruption returns the start of the interruption of any feed.
func (c *coverage) interruption() (since time.Time, missed bool) {
	for _, f := range c.feeds {
		at, lost := f.contact.interruption()
		missed = missed || lost
		if since.IsZero() || !at.IsZero() && at.Before(since) {
			since = at
		}
	}
	return since, missed
}

func (c *coverage) save(ctx context.Context, p position) error {
	text, err := json.Marshal(p, json.Deterministic(true))
	if err != nil {
		return fmt.Errorf("encode a position: %w", err)
	}
	c.savedAt = time.Now()
	return c.recorder.SavePosition(ctx, observer.Position{Revision: string(text), At: c.savedAt.UTC()})
}

// position returns the position up to which changes were passed on.
func (c *coverage) position() position {
	p := position{Revisions: map[string]uint64{}, Clusters: c.tracker.clusterNames()}
	for _, f := range c.feeds {
		f.contact.mu.Lock()
		p.Revisions[f.query.name()] = f.contact.revision
		f.contact.mu.Unlock()
	}
	return p
}
