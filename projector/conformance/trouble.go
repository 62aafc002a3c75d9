package conformance

import (
	"context"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/projector"
)

// Trouble makes a [Suite] run its tests while the backend keeps failing, to
// show that a target's guarantees survive events such as a server restart.
//
// A push reads an object, compares it, and writes it. The suite holds the write
// back and calls Strike at that moment. If the push then fails, the suite
// retries it, as the projector does. Each test has at least one interrupted
// push.
type Trouble struct {
	// Strike interrupts the connections between the targets of these
	// objects and the backend, for example by a restart of the backend.
	// While they are interrupted, it calls write, which sends the writes
	// that the suite has held back. It returns when the targets can reach
	// the backend again.
	Strike func(tb testing.TB, objects []Object, write func())

	// Once runs all tests at the same time, with a single call of Strike
	// during the first write of each. Otherwise Strike is called for every
	// write.
	Once bool
}

// interruptsNextWrite reports whether the next write must be interrupted.
func (f *fixture) interruptsNextWrite() bool {
	if f.suite.Amid == nil {
		return false
	}
	return !f.suite.Amid.Once || !f.interrupted
}

// pushWithInterruption makes a push, interrupts its write, and retries until it
// succeeds. The receipt looks like that of an undisturbed push, so the tests
// need not know about the interruption.
func (f *fixture) pushWithInterruption(
	ctx context.Context, doc *projector.Document,
) (projector.Receipt, error) {
	f.Helper()
	before := f.object.Read(f)
	held := f.object.Hold(f)
	ended := f.startPush(ctx, f.target, doc)
	select {
	case result := <-ended:
		// The push ended without a write, so there is nothing to interrupt.
		held.Let()
		return result.receipt, result.err
	case <-held.Reached:
	}

	f.interrupted = true
	f.interrupt(f, held.Let)
	result := <-ended
	if result.err == nil {
		return result.receipt, nil
	}

	f.requireUnwrittenIfRefused(result.err, before)
	require.NotErrorIs(f, result.err, projector.ErrPermanent)
	receipt := f.pushUntilShown(doc)
	if !receipt.Wrote {
		// The interrupted write took effect after all. Reconstruct its receipt.
		receipt.Wrote = true
		receipt.Changed = f.changedComponents(before, doc)
	}
	return receipt, nil
}

// changedComponents returns the sorted components for which doc adds, removes
// or replaces the leader in before.
func (f *fixture) changedComponents(before Shown, doc *projector.Document) []string {
	var names []string
	for component, e := range doc.Entries {
		old, hadLeader := before.Entries[component]
		hasLeader := e.Leader != nil
		replaced := hadLeader && hasLeader && old.Session != f.suite.Visible(*e.Leader).Session
		if hadLeader != hasLeader || replaced {
			names = append(names, component)
		}
	}
	slices.Sort(names)
	return names
}

// interruptFunc interrupts a push. The parameter write carries out the stopped
// write.
type interruptFunc func(f *fixture, write func())

// interrupt is the interruptFunc that calls Strike for a single write.
func (s Suite) interrupt(f *fixture, write func()) { s.Amid.Strike(f, []Object{f.object}, write) }

// runWithOneInterruption runs all tests at the same time. When each of them is
// in the middle of a write or has ended, it interrupts them all at once.
func (s Suite) runWithOneInterruption(t *testing.T, all map[string]func(*fixture)) {
	var (
		mu      sync.Mutex // protects objects and writes
		objects []Object
		writes  []func()

		notReady sync.WaitGroup // tests that have neither reached a write nor ended
		runs     sync.WaitGroup // tests that have not ended
	)
	strikeOver := make(chan struct{})
	defer runs.Wait()
	defer close(strikeOver)

	notReady.Add(len(all))
	for name, check := range all {
		runs.Go(func() {
			ready := sync.OnceFunc(notReady.Done)
			defer ready()
			s.runCheck(t, name, check, func(f *fixture, write func()) {
				mu.Lock()
				objects = append(objects, f.object)
				writes = append(writes, write)
				mu.Unlock()
				ready()
				<-strikeOver
			})
		})
	}

	notReady.Wait()
	if len(objects) > 0 { // there is none if `go test -run` has selected other tests
		s.Amid.Strike(t, objects, func() { runConcurrently(writes) })
	}
}

// runConcurrently calls the functions at the same time, and waits for all of
// them.
func runConcurrently(functions []func()) {
	var running sync.WaitGroup
	for _, f := range functions {
		running.Go(f)
	}
	running.Wait()
}
