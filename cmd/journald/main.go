// Command journald records who leads each component of a distributed system,
// and publishes the leaders in Kubernetes, ZooKeeper and NATS. See README.md.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/cmd/journald/internal/job"
	"github.com/leadership-journal/journald/cmd/journald/internal/run"
	"github.com/leadership-journal/journald/cmd/journald/internal/start"
)

func main() {
	cobra.EnableCommandSorting = false // each section of the help begins with its everyday commands
	guards := map[string]func([]string) error{job.GuardCommand: run.Guard, job.WorkGuardCommand: start.AgentGuard}
	if len(os.Args) > 1 && guards[os.Args[1]] != nil {
		if err := guards[os.Args[1]](os.Args[2:]); err != nil {
			fmt.Fprintln(os.Stderr, "journald:", err)
			if errors.Is(err, job.ErrCannotRun) {
				os.Exit(job.ExitCannotRun)
			}
			os.Exit(cli.ExitUsage)
		}
		return
	}
	os.Exit(runMain())
}

// runMain executes the command line and returns the exit code. The first SIGINT or
// SIGTERM cancels the command's context, so that it can shut down cleanly. A
// second one kills the process.
func runMain() int {
	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)

	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		select {
		case s := <-signals:
			signal.Stop(signals) // restore the default action for a second signal
			if s == syscall.SIGTERM {
				cancel(cli.ErrTerminated)
			} else {
				cancel(cli.ErrInterrupted)
			}
		case <-ctx.Done():
		}
	}()

	// SIGHUP makes `journald serve` reload its configuration.
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	p := &cli.Process{
		In:      os.Stdin,
		Out:     os.Stdout,
		Err:     os.Stderr,
		Environ: os.Environ(),
		Hangups: hangups,
		IsMain:  true,
		TakeSignals: func() context.CancelCauseFunc {
			signal.Stop(signals)
			return cancel
		},
	}
	return execute(ctx, p, os.Args[1:])
}
