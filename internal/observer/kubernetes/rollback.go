package kubernetes

import (
	"context"
	"fmt"
	"strconv"

	"github.com/leadership-journal/journald/internal/lib/listwatch"
	"github.com/leadership-journal/journald/internal/wire/kubewire"
)

// This file finds out whether the API server has gone back in time, as after a restore of etcd. A watch
// does not tell: it is silent until the server reaches its revision again, and skips the changes until then.

// verify returns [listwatch.ErrWentBack] unless a watch can continue at a revision.
func (f *watchFeed) verify(ctx context.Context, revision uint64) error {
	newest, err := f.newestSince(ctx, revision)
	if err != nil {
		return err
	}
	if f.watchHealth.interruptionDuration() <= lateEventThreshold {
		return nil
	}
	f.revisionAtReconnect = newest // everything up to it will arrive late
	return f.comparePast(ctx, revision)
}

// newestSince returns the present revision of the API server, or [listwatch.ErrWentBack] if that is below one that it once had.
func (f *watchFeed) newestSince(ctx context.Context, revision uint64) (uint64, error) {
	var page kubewire.List
	request := f.newRequest().Param("limit", "1").SetHeader("Accept", f.query.acceptHeader(listRequest))
	if err := f.source.getJSON(ctx, request, &page); err != nil {
		return 0, fmt.Errorf("list %s: %w", &f.query, err)
	}
	newest, err := strconv.ParseUint(page.Metadata.ResourceVersion, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("list %s: resourceVersion: %w", &f.query, err)
	}
	return newest, f.noteRollback(ctx, listwatch.CheckReached(revision, newest))
}

// comparePast finds a server that has gone back and then passed the revision again. Its
// locks at that revision are not those that the feed has delivered.
// It needs those deliveries. If that happened while journald was stopped, the feed finds the right holders, but may misdate them.
func (f *watchFeed) comparePast(ctx context.Context, revision uint64) error {
	delivered := f.lockTracker.revisionsOf(f)
	if len(delivered) == 0 {
		return nil // spares the server a list of all ConfigMaps
	}
	past, _, err := f.list(ctx, revision)
	if isPastUnavailable(err) {
		return nil // the watch may still have the changes since, and says so otherwise
	} else if err != nil {
		return err
	}

	for i := range past {
		if id := f.objectID(&past[i]); delivered[id] == revisionOf(&past[i]) {
			delete(delivered, id)
		}
	}
	if len(delivered) == 0 {
		return nil
	}
	return f.noteRollback(ctx, fmt.Errorf("%w, and has other locks at revision %d", listwatch.ErrWentBack, revision))
}

// noteRollback passes on an error, which may be nil.
func (f *watchFeed) noteRollback(ctx context.Context, err error) error {
	if err != nil {
		f.hasGoneBack = true
		f.source.logger.WarnContext(ctx, "the locks are read again", "objects", f.query.String(), "error", err)
	}
	return err
}

// revisionsOf returns the revision of each lock that a feed delivers.
func (t *lockTracker) revisionsOf(f *watchFeed) map[objectID]uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	revisions := map[objectID]uint64{}
	for id, l := range t.locks {
		if l.feed == f {
			revisions[id] = l.revision
		}
	}
	return revisions
}
