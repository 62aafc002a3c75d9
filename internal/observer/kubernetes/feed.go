package kubernetes

import (
	"context"
	"fmt"
	"io"
	"strconv"
	"time"

	"encoding/json/v2"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"

	"github.com/leadership-journal/journald/internal/lib/listwatch"
	"github.com/leadership-journal/journald/internal/wire/kubeclient"
	"github.com/leadership-journal/journald/internal/wire/kubewire"
)

const (
	// failureLogInterval is the interval of the messages about a watch that
	// fails again and again.
	failureLogInterval = time.Minute

	// lateEventThreshold is the length of an interruption after which the
	// events that it delayed are dated by their objects, not by their arrival.
	lateEventThreshold = time.Second
)

// watchFeed lists and watches the objects of one query, and passes each version
// to the tracker, which derives the leaders.
//
// Unlike an informer of client-go, it needs every intermediate version, since
// each may be a term of leadership. So it resumes at its last revision even
// after a restart of journald, and tells the tracker how each event arrived:
//
//	revision <= revisionAtRestart    replayed: may be in the journal already
//	revision <= revisionAtReconnect  late: delayed by a lost connection
//	otherwise                        live
//
// If the API server has discarded that revision, or has gone back in time, the feed
// lists the current objects, and the time in between is recorded as not observed.
//
// Only the goroutine of run changes the fields, except for watchHealth.
type watchFeed struct {
	source         *Source
	query          query
	lockTracker    *lockTracker
	outageRecorder *outageRecorder
	watchHealth    watchHealth

	revision            uint64 // as saved before the restart, or 0
	hasInitialList      bool   // the tracker has received a list
	hasGoneBack         bool   // the next list shows a backup
	revisionAtReconnect uint64 // the server's revision when the feed reconnected
	revisionAtRestart   uint64 // the server's revision when journald restarted

	// backlog holds the objects that changed while journald was down, until the
	// watch has delivered these changes. The value is the revision to wait for,
	// or deletedObjectRevision.
	backlog map[objectID]uint64

	failureLoggedAt time.Time // when a failure was last logged
}

// deletedObjectRevision marks an object in watchFeed.backlog that no longer
// exists.
const deletedObjectRevision = 0

// currentRevision makes watchFeed.list return the newest state.
const currentRevision = 0

// run reads and watches the objects until ctx ends.
func (f *watchFeed) run(ctx context.Context) {
	loop := listwatch.Loop[*kubeclient.Event[kubewire.Object]]{
		Name: f.query.String(), IsGone: kubeclient.IsRevisionGone, StableAfter: minStableWatchAge,
		List: f.loadObjects, Verify: f.verify, Handle: f.handleEvent, Failed: f.noteFailure,
		Open: kubeclient.Decoded(f.watch, func(body io.Reader) kubeclient.Decoder[kubewire.Object] {
			decoder := kubewire.NewDecoder(f.query.responseKind, body, &f.source.decodeBuffers)
			return kubeclient.Wire(decoder, func(o *kubewire.Object) *kubewire.Object { return o })
		}),
	}
	loop.Run(ctx)
}

func (f *watchFeed) noteFailure(ctx context.Context, err error, wasStable bool, wait time.Duration) time.Duration {
	f.logFailure(ctx, err, wait)
	f.lockTracker.incidents.noteAnswer(err)
	f.watchHealth.watchFailed(err, f.source.timeouts)
	if wasStable {
		return 0
	}
	return wait
}

func (f *watchFeed) logFailure(ctx context.Context, err error, wait time.Duration) {
	if time.Since(f.failureLoggedAt) < failureLogInterval {
		return
	}
	f.failureLoggedAt = time.Now()

	if apierrors.IsUnauthorized(err) {
		f.source.logger.ErrorContext(ctx, "elections are not observed, since the API server refuses the credentials", "error", err)
		return
	}
	if apierrors.IsForbidden(err) {
		f.source.logger.ErrorContext(ctx,
			"a right is missing to observe elections; `journald observe rights` prints the needed ones",
			"objects", f.query.String(), "error", err)
		return
	}
	f.source.logger.WarnContext(ctx, "elections are not observed",
		"objects", f.query.String(), "error", err, "retryIn", wait)
}

