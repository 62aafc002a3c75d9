package k8s

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/cenkalti/backoff/v5"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/projector"
)

const (
	// Bounds of the backoff after a failure, before a jitter of up to 50%. The
	// maximum is low so that restored permissions are noticed soon.
	minWatchBackoff = 200 * time.Millisecond

	maxWatchBackoff = 5 * time.Second

	// maxRetryAfter is the maximum wait that the API server can ask for.
	maxRetryAfter = 30 * time.Second

	// healthyWatch is how long a watch must last to count as a success, which
	// resets the backoff.
	healthyWatch = 5 * time.Second
)

var errEndedAtOnce = errors.New("the API server ended the watch at once")

// informer reads and watches an object for all targets that use it. It does the
// work of client-go's reflector and shared informer.
//
// Its handlers receive the listed object, and then each event. If the API
// server ends the watch normally, the next watch continues at the last
// revision, without a gap. After any other end (410 Gone, a lost connection, an
// error) the informer lists the object again.
//
// It doesn't list the object periodically. This would only help if the API
// server did not send an event on an open watch.
//
// The informers of client-go take three times as much CPU time, wait up to a
// minute after repeated failures, and do not report that events may have been
// missed.
type informer struct {
	resource
	references int // number of users; guarded by informerSet.mu
	stop       context.CancelFunc
	stopped    chan struct{}

	watchingSince time.Time // when the watch after the last list was opened, or zero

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
	<-ctx.Done()
	i.removeHandler(h)
	s.release(i)
}

// acquire returns the informer of an object. If there is none, it starts one.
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
		go func() {
			defer close(i.stopped)
			i.run(ctx)
		}()
	}
	i.references++
	return i
}

// release stops the informer if nobody else uses it, and waits for its end.
func (s *informerSet) release(i *informer) {
	s.mu.Lock()
	i.references--
	last := i.references == 0
	if last {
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
	delays := newWatchBackoff()
	for {
		i.watchingSince = time.Time{}
		err := i.listAndWatch(ctx)
		if ctx.Err() != nil {
			return
		}

		if !i.watchingSince.IsZero() && time.Since(i.watchingSince) > healthyWatch {
			delays.Reset()
			i.resetOutage()
		}
		delay := max(delays.NextBackOff(), retryAfter(err))
		i.recordFailure(err, delay)
		i.waitToRetry(ctx, err, delay)
	}
}

// waitToRetry waits before the next attempt. If the API server is unavailable,
// it waits until the server responds again.
func (i *informer) waitToRetry(ctx context.Context, failure error, delay time.Duration) {
	for isUnavailable(statusCode(failure)) && ctx.Err() == nil {
		bounded, cancel := context.WithTimeout(ctx, gapAfter)
		responded, waited := i.client.recovery.wait(bounded, i.client.probe)
		cancel()
		if responded && waited {
			// The server is back. Don't let all informers reconnect at once.
			sleep.For(ctx, rand.N(recoveryJitter))
			return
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
	sleep.For(ctx, delay)
}

func newWatchBackoff() *backoff.ExponentialBackOff {
	b := &backoff.ExponentialBackOff{
		InitialInterval:     minWatchBackoff,
		RandomizationFactor: backoff.DefaultRandomizationFactor,
		Multiplier:          backoff.DefaultMultiplier,
		MaxInterval:         maxWatchBackoff,
	}
	b.Reset()
	return b
}

// retryAfter returns the time that the API server wants the client to wait, or
// 0.
func retryAfter(err error) time.Duration {
	var after *projector.RetryAfter
	if errors.As(withRetryAfter(err), &after) {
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

// listAndWatch calls the handlers with the listed object, and then with each
// event. It returns the first error.
func (i *informer) listAndWatch(ctx context.Context) error {
	w, listed, err := i.listAndOpenWatch(ctx)
	if err != nil {
		return err
	}
	i.handleList(listed)

	for {
		if err := i.handleEvents(w); err != nil {
			return err
		}
		if time.Since(w.openedAt) < healthyWatch {
			return errEndedAtOnce
		}
		if w, err = i.openWatch(ctx, w.revision); err != nil {
			return err
		}
	}
}

// listAndOpenWatch reads the object with a list request, and opens a watch that
// starts at the revision of the list.
func (i *informer) listAndOpenWatch(ctx context.Context) (*watchStream, *objectVersion, error) {
	release, err := i.client.acquireWatchSlot(ctx)
	if err != nil {
		return nil, nil, err
	}
	defer release()

	i.noteCachedVersions()
	listed, revision, err := i.list(ctx)
	if err != nil {
		return nil, nil, err
	}

	w, err := i.openWatch(ctx, revision)
	if err != nil {
		return nil, nil, err
	}
	i.watchingSince = w.openedAt
	return w, listed, nil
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

// handleEvents calls the handlers with each event of a watch. It returns nil
// when the API server ends the watch normally.
func (i *informer) handleEvents(w *watchStream) error {
	for {
		v, err := w.next()
		if err != nil || v == nil {
			return errors.Join(err, w.close())
		}
		i.handleEvent(v)
	}
}

func (i *informer) handleEvent(v *objectVersion) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.latest = v
	for _, h := range i.handlers {
		h.handleEvent(v.clone())
	}
}
