//go:build unix

package job

import (
	"context"
	"encoding/binary"
	"errors"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/leadership-journal/journald/internal/lib/bootclock"
	"github.com/leadership-journal/journald/internal/lib/retry"
	"github.com/leadership-journal/journald/internal/lib/sleep"
)

const minRetryWait, maxRetryWait = 100 * time.Millisecond, 5 * time.Second

// Guard starts the guard, and replaces one that is killed. Call it before the work begins, and end after
// the last attempt to stop it. Unless the work has stopped, the guard goes on with further attempts.
func (w *Work) Guard() (end func(hasStopped bool)) {
	ctx, cancel := context.WithCancel(context.Background())
	var isDismissed atomic.Bool
	g, err := w.startGuard()
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			if err == nil {
				err = g.feed(ctx, &isDismissed)
			}
			if err == nil {
				return
			}
			w.Logger.Error("the agent has no guard, so the work would outlast its death", "error", err)
			if !sleep.For(ctx, time.Second) {
				return
			}
			if g, err = w.startGuard(); err == nil {
				w.Logger.Info("the agent has a guard again")
			}
		}
	}()
	return func(hasStopped bool) {
		isDismissed.Store(hasStopped)
		cancel()
		<-done
	}
}

// workGuard is the parent's side of a guard.
type workGuard struct {
	*Work
	process         *os.Process
	orders, reports *os.File
	post            post
}

func (w *Work) startGuard() (g *workGuard, err error) {
	g = &workGuard{Work: w}
	if g.post, err = newPost(w.Owner); err != nil {
		w.Logger.Warn("a restarted agent would not wait for this one's guard", "error", err)
	}
	defer g.post.close() // the guard keeps the lock
	var args []string
	var files []uintptr
	if g.post.File != nil {
		args, files = []string{strconv.Itoa(int(g.post.Fd())), g.post.Name()}, []uintptr{g.post.Fd()}
	}
	if g.process, g.orders, g.reports, err = startGuard(WorkGuardCommand, args, os.Environ(), files...); err != nil {
		g.post.remove()
		return nil, err
	}
	sendWill(g.send, g.order(), w.Will)
	return g, nil
}

func (g *workGuard) send(value any) { _ = binary.Write(g.orders, binary.NativeEndian, value) } // a lost guard shows in feed

// order holds the guard back while this process runs, since that stops the work itself when the lease runs low.
func (g *workGuard) order() order {
	o := g.Lease.deadlines()
	o.StopAt = max(o.StopAt, bootclock.Now()+4*g.Lease.feedEvery())
	return o
}

// feed sends orders until ctx or the guard ends. It fails if the guard was killed.
func (g *workGuard) feed(ctx context.Context, isDismissed *atomic.Bool) error {
	ended := make(chan error, 1)
	go func() { ended <- g.wait() }()
	defer func() { _ = g.orders.Close() }() // a pipe has nothing to flush
	ticker := time.NewTicker(g.Lease.feedEvery())
	defer ticker.Stop()
	for {
		select {
		case err := <-ended:
			return err
		case <-ticker.C:
			_ = g.orders.SetWriteDeadline(time.Now().Add(g.Lease.feedEvery())) // a frozen guard lets the pipe fill up
			g.send(g.order())
		case <-ctx.Done():
			if isDismissed.Load() {
				g.dismiss(ended)
			}
			return nil
		}
	}
}

func (g *workGuard) wait() error {
	var isStopping bool
	if binary.Read(g.reports, binary.NativeEndian, &isStopping) == nil {
		g.OnStop()
	}
	state, err := g.process.Wait()
	g.post.remove()
	if err = errors.Join(err, g.reports.Close()); err == nil && !state.Success() {
		err = errors.New("the guard has ended: " + state.String())
	}
	return err
}

// dismiss waits for the guard, whose hook must not stop the work of a later term.
func (g *workGuard) dismiss(ended <-chan error) {
	_, whole := g.Lease()
	frozen := time.AfterFunc(whole, func() { _ = g.process.Kill() }) // it may just have ended
	defer frozen.Stop()
	_ = g.orders.SetWriteDeadline(time.Time{}) // the kill ends the write
	g.send(order{IsLast: true})
	if err := <-ended; err != nil {
		g.Logger.Warn("the guard did not end by itself", "error", err)
	}
}

// GuardWork is the work of the guard's process, which must exit afterwards. If its parent dies or misses a deadline,
// it calls stop until that succeeds, or until the parent or its successor has taken over.
func GuardWork(args []string, stop func(will []byte) bool) error {
	if len(args) == 0 {
		return errNoParent
	}
	own := inheritedPost(args[1:])
	p, err := meetParent(args[0])
	if err != nil {
		return err
	}
	defer own.remove()
	orders := p.follow(func(order) {})
	if awaitDeadline(p.first, orders) {
		return nil
	}
	p.report(true)

	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	parentIsDone := make(chan struct{})
	go func() {
		defer close(parentIsDone)
		if saysGoodbye(orders) {
			cancel()
		}
	}()
	own.takeKnock() // one from before may be that of a process that is gone
	for range retry.Backoff(ctx, minRetryWait, maxRetryWait) {
		if stop(p.will) || own.takeKnock() {
			break
		}
	}
	<-parentIsDone // a frozen one stops the work again when it wakes, so the post must keep its successor out
	return nil
}

// awaitDeadline also returns when the parent dies or says goodbye.
func awaitDeadline(last order, orders <-chan order) (saidGoodbye bool) {
	for isOpen := true; isOpen && !last.IsLast && bootclock.Now() < last.StopAt; {
		select {
		case last, isOpen = <-orders:
		case <-time.After(min(checkEvery, last.StopAt-bootclock.Now())):
		}
	}
	return last.IsLast
}
