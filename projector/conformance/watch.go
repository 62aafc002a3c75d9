package conformance

import (
	"context"
	"errors"
	"sync"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// watchChecks returns the tests of [projector.Target.Watch].
//
// The projector relies on a watch to notice that another client has changed a
// published leader, or has lowered the fence, the sequence that protects an
// object from older writes. A watch must therefore never lose such a change
// silently. It either reports the change, or reports a gap, which means that
// events may be missing, followed by the current state.
//
// In the tests, f.push writes through the target under test, and f.object acts
// as another client.
func watchChecks() map[string]func(*fixture) {
	return map[string]func(*fixture){
		"starts with a gap and the full state":    checkWatchBegins,
		"reports the gap before newer states":     checkWatchGap,
		"reports a missing entry":                 checkWatchMissing,
		"reports changes of others":               checkWatchChanges,
		"reports an object that is created again": checkWatchDeleted,
		"reports a lower fence":                   checkWatchFence,
		"ignores other changes":                   checkWatchUnrelatedChange,
		"reports changes between own pushes":      checkWatchBetweenPushes,
		"reports overwritten changes":             checkWatchOverwritten,
		"reports a brief change":                  checkWatchBriefChange,
		"ends with its context":                   checkWatchEnds,
		"ends with the error of report":           checkWatchReportFails,
		"starts without an object":                checkWatchMissingObject,
		"reconnects":                              checkWatchDrop,
	}
}

// watcher runs a watch in the background, and lets a test consume its
// observations in order.
type watcher struct {
	*fixture
	observations chan projector.Observation
	result       chan error // receives the return value of Watch
	end          func()     // ends the watch, and may be called again
	lastRevision uint64     // revision of the last checked observation
}

// watch starts a watch, and waits for its first observation, which is a gap.
func (f *fixture) watch() *watcher {
	f.Helper()
	return f.watchWith(func(projector.Observation) {})
}

// watchWith is like watch, but first passes each observation to intercept. The
// watch is blocked until intercept returns.
func (f *fixture) watchWith(intercept func(projector.Observation)) *watcher {
	f.Helper()
	w := &watcher{
		fixture:      f,
		observations: make(chan projector.Observation, 1024),
		result:       make(chan error, 1),
	}
	ctx, cancel := context.WithCancel(f.Context())
	go func() {
		w.result <- f.target.Watch(ctx, func(o projector.Observation) error {
			intercept(o)
			w.observations <- o
			return nil
		})
	}()
	w.end = sync.OnceFunc(func() {
		cancel()
		require.ErrorIs(f, <-w.result, context.Canceled)
	})
	f.Cleanup(w.end)

	first := w.next()
	require.True(f, first.Gap, "the first observation is %+v", first)
	return w
}

// next waits for the next observation, and fails the test on a timeout.
func (w *watcher) next() projector.Observation {
	w.Helper()
	select {
	case o := <-w.observations:
		return o
	case <-w.boundedContext().Done():
		require.Fail(w, "nothing was observed")
		return projector.Observation{}
	}
}

// expect waits for the next observation of the first component, and checks it.
// It skips gaps.
func (w *watcher) expect(l *journal.LeaderInfo, sequence uint64) {
	w.Helper()
	o := w.next()
	for o.Gap || o.Component != First {
		o = w.next()
	}
	w.requireObservation(o, l, sequence)
}

// expectEventually waits until the target reports this state for the first
// component.
func (w *watcher) expectEventually(l *journal.LeaderInfo, sequence uint64) {
	w.Helper()
	o := w.next()
	for o.Gap || o.Component != First || o.Sequence != sequence || !w.matches(o.Entry, l) {
		o = w.next()
	}
	w.requireObservation(o, l, sequence)
}

// matches reports whether two leaders have the same session and address, or are
// both nil.
func (w *watcher) matches(have, want *journal.LeaderInfo) bool {
	if have == nil || want == nil {
		return have == want
	}
	visible := w.suite.Visible(*want)
	return have.Session == visible.Session && have.Address == visible.Address
}

// requireObservation checks the leader and the fence in o, and that its
// revision is higher than the last one checked.
func (w *watcher) requireObservation(o projector.Observation, l *journal.LeaderInfo, sequence uint64) {
	w.Helper()
	require.Equal(w, sequence, o.Sequence)
	require.Greater(w, o.Revision, w.lastRevision, "revisions rise")
	w.lastRevision = o.Revision

	if l == nil {
		require.Nil(w, o.Entry)
		return
	}
	require.NotNil(w, o.Entry)
	require.Equal(w, w.suite.Visible(*l), *o.Entry)
}

// leaderChange returns a change that sets the leader of [First], or removes it
// if l is nil.
func leaderChange(l *journal.LeaderInfo) Change {
	return Change{Entries: map[string]*journal.LeaderInfo{First: l}}
}

func checkWatchBegins(f *fixture) {
	f.push(f.firstDoc(5, leader(1)))
	w := f.watch()
	w.expect(leader(1), 5)
}

// checkWatchGap requires a watch to read the state after it has reported the
// gap, not before. The test pushes a new leader while the gap is being
// reported.
//
// After a gap, the projector accepts an observation even if its revision is
// old. A state from before the push would then look like a change by another
// client.
func checkWatchGap(f *fixture) {
	f.push(f.firstDoc(5, leader(1)))

	ctx, cancel := context.WithCancel(f.Context())
	w := &watcher{fixture: f, observations: make(chan projector.Observation, 1024)}
	pushed := false
	result := make(chan error, 1)
	go func() {
		result <- f.target.Watch(ctx, func(o projector.Observation) error {
			if o.Gap && !pushed {
				pushed = true
				if _, err := f.target.Push(ctx, f.firstDoc(6, leader(2))); err != nil {
					return err
				}
			}
			w.observations <- o
			return nil
		})
	}()

	w.expect(leader(2), 6)
	cancel()
	f.requireWatchEnds(result, context.Canceled)
}

func checkWatchMissing(f *fixture) {
	f.push(f.firstDoc(5, leader(1)))
	f.object.Write(f, leaderChange(nil))
	w := f.watch()
	w.expect(nil, 5)
}

func checkWatchChanges(f *fixture) {
	f.push(f.firstDoc(5, leader(1)))
	w := f.watch()
	w.expect(leader(1), 5)
	f.object.Write(f, leaderChange(leader(2)))
	w.expect(leader(2), 5)
	f.object.Write(f, leaderChange(nil))
	w.expect(nil, 5)
	f.object.Write(f, leaderChange(leader(1)))
	w.expect(leader(1), 5)
}

func checkWatchDeleted(f *fixture) {
	f.push(f.firstDoc(5, leader(1)))
	w := f.watch()
	w.expect(leader(1), 5)
	f.object.Write(f, Change{Delete: true})
	w.expect(nil, 0)
	f.object.Write(f, leaderChange(leader(2)))
	w.expectEventually(leader(2), 0)
	f.push(withFreshRead(f.firstDoc(5, leader(1))))
}

func checkWatchFence(f *fixture) {
	f.push(f.firstDoc(5, leader(1)))
	w := f.watch()
	w.expect(leader(1), 5)
	f.object.Write(f, Change{Sequence: 3})
	w.expect(leader(1), 3)
	f.object.Write(f, Change{Unfence: true})
	w.expect(leader(1), 0)
}

func checkWatchUnrelatedChange(f *fixture) {
	f.push(f.firstDoc(5, leader(1)))
	w := f.watch()
	w.expect(leader(1), 5)
	for _, noise := range []string{"a", "b", "c"} {
		f.object.Write(f, Change{Noise: noise})
	}

	// If any of those writes were reported, it would arrive before this one.
	f.object.Write(f, leaderChange(leader(2)))
	w.expect(leader(2), 5)
	require.Empty(f, w.observations)
}

// checkWatchBetweenPushes lets another client write between pushes. The watch
// must report each of these changes.
func checkWatchBetweenPushes(f *fixture) {
	f.push(f.firstDoc(5, leader(1)))
	w := f.watch()
	w.expect(leader(1), 5)
	for i := range 10 {
		sequence := uint64(10 + i)
		f.push(withFreshRead(f.firstDoc(sequence, leader(2))))
		f.object.Write(f, leaderChange(leader(100+i)))
		w.expectEventually(leader(100+i), sequence)
	}
}

// duringReport simulates a slow consumer. It blocks a watch in its report of
// leader 2 at sequence 5, and calls act in the meantime. The returned watcher
// has consumed that report.
func (f *fixture) duringReport(act func()) *watcher {
	f.Helper()
	f.push(f.firstDoc(5, leader(1)))

	busy, resume := make(chan struct{}), make(chan struct{})
	var once sync.Once
	w := f.watchWith(func(o projector.Observation) {
		if o.Entry != nil && o.Entry.Address == leader(2).Address {
			once.Do(func() { close(busy) })
			select {
			case <-resume:
			case <-f.Context().Done():
			}
		}
	})
	w.expect(leader(1), 5)

	f.object.Write(f, leaderChange(leader(2)))
	f.waitFor(busy)
	act()
	close(resume)
	w.expect(leader(2), 5)
	return w
}

// checkWatchOverwritten makes a push that replaces a change which the watch has
// not reported yet.
func checkWatchOverwritten(f *fixture) {
	w := f.duringReport(func() {
		f.object.Write(f, leaderChange(leader(3)))
		f.push(withFreshRead(f.firstDoc(6, leader(4))))
	})
	if !f.interruptsNextWrite() {
		w.expect(leader(3), 5)
		return
	}

	// The interruption of the push may also have restarted the watch, which
	// then reports a gap in place of the change.
	if o := w.next(); o.Gap {
		w.expectEventually(leader(4), 6)
	} else {
		w.requireObservation(o, leader(3), 5)
	}
}

// checkWatchBriefChange writes a leader and removes it before the watch reads
// again. The watch must report either the leader or a gap.
func checkWatchBriefChange(f *fixture) {
	w := f.duringReport(func() {
		f.object.Write(f, leaderChange(leader(3)))
		f.object.Write(f, leaderChange(leader(2)))
	})
	if o := w.next(); !o.Gap {
		w.requireObservation(o, leader(3), 5)
	}
	w.expect(leader(2), 5)
}

// checkWatchMissingObject starts a watch of an object that does not exist yet.
func checkWatchMissingObject(f *fixture) {
	w := f.watch()
	f.push(f.firstDoc(5, leader(1)))
	f.object.Write(f, leaderChange(leader(2)))
	w.expectEventually(leader(2), 5)
}

func checkWatchDrop(f *fixture) {
	f.push(f.firstDoc(5, leader(1)))
	w := f.watch()
	w.expect(leader(1), 5)
	for i := range 3 {
		f.object.Drop(f)
		f.object.Write(f, leaderChange(leader(10+i)))
		w.expectEventually(leader(10+i), 5)
	}
}

func checkWatchEnds(f *fixture) {
	f.push(f.firstDoc(5, leader(1)))
	ctx, cancel := context.WithCancel(f.Context())
	result := make(chan error, 1)
	go func() { result <- f.target.Watch(ctx, func(projector.Observation) error { return nil }) }()
	cancel()
	f.requireWatchEnds(result, context.Canceled)
}

func checkWatchReportFails(f *fixture) {
	f.push(f.firstDoc(5, leader(1)))
	errReport := errors.New("the report failed")
	result := make(chan error, 1)
	go func() {
		result <- f.target.Watch(f.Context(), func(projector.Observation) error { return errReport })
	}()
	f.requireWatchEnds(result, errReport)
}

func (f *fixture) requireWatchEnds(result <-chan error, want error) {
	f.Helper()
	select {
	case err := <-result:
		require.ErrorIs(f, err, want)
	case <-f.boundedContext().Done():
		require.Fail(f, "the watch does not end")
	}
}