// loadObjects reads the objects. After a restart it reads them as they were at
// the last revision, so that the changes since then can follow. If the API
// server doesn't have that revision any more, it reads the present ones.
func (f *watchFeed) loadObjects(ctx context.Context) (uint64, error) {
	if !f.hasInitialList && f.revision != 0 {
		err := f.resume(ctx)
		if err == nil {
			return f.revision, nil
		}
		if !isPastUnavailable(err) {
			return 0, err
		}
	}

	objects, revision, err := f.list(ctx, currentRevision)
	if err != nil {
		return 0, err
	}
	if err := f.outageRecorder.markChangesMissed(ctx, f); err != nil {
		return 0, err
	}
	f.lockTracker.loadObjects(f, objects, currentList)
	f.watchHealth.listReceived(revision)

	f.hasInitialList = true
	f.hasGoneBack = false
	f.revisionAtReconnect = 0
	f.revisionAtRestart = 0
	f.setBacklog(nil)
	return revision, nil
}

// isPastUnavailable reports whether a list at an earlier revision has failed for good.
func isPastUnavailable(err error) bool {
	return kubeclient.IsRevisionGone(err) || apierrors.IsBadRequest(err)
}

// resume loads the objects as they were at the saved revision. A watch does not
// signal when it has caught up, so resume also lists the current objects. The
// difference between the two lists is the backlog to wait for.
func (f *watchFeed) resume(ctx context.Context) error {
	if _, err := f.newestSince(ctx, f.revision); err != nil {
		return err
	}
	before, _, err := f.list(ctx, f.revision)
	if err != nil {
		return err
	}
	current, newest, err := f.list(ctx, currentRevision)
	if err != nil {
		return err
	}

	backlog := map[objectID]uint64{}
	for i := range before {
		backlog[f.objectID(&before[i])] = deletedObjectRevision
	}
	for i := range current {
		backlog[f.objectID(&current[i])] = revisionOf(&current[i])
	}
	for i := range before {
		if id := f.objectID(&before[i]); backlog[id] == revisionOf(&before[i]) {
			delete(backlog, id)
		}
	}

	f.lockTracker.loadObjects(f, before, savedRevisionList)
	f.watchHealth.listReceived(f.revision)
	f.hasInitialList = true
	f.revisionAtReconnect = newest
	f.revisionAtRestart = newest
	f.setBacklog(backlog)
	return nil
}

// setBacklog sets the changes from journald's downtime that the watch has yet
// to deliver. If there are none, the tracker is up to date, and the journal is
// reconciled with it.
func (f *watchFeed) setBacklog(backlog map[objectID]uint64) {
	f.backlog = backlog
	f.watchHealth.setCaughtUp(len(backlog) == 0)
	if len(backlog) == 0 {
		f.lockTracker.reconcile(f)
	}
}

// advanceBacklog removes an object from the backlog of changes made during
// journald's downtime, if this event brings the object up to date.
func (f *watchFeed) advanceBacklog(id objectID, revision uint64, deleted bool) {
	wanted, waiting := f.backlog[id]
	arrived := revision >= wanted
	if wanted == deletedObjectRevision {
		arrived = deleted
	}
	if !waiting || !arrived {
		return
	}

	delete(f.backlog, id)
	if len(f.backlog) == 0 {
		f.setBacklog(nil)
	}
}

// newRequest returns a request for the objects of the query.
func (f *watchFeed) newRequest() *rest.Request {
	q := &f.query
	request := f.source.clients[q.apiGroup].Get().
		Namespace(q.namespace).Resource(q.resource).MaxRetries(0).
		Param("labelSelector", q.labelSelector)
	if q.fieldSelector != "" {
		request.Param("fieldSelector", q.fieldSelector)
	}
	return request
}

