package conformance

import (
	"context"
	"errors"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/projector"
)

// unfencedChecks returns the tests for a late write to an object whose fence was deleted with it.
func unfencedChecks() map[string]func(*fixture) {
	return map[string]func(*fixture){
		"the active writer creates the object": checkCreationInTwoSteps,
		"a replaced writer shows no leader":    checkReplacedWriter,
		"a writer freezes after its recheck":   checkFreezeAfterRecheck,
	}
}

func (f *fixture) recheckedDoc(sequence uint64, n int, recheck func() error) *projector.Document {
	doc := withFreshRead(f.ownedDoc("journal", sequence, leader(n)))
	doc.Recheck = func(context.Context) error { return recheck() }
	return doc
}

func checkCreationInTwoSteps(f *fixture) {
	rechecks := 0
	recheck := func() error {
		rechecks++
		require.Empty(f, f.object.Read(f).Entries)
		return nil
	}
	require.Equal(f, []string{First}, f.push(f.recheckedDoc(6, 1, recheck)).Changed)
	f.push(f.recheckedDoc(7, 2, recheck))
	require.Equal(f, 1, rechecks, "a fence needs no recheck")
}

func checkReplacedWriter(f *fixture) {
	errReplaced := errors.New("replaced")
	for range 2 { // the second finds the empty object
		_, err := f.target.Push(f.boundedContext(), f.recheckedDoc(6, 2, func() error { return errReplaced }))
		require.ErrorIs(f, err, errReplaced)
		require.Empty(f, f.object.Read(f).Entries)
	}
	f.crash()
	f.push(f.recheckedDoc(7, 3, func() error { return nil }))
}

func checkFreezeAfterRecheck(f *fixture) {
	doc := f.firstDoc(6, leader(2))
	doc.Recheck = func(context.Context) error {
		f.crash()
		f.push(f.firstDoc(7, leader(3)))
		f.object.Write(f, Change{Delete: true})
		return nil
	}
	_, err := f.target.Push(f.boundedContext(), doc)
	require.Error(f, err)
	require.Empty(f, f.object.Read(f).Entries)
}
