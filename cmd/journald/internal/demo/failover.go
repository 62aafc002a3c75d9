package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/leadership-journal/journald/policy"
)

const (
	webComponent = "web"
	workerLease  = 3 * time.Second
)

// Failover starts three candidate processes, kills the elected one, and shows
// another one taking over after the lease has expired.
//
// command is the command line that starts a candidate. Failover appends the
// server's URL and the candidate's name, which the command must pass to [Work].
func Failover(ctx context.Context, out io.Writer, command []string) (err error) {
	managed := policy.Default()
	managed.Election = policy.Managed
	managed.Lease.Duration = policy.Duration(workerLease)
	managed.Lease.RenewEvery = policy.Duration(workerLease / 6)
	r, err := startJournal(ctx, managed)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.close()) }()

	f := &failover{stepPrinter: stepPrinter{out: out}, journal: r, reports: make(chan report)}
	// On return, cancel kills the workers, and then Wait reaps them.
	defer f.running.Wait()

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	return f.run(ctx, command)
}

// failover supervises the worker processes. A worker prints a line with its
// epoch whenever it becomes the leader. One goroutine for each worker forwards
// these lines to reports. All other state belongs to the goroutine of run.
type failover struct {
	stepPrinter
	journal *localJournal
	workers []*worker
	reports chan report
	running sync.WaitGroup
}

type worker struct {
	name   string
	cmd    *exec.Cmd
	killed bool
}

// report says that a worker has become the leader or, if err is set, has
// exited.
type report struct {
	worker *worker
	epoch  uint64
	err    error
}

func (f *failover) run(ctx context.Context, command []string) error {
	f.printText("A failover between three real processes, with a lease of %s.", workerLease)
	f.printStep("Three processes start as candidates for %s/%s.", group, webComponent)
	for _, name := range []string{"web-1", "web-2", "web-3"} {
		if err := f.start(ctx, command, name); err != nil {
			return fmt.Errorf("start %s: %w", name, err)
		}
	}

	first, err := f.awaitTerm(ctx, 0)
	if err != nil {
		return err
	}

	f.printStep("journald elects %s.", first.worker.name)
	f.printWorkers(first)

	f.printStep("%s is killed. Its lease must expire before another one may lead.", first.worker.name)
	if err := first.worker.cmd.Process.Kill(); err != nil {
		return fmt.Errorf("kill %s: %w", first.worker.name, err)
	}

	first.worker.killed = true
	killedAt := time.Now()
	next, err := f.awaitTerm(ctx, first.epoch)
	if err != nil {
		return err
	}

	f.printStep("%s leads %.1fs later, with a higher epoch.",
		next.worker.name, time.Since(killedAt).Seconds())
	f.printWorkers(next)
	return f.printExplanation(ctx, f.journal, webComponent)
}

// start starts a worker, which is killed when ctx ends.
func (f *failover) start(ctx context.Context, command []string, name string) error {
	args := slices.Concat(command[1:], []string{f.journal.Log.ClientURL(), name})
	w := &worker{name: name, cmd: exec.CommandContext(ctx, command[0], args...)}
	var stderr strings.Builder
	w.cmd.Stderr = &stderr

	// Nothing is written to this pipe. It closes if this process dies, which
	// tells the worker to exit.
	if _, err := w.cmd.StdinPipe(); err != nil {
		return err
	}

	stdout, err := w.cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := w.cmd.Start(); err != nil {
		return err
	}

	f.workers = append(f.workers, w)
	f.running.Go(func() {
		for r := (report{worker: w}); r.err == nil; {
			if _, err := fmt.Fscanln(stdout, &r.epoch); err != nil {
				err = cmp.Or(w.cmd.Wait(), err)
				r.err = fmt.Errorf("%s has ended: %w: %s",
					name, err, strings.TrimSpace(stderr.String()))
			}
			select {
			case f.reports <- r:
			case <-ctx.Done():
			}
		}
	})
	return nil
}

// awaitTerm waits until a worker leads with an epoch above afterEpoch. It fails
// if a worker exits, unless that worker was killed on purpose.
func (f *failover) awaitTerm(ctx context.Context, afterEpoch uint64) (report, error) {
	for {
		select {
		case r := <-f.reports:
			if !r.worker.killed && (r.err != nil || r.epoch > afterEpoch) {
				return r, cmp.Or(ctx.Err(), r.err)
			}
		case <-ctx.Done():
			return report{}, fmt.Errorf("wait for a leader: %w", ctx.Err())
		}
	}
}

func (f *failover) printWorkers(term report) {
	for _, w := range f.workers {
		state := "stands by"
		if w.killed {
			state = "killed"
		} else if w == term.worker {
			state = fmt.Sprintf("leads, epoch %d", term.epoch)
		}
		f.printRow(w.name, fmt.Sprintf("process %d", w.cmd.Process.Pid), state)
	}
}
