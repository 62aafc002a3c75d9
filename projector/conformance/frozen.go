package conformance

import (
	"context"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/projector"
)

// frozenChecks returns the tests for a writer that freezes in the middle of a
// push, as in a long garbage collection pause:
//
//	old process: reads sequence 5 ....... frozen ....... writes sequence 6
//	new process:                    writes sequence 7
//
// The old process has already checked that its sequence is high enough, so only
// a conditional write keeps it from replacing the newer leader.
func frozenChecks() map[string]func(*fixture) {
	return map[string]func(*fixture){
		"newer intent": func(f *fixture) {
			f.checkFrozenWrite(f.firstDoc(6, leader(2)), f.firstDoc(7, leader(3)))
		},
		"newer withdrawal": func(f *fixture) {
			f.checkFrozenWrite(f.firstDoc(6, leader(2)), f.firstDoc(7, nil))
		},
		"newer intent after a frozen withdrawal": func(f *fixture) {
			f.checkFrozenWrite(f.firstDoc(6, nil), f.firstDoc(7, leader(1)))
		},
		"same leader again": func(f *fixture) {
			// The object keeps its leader, so only the sequence differs.
			f.checkFrozenWrite(f.firstDoc(6, leader(2)), f.firstDoc(7, leader(1)))
		},
		"frozen write lands first": checkFrozenWriteLandsFirst,
		"frozen creation":          checkFrozenCreation,
	}
}

// checkFrozenWrite runs the race on an object that starts with leader 1 at
// sequence 5.
func (f *fixture) checkFrozenWrite(older, newer *projector.Document) {
	f.push(f.firstDoc(5, leader(1)))
	f.overtakeFrozenWrite(older, newer)
}

// overtakeFrozenWrite freezes the write of older, lets another process write
// newer, and checks that the frozen write has no effect when it resumes.
func (f *fixture) overtakeFrozenWrite(older, newer *projector.Document) {
	frozen := f.target
	held := f.object.Hold(f)
	pushed := f.startPush(f.boundedContext(), frozen, older)
	f.waitFor(held.Reached)

	// A new target stands in for the process that takes over.
	f.crash()
	require.True(f, f.push(withFreshRead(newer)).Wrote)
	shown := f.object.Read(f)

	held.Let()
	require.Error(f, (<-pushed).err)
	require.Equal(f, shown, f.object.Read(f), "the frozen write replaced a newer one")

	// When the old process retries, it learns that it was superseded.
	f.target = frozen
	f.requireRefused(withFreshRead(older), projector.ErrSuperseded)
}

// checkFrozenCreation runs the race on an object that does not exist yet, so
// there is no revision on which the write could depend.
func checkFrozenCreation(f *fixture) {
	f.overtakeFrozenWrite(f.firstDoc(6, leader(2)), f.firstDoc(7, leader(3)))
}

// checkFrozenWriteLandsFirst carries out a canceled write late, but before any
// other. A newer document must then replace it.
func checkFrozenWriteLandsFirst(f *fixture) {
	f.push(f.firstDoc(5, leader(1)))

	held := f.object.Hold(f)
	ctx, cancel := context.WithCancel(f.boundedContext())
	defer cancel()
	pushed := f.startPush(ctx, f.target, f.firstDoc(6, leader(2)))
	f.waitFor(held.Reached)
	cancel()
	require.ErrorIs(f, (<-pushed).err, projector.ErrUnknownOutcome)

	// A new process caches the object, and then the late write changes it.
	f.crash()
	f.push(f.firstDoc(5, leader(1)))
	held.Let()

	// The stale cache may cause a conflict, which a fresh read resolves.
	doc := f.firstDoc(7, leader(3))
	_, err := f.target.Push(f.boundedContext(), doc)
	if err != nil {
		require.ErrorIs(f, err, projector.ErrConflict)
	}
	f.push(withFreshRead(doc))
}

// pushResult is the result of a push.
type pushResult struct {
	receipt projector.Receipt
	err     error
}

// startPush runs a push in the background, and returns a channel for its
// result.
func (f *fixture) startPush(
	ctx context.Context, target projector.Target, doc *projector.Document,
) <-chan pushResult {
	done := make(chan pushResult, 1)
	go func() {
		receipt, err := target.Push(ctx, doc)
		done <- pushResult{receipt: receipt, err: err}
	}()
	return done
}

// waitFor waits until c signals that a write was made, and fails the test on a
// timeout.
func (f *fixture) waitFor(c <-chan struct{}) {
	f.Helper()
	select {
	case <-c:
	case <-f.boundedContext().Done():
		require.Fail(f, "no write was made")
	}
}
