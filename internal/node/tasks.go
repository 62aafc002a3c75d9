package node

import (
	"context"
	"errors"
	"fmt"
	"sync"
)

// taskGroup runs goroutines that share their fate. Unlike in an errgroup, the
// context is canceled as soon as any task returns, even without an error, and
// the errors of all tasks are reported.
type taskGroup struct {
	ctx    context.Context
	cancel context.CancelCauseFunc
	tasks  sync.WaitGroup
	mu     sync.Mutex // guards errs while tasks are running
	errs   []error
}

func newTaskGroup(ctx context.Context) *taskGroup {
	g := &taskGroup{}
	g.ctx, g.cancel = context.WithCancelCause(ctx)
	return g
}

// start runs a task in a new goroutine. Its error is prefixed with failure.
func (g *taskGroup) start(failure string, run func(context.Context) error) {
	g.tasks.Go(func() {
		err := run(g.ctx)
		if err != nil {
			g.mu.Lock()
			g.errs = append(g.errs, fmt.Errorf("%s: %w", failure, err))
			g.mu.Unlock()
		}
		g.cancel(err)
	})
}

// stop stops all tasks and returns their errors.
func (g *taskGroup) stop() error {
	g.cancel(nil)
	return g.wait()
}

// wait waits for all tasks and returns their errors.
func (g *taskGroup) wait() error {
	g.tasks.Wait()
	g.cancel(nil)
	return errors.Join(g.errs...)
}
