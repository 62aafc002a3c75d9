package conformance

import (
	"sync"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// pushChecks returns the tests of [projector.Target.Push] on a healthy backend.
//
// A push makes an object, such as a ConfigMap, show the leaders in a document.
// It also stores the document's sequence in the object as a fence: later pushes
// with a lower sequence must be refused.
//
// In the tests, f.firstDoc(5, leader(1)) is a document with sequence 5 and one
// leader, and a nil leader withdraws the entry. f.push itself requires that the
// push succeeds and that readers see the result. f.object acts as another
// client.
func pushChecks() map[string]func(*fixture) {
	return map[string]func(*fixture){
		"shows the leader":                 checkShows,
		"writes only differences":          checkIdempotent,
		"writes a higher sequence":         checkSequenceRises,
		"refuses a lower sequence":         checkSuperseded,
		"refuses it after a crash":         checkSupersededAfterCrash,
		"keeps a higher fence":             checkHigherFence,
		"withdraws an entry":               checkWithdraw,
		"withdraws a missing entry":        checkWithdrawMissingEntry,
		"keeps entries after a withdrawal": checkForeignEntryStays,
		"keeps the rest of the object":     checkKeepsUnrelatedContent,
		"never removes the entry":          checkLeaderAlwaysShown,
		"repairs damage":                   checkRepairsObject,
		"detects a concurrent write":       checkConflict,
	}
}

// sharedChecks returns the tests for objects that show several components.
func sharedChecks() map[string]func(*fixture) {
	return map[string]func(*fixture){
		"withdraws one component":        checkWithdrawOneComponent,
		"keeps other components":         checkKeepsOtherComponents,
		"reports the changed components": checkChangedComponents,
	}
}

func checkShows(f *fixture) {
	first := f.push(f.firstDoc(5, leader(1)))
	require.True(f, first.Wrote)
	require.Equal(f, []string{First}, first.Changed)

	second := f.push(f.firstDoc(6, leader(2)))
	require.True(f, second.Wrote)
	require.Greater(f, second.Revision, first.Revision, "revisions rise")
}

// checkIdempotent repeats a push. Nothing may be written, whether the target
// compares with its cache, reads the backend, or has just restarted.
func checkIdempotent(f *fixture) {
	doc := f.firstDoc(5, leader(1))
	first := f.push(doc)
	unchanged := projector.Receipt{Revision: first.Revision}
	for range 3 {
		require.Equal(f, unchanged, f.push(doc))
		require.Equal(f, unchanged, f.push(withFreshRead(doc)))
	}

	f.crash()
	require.Equal(f, unchanged, f.push(doc))

	doc.Projector = 2
	require.Equal(f, unchanged, f.push(withFreshRead(doc)),
		"another projector alone is not a difference")
}

// checkSequenceRises requires a higher fence to be written even if the leader
// is the same. Otherwise a delayed push with a sequence in between would pass.
func checkSequenceRises(f *fixture) {
	first := f.push(f.firstDoc(5, leader(1)))
	doc := f.firstDoc(5, leader(1))
	doc.Sequence = 8
	receipt := f.push(doc)
	require.True(f, receipt.Wrote)
	require.Empty(f, receipt.Changed)
	require.Greater(f, receipt.Revision, first.Revision)
}

func checkSuperseded(f *fixture) {
	f.push(f.firstDoc(10, leader(2)))
	for _, l := range []*journal.LeaderInfo{leader(1), leader(2), nil} {
		f.requireRefused(f.firstDoc(9, l), projector.ErrSuperseded)
		f.requireRefused(withFreshRead(f.firstDoc(9, l)), projector.ErrSuperseded)
	}

	// The fence must outlive the entry.
	f.push(f.firstDoc(11, nil))
	f.requireRefused(f.firstDoc(10, leader(2)), projector.ErrSuperseded)
}

// checkSupersededAfterCrash shows that the fence is read from the backend, and
// not just remembered by the target.
func checkSupersededAfterCrash(f *fixture) {
	f.push(f.firstDoc(10, leader(2)))
	f.crash()
	f.requireRefused(f.firstDoc(9, leader(1)), projector.ErrSuperseded)
	f.crash()
	f.requireRefused(withFreshRead(f.firstDoc(9, nil)), projector.ErrSuperseded)
}

// checkHigherFence lets another client raise the fence. Pushes below it are
// refused, and a push with the same sequence is accepted.
func checkHigherFence(f *fixture) {
	f.push(f.firstDoc(10, leader(2)))
	f.object.Write(f, Change{Sequence: 20})
	f.requireRefused(withFreshRead(f.firstDoc(15, leader(1))), projector.ErrSuperseded)
	f.requireRefused(withFreshRead(f.firstDoc(15, nil)), projector.ErrSuperseded)
	f.push(withFreshRead(f.firstDoc(20, leader(1))))
}

func checkWithdraw(f *fixture) {
	f.push(f.firstDoc(5, leader(1)))
	receipt := f.push(f.firstDoc(6, nil))
	require.True(f, receipt.Wrote)
	require.Equal(f, []string{First}, receipt.Changed)
	require.False(f, f.push(f.firstDoc(6, nil)).Wrote)
	f.push(f.firstDoc(7, leader(1)))
}

// checkWithdrawMissingEntry removes an entry that does not exist. The push must
// write the fence nevertheless, because an older write may still arrive.
func checkWithdrawMissingEntry(f *fixture) {
	f.push(f.firstDoc(6, nil))
	f.crash()
	f.requireRefused(f.firstDoc(5, leader(1)), projector.ErrSuperseded)
}

func checkKeepsUnrelatedContent(f *fixture) {
	f.object.Write(f, Change{Noise: "before"})
	before := f.object.Read(f).Others
	f.push(f.firstDoc(5, leader(1)))
	require.Equal(f, before, f.object.Read(f).Others)

	f.object.Write(f, Change{Noise: "between"})
	between := f.object.Read(f).Others
	for i := range 5 {
		f.push(withFreshRead(f.firstDoc(uint64(6+i), leader(i))))
	}
	f.push(f.firstDoc(20, nil))
	require.Equal(f, between, f.object.Read(f).Others)
}

// checkLeaderAlwaysShown reads the object continuously while the leader
// changes. It catches a target that replaces an entry by deleting and
// recreating it.
func checkLeaderAlwaysShown(f *fixture) {
	f.push(f.firstDoc(1, leader(1)))

	done := make(chan struct{})
	var reader sync.WaitGroup
	leaderlessReads, fenceRegressions := 0, 0
	reader.Go(func() {
		lastFence := uint64(0)
		for {
			select {
			case <-done:
				return
			default:
			}

			shown := f.object.Read(f)
			if _, ok := shown.Entries[First]; !ok {
				leaderlessReads++
			}
			if shown.Sequence < lastFence {
				fenceRegressions++
			}
			lastFence = shown.Sequence
		}
	})

	for i := range 50 {
		f.push(f.firstDoc(uint64(2+i), leader(i)))
	}
	close(done)
	reader.Wait()

	require.Zero(f, leaderlessReads, "reads that found nothing")
	require.Zero(f, fenceRegressions, "reads that found a lower sequence than the one before")
}

// checkRepairsObject lets another client damage the object in several ways.
// Pushing the same document again must restore it.
func checkRepairsObject(f *fixture) {
	for _, damage := range []Change{
		{Entries: map[string]*journal.LeaderInfo{First: nil}},
		{Entries: map[string]*journal.LeaderInfo{First: leader(7)}},
		{Unfence: true},
		{Sequence: 2},
		{Delete: true},
	} {
		doc := f.firstDoc(5, leader(1))
		f.push(withFreshRead(doc))
		f.object.Write(f, damage)
		receipt := f.push(withFreshRead(doc))
		require.True(f, receipt.Wrote, "%+v", damage)
		require.False(f, f.push(doc).Wrote)
	}
}

// checkConflict lets another client write between the comparison and the write
// of a push, and once more after the last read.
func checkConflict(f *fixture) {
	f.push(f.firstDoc(5, leader(1)))
	held := f.object.Hold(f)
	doc := f.firstDoc(6, leader(2))
	pushed := f.startPush(f.boundedContext(), f.target, doc)
	f.waitFor(held.Reached)
	f.object.Write(f, Change{Noise: "second writer"})
	before := f.object.Read(f)
	held.Let()
	f.requireConflict((<-pushed).err, before, doc)
	f.push(withFreshRead(doc))
	require.Equal(f, before.Others, f.object.Read(f).Others)

	f.object.Write(f, Change{Noise: "after the last read"})
	before = f.object.Read(f)
	doc = f.firstDoc(7, leader(3))
	_, err := f.target.Push(f.boundedContext(), doc)
	f.requireConflict(err, before, doc)
	f.push(withFreshRead(doc))
	require.Equal(f, before.Others, f.object.Read(f).Others)
}

// requireConflict checks the result of a push after another client has written
// in between. It must be a conflict, unless the target has compared and written
// again by itself.
func (f *fixture) requireConflict(err error, before Shown, doc *projector.Document) {
	f.Helper()
	if err == nil {
		f.requireShows(doc)
		return
	}
	require.ErrorIs(f, err, projector.ErrConflict)
	require.Equal(f, before, f.object.Read(f))
}

func checkWithdrawOneComponent(f *fixture) {
	f.push(f.document(5, map[string]*journal.LeaderInfo{First: leader(1), Second: leader(2)}))
	receipt := f.push(f.document(6, map[string]*journal.LeaderInfo{First: nil, Second: leader(2)}))
	require.Equal(f, []string{First}, receipt.Changed)
}

// checkForeignEntryStays checks that a withdrawal removes an entry only once.
// After that the entry is settled, and other clients may use it.
func checkForeignEntryStays(f *fixture) {
	f.push(f.firstDoc(5, leader(1)))
	doc := f.firstDoc(6, nil)
	f.push(doc)
	e := doc.Entries[First]
	e.Settled = true
	doc.Entries[First] = e

	// An entry that another client writes after the withdrawal stays.
	f.object.Write(f, Change{Entries: map[string]*journal.LeaderInfo{First: leader(7)}})
	receipt, err := f.target.Push(f.boundedContext(), withFreshRead(doc))
	require.NoError(f, err)
	require.False(f, receipt.Wrote)
	f.requireEntry(f.object.Read(f), First, leader(7))

	// A lower fence means that the object was rolled back to before the
	// withdrawal, so the entry is removed again.
	f.object.Write(f, Change{Sequence: 5})
	f.push(withFreshRead(doc))
}

// checkKeepsOtherComponents requires a push to preserve the components that its
// document does not mention.
func checkKeepsOtherComponents(f *fixture) {
	f.push(f.document(5, map[string]*journal.LeaderInfo{First: leader(1), Second: leader(2)}))
	f.push(f.document(6, map[string]*journal.LeaderInfo{Second: nil}))
	f.requireEntry(f.object.Read(f), First, leader(1))
	f.object.Write(f, Change{Entries: map[string]*journal.LeaderInfo{Second: leader(3)}})
	f.push(withFreshRead(f.firstDoc(7, leader(4))))
	f.requireEntry(f.object.Read(f), Second, leader(3))
}

func checkChangedComponents(f *fixture) {
	both := f.push(f.document(5, map[string]*journal.LeaderInfo{First: leader(1), Second: leader(2)}))
	require.Equal(f, []string{Second, First}, both.Changed)

	onlyFirst := f.push(f.document(6, map[string]*journal.LeaderInfo{
		First:  leader(3),
		Second: leader(2),
	}))
	require.Equal(f, []string{First}, onlyFirst.Changed)
}
