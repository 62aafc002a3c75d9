package k8s

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/watch"

	"github.com/leadership-journal/journald/internal/lib/listwatch"
	"github.com/leadership-journal/journald/internal/wire/kubeclient"
	"github.com/leadership-journal/journald/projector"
)

const (
	// maxRetryAfter is the maximum wait that the API server can ask for.
	maxRetryAfter = 30 * time.Second

	// healthyWatch is how long a watch must last to count as a success, which
	// resets the backoff.
	healthyWatch = 5 * time.Second
)

// informer reads and watches an object for all targets that use it. It does the
// work of client-go's reflector and shared informer.
//
// Its handlers receive the listed object, and then each event. If the API
// server ends the watch normally, the next watch continues at the last
// revision, without a gap, provided that the server still has it. After any other
// end (410 Gone, a lost connection, an error) the informer lists the object again.
type informer struct {
	resource
	references int    // number of users; guarded by informerSet.mu
	start      func() // may be called more than once
	stop       context.CancelFunc
	stopped    chan struct{}

	// From a list until its watch is open, these have the object and free the slot of both requests.
	listed      *objectVersion
	releaseSlot func()

	mu       sync.Mutex // held while the handlers are called
	handlers []*eventHandler
	latest   *objectVersion // the newest version; nil while there is no watch
	outage   outage
}

// informerSet shares one informer among all handlers of an object. An informer
// starts with its first handler and stops with its last.
type informerSet struct {
	mu       sync.Mutex
	byObject map[resource]*informer
}

// run calls a handler for each event of its object, until ctx ends.
func (s *informerSet) run(ctx context.Context, h *eventHandler) {
	i := s.acquire(ctx, h.object.resource)
	i.addHandler(h)
	i.start() // only now, so that the first handler misses nothing
	<-ctx.Done()
	i.removeHandler(h)
	s.release(i)
}

// acquire returns the informer of an object. If there is none, it makes one.
// Each call needs a later call of release.
func (s *informerSet) acquire(ctx context.Context, r resource) *informer {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := s.byObject[r]
	if i == nil {
		// The informer may outlive the caller that happens to start it.
		ctx, stop := context.WithCancel(context.WithoutCancel(ctx))
		i = &informer{resource: r, stop: stop, stopped: make(chan struct{})}
		s.byObject[r] = i
		i.start = sync.OnceFunc(func() {
			go func() {
				defer close(i.stopped)
				i.run(ctx)
			}()
		})
	}
	i.references++
	return i
}

// release stops the informer if nobody else uses it, and waits for its end. In
// any case it gets no new users, since this one may have left for a missed event.
func (s *informerSet) release(i *informer) {
	s.mu.Lock()
	i.references--
	last := i.references == 0
	if s.byObject[i.resource] == i {
		delete(s.byObject, i.resource)
	}
	s.mu.Unlock()

	if last {
		i.stop()
		<-i.stopped
	}
}

// addHandler adds a handler, and tells it the current state of the object.
func (i *informer) addHandler(h *eventHandler) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.handlers = append(i.handlers, h)
	switch {
	case i.latest != nil:
		h.handleList(i.latest.clone())
	case i.outage.gapReported:
		h.reportGap()
	}
}

func (i *informer) removeHandler(h *eventHandler) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.handlers = slices.DeleteFunc(i.handlers, func(other *eventHandler) bool { return other == h })
}

// run reads and watches the object until ctx ends. After a failure it waits,
// longer each time, and starts again.
func (i *informer) run(ctx context.Context) {
	loop := listwatch.Loop[*kubeclient.Event[objectVersion]]{
		Name: i.resource.String(), StableAfter: healthyWatch, Verify: i.verify,
		List: i.load, Open: kubeclient.Decoded(i.watch, i.newEventDecoder), Handle: i.handleEvent, Failed: i.waitToRetry,
	}
	loop.Run(ctx)
}

