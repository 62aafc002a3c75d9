package conformance

import (
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/projector"
)

// dropChecks returns the tests in which a target loses its connection to the
// backend.
//
// Some clients reconnect transparently and others don't, so the affected push
// may either succeed or fail. Two things are required: a push that fails has
// written nothing unless it returns [projector.ErrUnknownOutcome], and the same
// target recovers without being recreated.
func dropChecks() map[string]func(*fixture) {
	return map[string]func(*fixture){
		"before a push":           checkDropBeforePush,
		"in the middle of a push": checkDropDuringPush,
	}
}

// checkDropBeforePush breaks the connection while the target is idle.
func checkDropBeforePush(f *fixture) {
	f.push(f.firstDoc(5, leader(1)))
	before := f.object.Read(f)

	f.object.Drop(f)
	doc := f.firstDoc(6, leader(2))
	if _, err := f.target.Push(f.boundedContext(), doc); err != nil {
		f.requireUnwrittenIfRefused(err, before)
	}

	f.pushUntilShown(doc)
}

// checkDropDuringPush breaks the connection during a push, between the
// comparison and the write.
func checkDropDuringPush(f *fixture) {
	f.push(f.firstDoc(5, leader(1)))
	before := f.object.Read(f)

	// Stop the write on its way, and release it after the connection is gone.
	held := f.object.Hold(f)
	doc := f.firstDoc(6, leader(2))
	pushed := f.startPush(f.boundedContext(), f.target, doc)
	f.waitFor(held.Reached)
	f.object.Drop(f)
	held.Let()

	if err := (<-pushed).err; err != nil {
		f.requireUnwrittenIfRefused(err, before)
	}
	f.pushUntilShown(doc)
}

// pushUntilShown retries a push until it succeeds, and checks that readers see
// doc. Like the projector after a failure, it bypasses the target's cache. It
// fails the test if the target does not recover in time.
func (f *fixture) pushUntilShown(doc *projector.Document) projector.Receipt {
	f.Helper()
	ctx := f.boundedContext()
	for {
		receipt, err := f.target.Push(ctx, withFreshRead(doc))
		if err == nil {
			f.requireShows(doc)
			return receipt
		}
		require.NoError(f, ctx.Err(), "still not shown: %v", err)
	}
}
