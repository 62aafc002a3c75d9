package conformance

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// Server is a backend that one run of the suite has for itself. Its methods fail the test if they do not succeed.
type Server interface {
	// New is like [Suite.New], for an object in this server.
	New(tb testing.TB) Object

	// Held returns the number of watches, sessions and consumers that the server holds for its clients.
	Held(tb testing.TB) int

	// Backup saves the server's data. restore takes the server back to it, so that the later
	// revisions are assigned a second time. The objects must work again when it returns.
	Backup(tb testing.TB) (restore func())
}

// scanner is a target with a [projector.ScanLeaders].
type scanner interface {
	Scan(ctx context.Context, visit func([]projector.StoredEntry)) error
}

// churnRounds is how often a test repeats what might leave something behind.
const churnRounds = 3

// runGuestChecks tests what a target owes to a backend that others use too. It leaves nothing
// behind there, and it recovers by itself when the backend goes back in time.
func (s Suite) runGuestChecks(t *testing.T) {
	require.NotNil(t, s.NewServer, "Suite.NewServer is required, unless Suite.Repeats is set")
	server := s.NewServer(t)
	s.New = server.New
	t.Run("leaves nothing behind", func(t *testing.T) { guest{s.newFixture(t), server}.checkChurn() })
	t.Run("recovers from a restore", func(t *testing.T) { guest{s.newFixture(t), server}.checkRestore() })
}

type guest struct {
	*fixture
	server Server
}

// awaitHeld returns the server's count once it fulfills a condition.
func (g guest) awaitHeld(condition func(held int) bool, failure string) int {
	g.Helper()
	const pollInterval = 10 * time.Millisecond
	for ctx := g.boundedContext(); ; {
		held := g.server.Held(g)
		if condition(held) {
			return held
		}
		require.True(g, sleep.For(ctx, pollInterval), "the server holds %d for its clients %s", held, failure)
	}
}

func (g guest) requireHeldAtMost(first int, when string) {
	g.Helper()
	g.awaitHeld(func(held int) bool { return held <= first }, fmt.Sprintf("%s, and %d before", when, first))
}

// watchIfAble starts a watch, and waits until it has reported a state. It returns nil for an unwatched target.
func (g guest) watchIfAble(l *journal.LeaderInfo, sequence uint64) *watcher {
	g.Helper()
	if g.suite.Unwatched {
		return nil
	}
	w := g.watch()
	w.expect(l, sequence)
	return w
}

// overwrite shows a leader as another client, and waits until the target has seen it. w may be nil.
func (g guest) overwrite(w *watcher, l *journal.LeaderInfo, sequence uint64) {
	g.Helper()
	g.object.Write(g, leaderChange(l))
	if w != nil {
		w.expectEventually(l, sequence)
	}
	if target, ok := g.target.(scanner); ok {
		for ctx := g.boundedContext(); target.Scan(ctx, func([]projector.StoredEntry) {}) != nil; {
			require.NoError(g, ctx.Err(), "each scan fails")
		}
	}
}

func (g guest) checkChurn() {
	doc := g.firstDoc(5, leader(1))
	g.push(doc)
	idle := g.server.Held(g)
	first, w := idle, g.watchIfAble(leader(1), 5)
	if w != nil {
		first = g.awaitHeld(func(held int) bool { return held > idle }, "with a watch as without it")
	}

	for n := range churnRounds {
		g.object.Write(g, Change{Delete: true})
		g.pushUntilShown(doc)
		g.overwrite(w, leader(10+n), 5)
	}
	g.requireHeldAtMost(first, "after the object came and went")

	if remover, ok := g.target.(projector.Remover); ok && g.target.PerComponent() {
		for n := range churnRounds {
			g.runJob(w, remover, fmt.Sprint("job-", n))
		}
		g.requireHeldAtMost(first, "after components came and went")
	}

	for n := range churnRounds {
		g.endWatch(w, idle)
		g.pushUntilShown(doc)
		w = g.watchIfAble(leader(1), 5)
		g.overwrite(w, leader(20+n), 5)
	}
	g.requireHeldAtMost(first, "after watches began and ended")

	g.object.Drop(g) // only once, since the test must wait for the old session to expire
	g.overwrite(w, leader(30), 5)
	g.requireHeldAtMost(first, "after a lost connection")
}

// endWatch takes the server's count from before the watch. w may be nil.
func (g guest) endWatch(w *watcher, idle int) {
	g.Helper()
	if w == nil {
		return
	}
	w.end()
	if !g.suite.KeepsWatches {
		g.requireHeldAtMost(idle, "after the end of a watch")
	}
}

// runJob publishes a component of a new name, and removes it. w may be nil.
func (g guest) runJob(w *watcher, remover projector.Remover, name string) {
	g.Helper()
	publish := func(sequence uint64, l *journal.LeaderInfo) *projector.Document {
		doc := g.document(sequence, map[string]*journal.LeaderInfo{name: l})
		doc.Component, doc.Owner, doc.Fresh = name, "blue", true
		_, err := g.target.Push(g.boundedContext(), doc)
		require.NoError(g, err)
		return doc
	}
	publish(6, leader(2))
	for isWatched := w == nil; !isWatched; {
		o := w.next()
		isWatched = o.Component == name && !o.Gap
	}
	require.NoError(g, remover.Remove(g.boundedContext(), publish(7, nil)))
}

func (g guest) checkRestore() {
	const newest = 25
	g.push(g.firstDoc(5, leader(1)))
	w := g.watchIfAble(leader(1), 5)
	restore := g.server.Backup(g)
	for sequence := uint64(6); sequence <= newest; sequence++ {
		g.push(withFreshRead(g.firstDoc(sequence, leader(2))))
	}
	g.overwrite(w, leader(3), newest)
	doc := g.firstDoc(newest, leader(2))
	g.push(withFreshRead(doc))

	restore()
	g.requireShows(g.firstDoc(5, leader(1)))
	if w != nil {
		require.True(g, w.next().Gap, "without a gap the projector ignores a lower revision")
		w.lastRevision = 0
		w.expectEventually(leader(1), 5)
	}
	g.pushUntilShown(doc)

	// These writes get revisions that the target has seen before.
	g.overwrite(w, leader(4), newest)
	g.push(withFreshRead(g.firstDoc(newest+1, leader(5))))
	g.push(g.firstDoc(newest+2, leader(6)))
	_, err := g.target.Push(g.boundedContext(), doc)
	require.ErrorIs(g, err, projector.ErrSuperseded)
}