// waitToRetry returns the wait before the next attempt. If the API server is unavailable,
// it first waits until the server responds again.
func (i *informer) waitToRetry(ctx context.Context, failure error, wasStable bool, backoff time.Duration) time.Duration {
	if wasStable {
		i.resetOutage()
	}
	delay := max(backoff/2+rand.N(backoff), retryAfter(failure))
	i.recordFailure(failure, delay)
	for isUnavailable(statusCode(failure)) && ctx.Err() == nil {
		bounded, cancel := context.WithTimeout(ctx, gapAfter)
		responded, waited := i.client.recovery.wait(bounded, i.client.probe)
		cancel()
		if responded && waited {
			// The server is back. Don't let all informers reconnect at once.
			return rand.N(recoveryJitter)
		}
		if responded {
			// The first probe was answered, so waiting for the server has
			// caused no delay. Back off as usual.
			break
		}

		// The wait is bounded so that a long outage is still logged and
		// reported.
		i.recordFailure(failure, delay)
	}
	return delay
}

// retryAfter returns the time that the API server wants the client to wait, or
// 0.
func retryAfter(err error) time.Duration {
	if after, ok := errors.AsType[*projector.RetryAfter](withRetryAfter(err)); ok {
		return min(after.After, maxRetryAfter)
	}
	return 0
}

func (i *informer) resetOutage() {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.outage = outage{}
}

// recordFailure logs a failure, at a limited rate. Once the outage has lasted
// for gapAfter, it reports a gap, so that the journal stops treating the last
// known state as current.
func (i *informer) recordFailure(err error, delay time.Duration) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.latest = nil

	shouldLog := i.outage.recordFailure(time.Now(), statusCode(err))
	if shouldLog {
		i.client.opts.Logger.Warn("watch of a Kubernetes object failed",
			"object", i.resource.String(),
			"for", time.Since(i.outage.since).Round(time.Millisecond),
			"retryIn", delay,
			"error", err)
	}

	if i.outage.gapDue(time.Now()) {
		for _, h := range i.handlers {
			h.reportGap()
		}
	}
}

// load reads the object with a list request.
func (i *informer) load(ctx context.Context) (revision uint64, err error) {
	if i.releaseSlot, err = i.client.acquireWatchSlot(ctx); err != nil {
		return 0, err
	}
	i.noteCachedVersions()
	if i.listed, revision, err = i.list(ctx); err != nil {
		i.releaseSlot()
		return 0, err
	}
	return revision, nil
}

func (i *informer) verify(ctx context.Context, revision uint64) error {
	_, newest, err := i.list(ctx)
	if err != nil {
		return err
	}
	return listwatch.CheckReached(revision, newest)
}

// watch passes on a listed object only once its watch is open, since that ends a gap.
func (i *informer) watch(ctx context.Context, revision uint64) (io.ReadCloser, error) {
	body, err := i.openWatch(ctx, revision)
	if listed := i.listed; listed != nil {
		i.listed = nil
		if i.releaseSlot(); err == nil {
			i.handleList(listed)
		}
	}
	return body, err
}

// noteCachedVersions remembers each handler's cached version before a list
// request. This lets object.resetCache tell whether a write raced with the
// list.
func (i *informer) noteCachedVersions() {
	i.mu.Lock()
	defer i.mu.Unlock()
	for _, h := range i.handlers {
		h.cachedBeforeList = h.object.cachedVersion()
	}
}

func (i *informer) handleList(listed *objectVersion) {
	i.mu.Lock()
	defer i.mu.Unlock()
	wasReported := i.outage.end()
	if wasReported {
		i.client.opts.Logger.Info("watch of a Kubernetes object restored",
			"object", i.resource.String(), "after", time.Since(i.outage.since).Round(time.Millisecond))
	}

	i.latest = listed
	for _, h := range i.handlers {
		h.handleList(listed.clone())
	}
}

// handleEvent passes on a deletion as an empty version.
func (i *informer) handleEvent(e *kubeclient.Event[objectVersion]) {
	v := &e.Object
	if e.Type == watch.Deleted {
		v = &objectVersion{}
	} else if e.Type != watch.Added && e.Type != watch.Modified {
		return
	}
	v.revision = e.Revision
	i.mu.Lock()
	defer i.mu.Unlock()
	i.latest = v
	for _, h := range i.handlers {
		h.handleEvent(v.clone())
	}
}
