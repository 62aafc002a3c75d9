//go:build unix

package job

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/leadership-journal/journald/internal/lib/bootclock"
	"github.com/leadership-journal/journald/internal/lib/sleep"
)

// guardProcess is a running guard of a [WorkGuard].
type guardProcess struct {
	process         *os.Process
	orders, reports *os.File
	post            post
}

func (p *guardProcess) kill() { _ = p.process.Kill() } // it may just have ended

// keepProcess runs a guard whenever there are terms, until ctx ends.
func (g *WorkGuard) keepProcess(ctx context.Context) {
	for isReplacement := false; g.awaitTerm(ctx); {
		err := g.runProcess(ctx, isReplacement)
		g.loseProcess()
		if isReplacement = err != nil; isReplacement {
			g.logger.Error("the agent has no guard, so the work would outlast its death", "error", err)
			sleep.For(ctx, patience)
		}
	}
}

func (g *WorkGuard) awaitTerm(ctx context.Context) bool {
	for !g.hasTerms() && ctx.Err() == nil {
		select {
		case <-g.wake:
		case <-ctx.Done():
		}
	}
	return ctx.Err() == nil
}

func (g *WorkGuard) hasTerms() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.terms) > 0
}

// loseProcess prepares the terms for the next guard.
func (g *WorkGuard) loseProcess() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.process = nil
	for _, t := range g.terms {
		t.isKnown, t.isChanged = false, true
		if t.order.Stage == stageDismissed {
			g.forget(t)
		}
	}
}

// runProcess starts a guard, and returns when that has ended.
func (g *WorkGuard) runProcess(ctx context.Context, isReplacement bool) error {
	p, err := g.startProcess()
	if err != nil {
		return err
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		g.readReports(p)
	}()
	if _, err = g.send(p, true); err == nil {
		if isReplacement {
			g.logger.Info("the agent has a guard again")
		}
		err = g.feed(ctx, p, ended)
	}
	if ctx.Err() == nil { // the guard is idle, frozen or dead, and must not take the end of its orders for the agent's
		p.kill()
	}
	_ = p.orders.Close() // a pipe has nothing to flush
	<-ended
	state, waitErr := p.process.Wait()
	p.post.remove()
	if err = errors.Join(err, waitErr, p.reports.Close()); err != nil {
		return fmt.Errorf("%w: %s", err, state)
	}
	return nil
}

func (g *WorkGuard) startProcess() (p *guardProcess, err error) {
	p = new(guardProcess)
	if p.post, err = newPost(g.owner); err != nil {
		g.logger.Warn("a restarted agent would not wait for this one's guard", "error", err)
	}
	defer p.post.close() // the guard keeps the lock
	var args []string
	var files []uintptr
	if p.post.File != nil {
		args, files = []string{strconv.Itoa(int(p.post.Fd())), p.post.Name()}, []uintptr{p.post.Fd()}
	}
	if p.process, p.orders, p.reports, err = startGuard(WorkGuardCommand, args, os.Environ(), files...); err != nil {
		p.post.remove()
		return nil, err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.process = p
	return p, nil
}

// feed sends each change at once and all deadlines regularly, until ctx ends or no term is left.
func (g *WorkGuard) feed(ctx context.Context, p *guardProcess, ended <-chan struct{}) error {
	due := time.After(0)
	for g.hasTerms() {
		isDue := false
		select {
		case <-ended:
			return errors.New("the guard has ended")
		case <-ctx.Done():
			_, err := g.send(p, false)
			return err
		case <-g.wake:
		case <-due:
			isDue = true
		}
		every, err := g.send(p, isDue)
		if err != nil {
			return err
		}
		if isDue {
			due = time.After(every)
		}
	}
	return nil
}

// send writes the orders of all terms, or of those that have changed. It returns how often those terms need one.
func (g *WorkGuard) send(p *guardProcess, isForAll bool) (every time.Duration, err error) {
	var message []byte
	every = time.Second
	g.mu.Lock()
	for _, t := range g.terms {
		if isForAll || t.isChanged {
			message, every = t.appendOrder(message), min(every, t.Lease.feedEvery())
		}
	}
	fed := g.fed
	g.fed = make(chan struct{})
	g.mu.Unlock()
	defer close(fed)

	_ = p.orders.SetWriteDeadline(time.Now().Add(frozenAfter)) // a pipe has deadlines
	if _, err := p.orders.Write(message); err != nil {
		return 0, fmt.Errorf("send orders to the guard: %w", err)
	}
	return every, nil
}

// frozenAfter is the time after which a guard that lets its pipe fill up is replaced.
const frozenAfter = 10 * time.Second

// appendOrder holds the guard back while this process runs, since that stops the work itself when the lease runs low.
func (t *term) appendOrder(message []byte) []byte {
	o, will := t.order, t.Will
	if t.isKnown {
		will = nil
	}
	o.StopAt, o.WillSize = max(t.Lease.deadlines().StopAt, bootclock.Now()+4*t.Lease.feedEvery()), uint32(len(will))
	t.isKnown, t.isChanged = true, false
	message, _ = binary.Append(message, binary.NativeEndian, &o) // it has a fixed size
	return append(message, will...)
}

// readReports returns when the guard has ended.
func (g *WorkGuard) readReports(p *guardProcess) {
	for r := (workReport{}); binary.Read(p.reports, binary.NativeEndian, &r) == nil; {
		g.mu.Lock()
		switch t := g.terms[r.ID]; {
		case t == nil: // reports may overtake each other
		case r.IsDone:
			g.forget(t)
		default:
			t.OnStop()
		}
		g.mu.Unlock()
	}
}
