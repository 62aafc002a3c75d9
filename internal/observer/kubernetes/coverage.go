package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"encoding/json/v2"

	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/policy"
)

// resumePosition is the state that the source saves in order to resume its
// watches after a restart. It is stored as JSON in
// [observer.Position.Revision].
type resumePosition struct {
	// Revisions has the last revision of each query.
	Revisions map[string]uint64 `json:"revisions"`

	// FlinkNamespaces has the namespace of each observed Flink cluster.
	FlinkNamespaces map[string]string `json:"clusters,omitempty"`

	// ProvenUntil is the result of lockTracker.provenUntil.
	ProvenUntil time.Time `json:"provenUntil,omitzero"`

	// ServerOffset and Skews are the result of lockTracker.knownClocks. They date
	// the changes that happen until the next start.
	ServerOffset policy.Duration            `json:"serverOffset,omitzero"`
	Skews        map[string]policy.Duration `json:"skews,omitempty"`

	hasFound       bool
	lastObservedAt time.Time // when the cluster was last observed; zero on the first start
}

// loadPosition returns the saved position, and opens an interruption in the
// journal for the time since then.
func loadPosition(
	ctx context.Context, recorder *observer.Recorder, logger *slog.Logger,
) (p resumePosition, err error) {
	saved, err := recorder.Resume(ctx)
	if err != nil {
		return p, err
	}
	p.lastObservedAt, p.hasFound = saved.At, saved.HasFound
	if saved.Revision == "" {
		return p, nil
	}
	if err := json.Unmarshal([]byte(saved.Revision), &p); err != nil {
		logger.WarnContext(ctx, "the position of an observer can't be read, so it begins again",
			"observer", Name, "error", err)
	}
	return p, nil
}

// outageRecorder tells the journal when its picture of the cluster can't be
// trusted.
//
// Each feed watches one kind of object, and can fail on its own. outageRecorder
// merges their failures into one interruption, which begins with the earliest
// failure and ends when all feeds work again and their changes are recorded. A
// short failure after which the watch resumes is not recorded at all.
//
// It also saves the position, but only outside interruptions, so that a restart
// never skips a change that the journal lacks.
type outageRecorder struct {
	source                 *Source
	recorder               *observer.Recorder
	lockTracker            *lockTracker
	holders                *holderPoller
	feeds                  []*watchFeed
	positionSavedAt        time.Time
	deletedElectionsPruned bool // elections deleted before this run were removed from the journal

	mu            sync.Mutex
	interruptedAt time.Time // start of the journal's open interruption, or zero
	provenUntil   time.Time // if changes were missed, leaders are not known from then on; may be zero
}

// allWatchesWorking reports whether all objects are being observed.
// A kind of object that journald may not read therefore keeps the interruption of a restart open, also for the other kinds.
func (c *outageRecorder) allWatchesWorking() bool {
	for _, f := range c.feeds {
		if !f.watchHealth.isObserving() {
			return false
		}
	}
	return true
}

// markChangesMissed opens an interruption at once, because a feed has lost
// changes. The feed must call it before it reports the current state. Otherwise
// a new leader would make it look certain that nobody led during the lost
// period.
func (c *outageRecorder) markChangesMissed(ctx context.Context, f *watchFeed) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	f.watchHealth.markChangesMissed()
	lostAt, _ := f.watchHealth.interruption()
	if at := c.lockTracker.provenUntil(lostAt); c.provenUntil.IsZero() || at.Before(c.provenUntil) {
		c.provenUntil = at
	}
	return c.beginInterruption(ctx, 0)
}

// beginInterruption opens an interruption in the journal if a feed has been
// down for at least minimum, and none is open yet. The caller must hold c.mu.
func (c *outageRecorder) beginInterruption(ctx context.Context, minimum time.Duration) error {
	since, _ := c.earliestInterruption()
	if since.IsZero() || !c.interruptedAt.IsZero() || time.Since(since) < minimum {
		return nil
	}
	c.interruptedAt = since
	return c.recorder.Interrupted(ctx, since, time.Time{})
}

