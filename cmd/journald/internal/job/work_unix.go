//go:build unix

package job

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/lib/bootclock"
	"github.com/leadership-journal/journald/internal/lib/program"
)

// patience is the longest time for which a guard that is frozen or missing holds up a hook, or the exit.
const patience = time.Second

// WorkGuard is the agent's side of the one guard of all its terms. The guard's process exists for as
// long as it has a term to watch, and is replaced if it dies.
//
// The methods only change the terms, and one goroutine, the feeder, tells the guard. So no term waits for another.
type WorkGuard struct {
	owner  string
	logger *slog.Logger

	wake   chan struct{} // tells the feeder of a change
	stop   context.CancelFunc
	closed chan struct{} // the feeder has ended

	mu      sync.Mutex
	terms   map[uint64]*term // until the guard reports that it is done with them
	lastID  uint64
	fed     chan struct{} // is closed when the guard can read the changes so far
	process *guardProcess // nil while there is none
}

// term is a [Work] with its latest order, which the mutex protects together with the flags.
type term struct {
	Work
	order     workOrder
	isChanged bool          // since the last order was sent
	isKnown   bool          // the present guard has its will
	done      chan struct{} // no guard calls its hook any more
}

// NewWorkGuard returns a guard without terms. owner is the same after a restart; see [AwaitGuards].
func NewWorkGuard(owner string, logger *slog.Logger) *WorkGuard {
	ctx, stop := context.WithCancel(context.Background())
	g := &WorkGuard{
		owner: owner, logger: logger, stop: stop, terms: map[uint64]*term{},
		wake: make(chan struct{}, 1), closed: make(chan struct{}), fed: make(chan struct{}),
	}
	go func() {
		defer close(g.closed)
		g.keepProcess(ctx)
	}()
	return g
}

// Close ends the orders, and gives the guard a moment to exit. One that still has a hook to call stays.
func (g *WorkGuard) Close() {
	g.stop()
	isClosedWithin(g.closed, patience)
}

// Watch adds a term. Call it before the work begins, and end after the last attempt to stop it.
// Unless the work has stopped, the guard goes on with further attempts.
func (g *WorkGuard) Watch(w Work) (end func(hasStopped bool)) {
	if previous := g.termOf(w.Name); previous != nil {
		g.dismiss(previous)
	}
	t := &term{Work: w, done: make(chan struct{})}
	isClosedWithin(g.change(t, func(o *workOrder) {
		g.lastID++
		o.ID, g.terms[g.lastID] = g.lastID, t
	}), patience)

	return func(hasStopped bool) {
		stage := stageAbandoned
		if hasStopped {
			stage = stageStopped
		}
		g.change(t, func(o *workOrder) { o.Stage = stage })
	}
}

// Start calls the hook that starts a watched work, and that takes at most timeout.
//
// A hook that is cut short, by ctx or by the guard, may have passed its task to another process, which
// then starts the work after it was stopped. So the guard stops it once more when the timeout is over.
func (g *WorkGuard) Start(ctx context.Context, name string, timeout time.Duration, hook func(context.Context) error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	t := g.termOf(name)
	begin := func(o *workOrder) { o.RepeatAt = bootclock.Now() + timeout }
	isClosedWithin(g.change(t, begin), patience)
	g.change(t, begin) // the timeout counts from here

	err := hook(program.WithOnStart(ctx, func(group int) {
		g.change(t, func(o *workOrder) { o.HookGroup = int32(group) }) //nolint:gosec // a pid
	}))
	isCutShort := err != nil && ctx.Err() != nil
	isClosedWithin(g.change(t, func(o *workOrder) {
		o.HookGroup = 0
		if !isCutShort {
			o.RepeatAt = 0
		}
	}), patience)
	return err
}

// dismiss returns when no guard will call the hook of a term, since that would stop the work of the next one.
func (g *WorkGuard) dismiss(t *term) {
	g.change(t, func(o *workOrder) { o.Stage = stageDismissed })
	if _, whole := t.Lease(); isClosedWithin(t.done, whole) {
		return
	}
	g.logger.Warn("the guard is frozen or its hook hangs, so it is replaced", "component", t.Name)
	g.mu.Lock()
	if g.process != nil && t.isKnown {
		g.process.kill()
	}
	g.mu.Unlock()
	<-t.done
}

func (g *WorkGuard) termOf(name string) *term {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, t := range g.terms {
		if t.Name == name {
			return t
		}
	}
	return nil
}

// change edits a term's order under the mutex.
func (g *WorkGuard) change(t *term, edit func(*workOrder)) (fed <-chan struct{}) {
	g.mu.Lock()
	defer g.mu.Unlock()
	edit(&t.order)
	t.isChanged = true
	g.wakeFeeder()
	return g.fed
}

func (g *WorkGuard) wakeFeeder() {
	select {
	case g.wake <- struct{}{}:
	default:
	}
}

// forget needs the mutex.
func (g *WorkGuard) forget(t *term) {
	delete(g.terms, t.order.ID)
	close(t.done)
	g.wakeFeeder()
}

func isClosedWithin(c <-chan struct{}, d time.Duration) bool {
	select {
	case <-c:
		return true
	case <-time.After(d):
		return false
	}
}
