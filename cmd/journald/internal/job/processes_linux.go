package job

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/prometheus/procfs"

	"github.com/leadership-journal/journald/internal/lib/sleep"
)

// processesByParent leaves out those that can't be read, as when they have just ended.
func processesByParent() map[int][]procfs.ProcStat {
	children := map[int][]procfs.ProcStat{}
	if self, err := procfs.Self(); err != nil || self.PID != os.Getpid() {
		return children // /proc shows another PID namespace, whose numbers mean other processes here
	}
	all, _ := procfs.AllProcs()
	for _, p := range all {
		if stat, err := p.Stat(); err == nil {
			children[stat.PPID] = append(children[stat.PPID], stat)
		}
	}
	return children
}

func isZombie(p *procfs.ProcStat) bool { return p.State == "Z" && p.NumThreads <= 1 }

// signalAll signals a process group, and the descendants of this process that have left
// it. It reports whether a descendant is alive.
func (known strays) signalAll(group int, s syscall.Signal) (isAlive bool) {
	if group == 0 {
		return false
	}
	_ = syscall.Kill(-group, s) // it may be empty
	if s == syscall.SIGKILL {
		known.kill()
	}
	children := processesByParent()
	for queue := children[os.Getpid()]; len(queue) > 0; queue = queue[1:] {
		p := &queue[0]
		if p.PGRP != group {
			_ = syscall.Kill(p.PID, s) // it may just have ended
			known[p.PID] = p.Starttime
		}
		isAlive = isAlive || !isZombie(p)
		queue = append(queue, children[p.PID]...)
		delete(children, p.PID)
	}
	return isAlive
}

// kill needs no search of all processes, which on a busy host may take longer than the [fuse] allows.
func (known strays) kill() {
	for pid, started := range known {
		if p, err := procfs.NewProc(pid); err == nil {
			if stat, err := p.Stat(); err == nil && stat.Starttime == started {
				_ = syscall.Kill(pid, syscall.SIGKILL) // it may just have ended
			}
		}
	}
	clear(known)
}

// ReapOrphans collects the processes that this one inherits, as PID 1 or from a guard,
// until ctx ends. Package exec waits for its own children at once, so a zombie that
// is still there after a while is nobody's.
func ReapOrphans(ctx context.Context) {
	ended := make(chan os.Signal, 1)
	signal.Notify(ended, syscall.SIGCHLD)
	defer signal.Stop(ended)
	for {
		select {
		case <-ctx.Done():
			return
		case <-ended:
		}
		children := processesByParent()[os.Getpid()]
		if !sleep.For(ctx, 2*time.Second) {
			return
		}
		for i := range children {
			if isZombie(&children[i]) {
				_, _ = syscall.Wait4(children[i].PID, nil, syscall.WNOHANG, nil) // fails if it was somebody's
			}
		}
	}
}