// list returns the objects at a revision, reading them page by page.
func (f *watchFeed) list(
	ctx context.Context, at uint64,
) (all []kubewire.Object, revision uint64, err error) {
	continueToken := ""
	for {
		request := f.newRequest().Param("limit", strconv.Itoa(f.query.pageSize))
		switch {
		case continueToken != "":
			request.Param("continue", continueToken)
		case at != currentRevision:
			request.Param("resourceVersion", strconv.FormatUint(at, 10)).
				Param("resourceVersionMatch", "Exact")
		}
		request.SetHeader("Accept", f.query.acceptHeader(listRequest))

		var page kubewire.List
		if err := f.source.getJSON(ctx, request, &page); err != nil {
			return nil, 0, fmt.Errorf("list %s: %w", &f.query, err)
		}
		if revision, err = strconv.ParseUint(page.Metadata.ResourceVersion, 10, 64); err != nil {
			return nil, 0, fmt.Errorf("list %s: resourceVersion: %w", &f.query, err)
		}
		all = append(all, page.Items...)
		continueToken = page.Metadata.Continue
		if continueToken == "" {
			return all, revision, nil
		}
	}
}

// getJSON sends a request and decodes the response.
func (s *Source) getJSON(ctx context.Context, request *rest.Request, into any) error {
	s.pendingRequests.Add()
	defer s.pendingRequests.Done()
	ctx, cancel := context.WithTimeout(klog.NewContext(ctx, s.clientLog), s.timeouts.Response)
	defer cancel()

	result := request.Do(ctx)
	if err := result.Error(); err != nil {
		return err
	}
	body, err := result.Raw()
	if err != nil {
		return err
	}
	if err := json.Unmarshal(body, into, kubewire.FromAPIServer()); err != nil {
		return fmt.Errorf("decode the response: %w", err)
	}
	return nil
}

// watch opens a watch of the changes since a revision.
func (f *watchFeed) watch(ctx context.Context, revision uint64) (io.ReadCloser, error) {
	f.source.pendingRequests.Add()
	defer f.source.pendingRequests.Done()
	request := f.newRequest().SetHeader("Accept", f.query.acceptHeader(watchRequest))
	body, err := f.source.timeouts.OpenWatch(klog.NewContext(ctx, f.source.clientLog), request, revision)
	if err != nil {
		return nil, err
	}
	f.watchHealth.watchOpened(time.Now())
	f.lockTracker.incidents.noteAnswer(nil)
	return body, nil
}

// handleEvent passes an event on to the tracker.
func (f *watchFeed) handleEvent(e *kubeclient.Event[kubewire.Object]) {
	revision := e.Revision
	how := liveEvent
	switch {
	case revision <= f.revisionAtRestart:
		how = replayedEvent
	case revision <= f.revisionAtReconnect:
		how = delayedEvent
	}
	switch e.Type {
	case watch.Added, watch.Modified:
		f.lockTracker.handleUpdate(f, &e.Object, how)
	case watch.Deleted:
		f.lockTracker.handleDeletion(f, &e.Object, how)
	}

	f.watchHealth.eventReceived(revision)
	f.advanceBacklog(f.objectID(&e.Object), revision, e.Type == watch.Deleted)
}

// revisionOf returns the revision of an object, or 0 if it is invalid.
func revisionOf(o *kubewire.Object) uint64 {
	revision, err := strconv.ParseUint(o.Metadata.ResourceVersion, 10, 64)
	if err != nil {
		return 0
	}
	return revision
}

// readLockObject reads the present state of a lock.
func (s *Source) readLockObject(ctx context.Context, l *lock) (*kubewire.Object, error) {
	q := &l.feed.query
	o := &kubewire.Object{}
	request := s.clients[q.apiGroup].Get().
		Namespace(l.id.namespace).Resource(q.resource).Name(l.id.name).MaxRetries(0)
	if err := s.getJSON(ctx, request.SetHeader("Accept", q.acceptHeader(getRequest)), o); err != nil {
		return nil, err
	}
	return o, nil
}
