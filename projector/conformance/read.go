package conformance

import (
	"context"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// readChecks returns the tests of [projector.Target.Read]. Read is used to
// compare a backend with the journal, so it must return the backend's current
// state or an error, and never a cached state.
//
// The state of a component is its leader and the object's fence, which is the
// sequence of the last pushed document. In the tests, f.push writes through the
// target under test, and f.object acts as another client.
func readChecks() map[string]func(*fixture) {
	return map[string]func(*fixture){
		"returns own pushes":          checkReadPushed,
		"returns changes of others":   checkReadChanges,
		"returns no missing object":   checkReadMissing,
		"returns the fence":           checkReadFence,
		"keeps the order":             checkReadOrder,
		"writes nothing":              checkReadWritesNothing,
		"survives broken connections": checkReadAfterDisconnect,
		"ends with its context":       checkReadEnds,
	}
}

// read reads the component [First] through the target. The read must succeed.
func (f *fixture) read() projector.Observation {
	f.Helper()
	observations, err := f.target.Read(f.boundedContext(), []string{First})
	require.NoError(f, err)
	require.Len(f, observations, 1)
	require.Equal(f, First, observations[0].Component)
	require.False(f, observations[0].Gap)
	return observations[0]
}

// requireReads checks that the target reads the leader l, or no leader if l is
// nil, and the given fence. It returns the revision of the object.
func (f *fixture) requireReads(l *journal.LeaderInfo, sequence uint64) uint64 {
	f.Helper()
	o := f.read()
	require.Equal(f, sequence, o.Sequence)
	if l == nil {
		require.Nil(f, o.Entry)
		return o.Revision
	}
	require.NotNil(f, o.Entry)
	want := f.suite.Visible(*l)

	// After an outage, a server may still apply its last commits while the
	// nodes of an object are read. So read again.
	ctx := f.boundedContext()
	hasOutages := f.suite.Amid != nil
	for hasOutages && !want.Equal(o.Entry) && ctx.Err() == nil {
		o = f.read()
		require.NotNil(f, o.Entry)
	}
	require.Equal(f, want, *o.Entry)
	return o.Revision
}

func checkReadPushed(f *fixture) {
	for i := range 5 {
		sequence := uint64(5 + i)
		receipt := f.push(f.firstDoc(sequence, leader(i)))
		revision := f.requireReads(leader(i), sequence)
		require.Equal(f, receipt.Revision, revision, "the revision of the push")
	}

	// The fence remains when the leader is withdrawn, also across a restart.
	f.push(f.firstDoc(20, nil))
	f.requireReads(nil, 20)
	f.crash()
	f.requireReads(nil, 20)
}

// checkReadChanges reads immediately after changes by another process and by
// other clients. The target must not answer from memory: neither from its last
// write nor from its watch, which may be late.
func checkReadChanges(f *fixture) {
	f.push(f.firstDoc(5, leader(1)))
	other := f.object.Target(f)
	if !f.suite.Unwatched {
		f.watch()
	}

	for i := range 10 {
		sequence := uint64(10 + i)
		_, err := other.Push(f.boundedContext(), withFreshRead(f.firstDoc(sequence, leader(i))))
		require.NoError(f, err)
		before := f.requireReads(leader(i), sequence)

		f.object.Write(f, leaderChange(leader(100+i)))
		after := f.requireReads(leader(100+i), sequence)
		require.Greater(f, after, before, "revisions rise")
	}

	f.object.Write(f, leaderChange(nil))
	f.requireReads(nil, 19)
}

// checkReadMissing requires a missing object to read as empty, not as an error.
func checkReadMissing(f *fixture) {
	f.requireReads(nil, 0)
	f.push(f.firstDoc(5, leader(1)))
	f.object.Write(f, Change{Delete: true})
	f.requireReads(nil, 0)
}

func checkReadFence(f *fixture) {
	f.push(f.firstDoc(5, leader(1)))
	f.object.Write(f, Change{Sequence: 20})
	f.requireReads(leader(1), 20)
	f.object.Write(f, Change{Unfence: true})
	f.requireReads(leader(1), 0)
}

// checkReadOrder requires one observation for each requested component, in the
// order of the request, even for an unknown component.
func checkReadOrder(f *fixture) {
	leaders := map[string]*journal.LeaderInfo{First: leader(1)}
	if f.hasSeveralComponents() {
		leaders[Second] = leader(2)
	}
	f.push(f.document(5, leaders))

	for _, components := range [][]string{{First, Second}, {Second, First}, {"nobody", First}, {}} {
		observations, err := f.target.Read(f.boundedContext(), components)
		require.NoError(f, err)
		require.Len(f, observations, len(components))
		for i, o := range observations {
			require.Equal(f, components[i], o.Component)
			l := leaders[o.Component]
			require.Equal(f, l != nil, o.Entry != nil, o.Component)
			if l != nil {
				require.Equal(f, f.suite.Visible(*l), *o.Entry)
			}
		}
	}
}

func checkReadWritesNothing(f *fixture) {
	f.requireReads(nil, 0)
	f.object.Write(f, Change{Noise: "others"})
	doc := f.firstDoc(5, leader(1))
	f.push(withFreshRead(doc))

	before := f.object.Read(f)
	for range 3 {
		f.read()
	}
	require.Equal(f, before, f.object.Read(f))
	require.False(f, f.push(doc).Wrote)
}

// checkReadAfterDisconnect breaks the connection before a read. The read may
// fail, but must not return a wrong state.
func checkReadAfterDisconnect(f *fixture) {
	f.push(f.firstDoc(5, leader(1)))
	for i := range 3 {
		f.object.Drop(f)
		f.object.Write(f, leaderChange(leader(10+i)))

		ctx := f.boundedContext()
		observations, err := f.target.Read(ctx, []string{First})
		for err != nil {
			require.NoError(f, ctx.Err(), "still can't be read: %v", err)
			observations, err = f.target.Read(ctx, []string{First})
		}
		require.NotNil(f, observations[0].Entry)
		require.Equal(f, f.suite.Visible(*leader(10 + i)), *observations[0].Entry)
	}
}

// checkReadEnds requires an error from a canceled read. An empty result would
// be mistaken for a missing leader.
func checkReadEnds(f *fixture) {
	f.push(f.firstDoc(5, leader(1)))
	ctx, cancel := context.WithCancel(f.Context())
	cancel()
	_, err := f.target.Read(ctx, []string{First})
	require.Error(f, err, "the state is unknown")
}