// saveFault tells the other instances whether the elections can be seen.
func (c *outageRecorder) saveFault(ctx context.Context) {
	fault := ""
	for _, f := range c.feeds {
		if down := f.watchHealth.interruptionDuration(); down == 0 || down >= c.source.outageReportDelay {
			fault = cmp.Or(fault, f.watchHealth.failureText())
		}
	}
	if c.allWatchesWorking() && !c.lockTracker.hasFoundLock() {
		fault = "no election was found; check the cluster, and namespaces, selector and exclude"
	}
	err := errors.Join(c.recorder.SetFault(ctx, fault), c.recorder.SetSkipped(ctx, c.lockTracker.skipped()))
	if err != nil && ctx.Err() == nil {
		c.source.logger.WarnContext(ctx, "failed to save the state of an observer", "observer", Name, "error", err)
	}
}

// update records the start or the end of an interruption, and saves the position
// if it is time.
func (c *outageRecorder) update(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.allWatchesWorking() {
		return c.beginInterruption(ctx, c.source.outageReportDelay)
	}

	// Note the revisions of the watches first. If the write queue is idle
	// afterwards, every change up to these revisions is in the journal.
	position := c.resumePosition()
	if !c.lockTracker.queue.isIdle() {
		return nil
	}

	if !c.deletedElectionsPruned {
		if err := c.recorder.Prune(ctx, c.lockTracker.electionKeys()); err != nil {
			return err
		}
		c.deletedElectionsPruned = true
		c.source.logger.InfoContext(ctx, "observing elections", "observer", Name, "server", c.source.host,
			"elections", len(c.lockTracker.electionKeys()))
	}
	if err := c.endInterruption(ctx); err != nil {
		return err
	}

	if time.Since(c.positionSavedAt) < c.source.positionSaveInterval {
		return nil
	}
	if err := c.savePosition(ctx, position); err != nil && ctx.Err() == nil {
		c.source.logger.WarnContext(ctx, "failed to save the position of an observer",
			"observer", Name, "error", err)
	}
	return nil
}

// endInterruption closes the open interruption, if there is one. The caller
// must hold c.mu.
func (c *outageRecorder) endInterruption(ctx context.Context) error {
	_, missed := c.earliestInterruption()
	for _, f := range c.feeds {
		f.watchHealth.clearInterruption()
	}

	// If the watches have recovered all changes, no period remains unknown, and
	// the interruption is closed with a length of zero.
	since, until, proven := c.interruptedAt, c.interruptedAt, c.provenUntil
	c.provenUntil = time.Time{}
	if since.IsZero() {
		return nil
	}
	if missed {
		until = time.Now()
	}
	if missed && !proven.IsZero() && proven.Before(since) {
		since = proven
	}
	c.source.logger.InfoContext(ctx, "elections are observed again",
		"since", since, "changesMissed", missed)
	c.interruptedAt = time.Time{}
	c.positionSavedAt = time.Time{} // save the position right away
	return c.recorder.Interrupted(ctx, since, until)
}

// earliestInterruption returns the earliest time at which a feed was
// interrupted, or zero, and whether any feed has lost changes.
func (c *outageRecorder) earliestInterruption() (since time.Time, missed bool) {
	for _, f := range c.feeds {
		lostAt, feedMissed := f.watchHealth.interruption()
		missed = missed || feedMissed
		if since.IsZero() || (!lostAt.IsZero() && lostAt.Before(since)) {
			since = lostAt
		}
	}
	return since, missed
}

func (c *outageRecorder) savePosition(ctx context.Context, p resumePosition) error {
	text, err := json.Marshal(p, json.Deterministic(true))
	if err != nil {
		return fmt.Errorf("encode a position: %w", err)
	}
	c.positionSavedAt = time.Now()
	return c.recorder.SavePosition(ctx, observer.Position{
		Revision: string(text), At: c.positionSavedAt.UTC(),
		HasFound: c.lockTracker.hasFoundLock(), UnknownWorkloads: c.holders.unknownWorkloads(),
	})
}

// resumePosition returns the position up to which changes have reached the
// tracker.
func (c *outageRecorder) resumePosition() resumePosition {
	p := resumePosition{
		Revisions:       map[string]uint64{},
		FlinkNamespaces: c.lockTracker.copyFlinkNamespaces(),
		ProvenUntil:     c.lockTracker.provenUntil(time.Now()).UTC(),
	}
	p.ServerOffset, p.Skews = c.lockTracker.knownClocks()
	for _, f := range c.feeds {
		f.watchHealth.mu.Lock()
		p.Revisions[f.query.name()] = f.watchHealth.revision
		f.watchHealth.mu.Unlock()
	}
	return p
}
