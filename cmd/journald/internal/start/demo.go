package start

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/cmd/journald/internal/demo"
)

// demoTimeout ends a demo that hangs. Each takes a few seconds.
const demoTimeout = 2 * time.Minute

func newDemo(p *cli.Process) *cobra.Command {
	demos := map[string]func(context.Context, io.Writer) error{
		"failover": demoFailover,
		"druid":    demo.Druid,
		"flink":    demo.Flink,
	}
	c := &cobra.Command{
		Use:   "demo [failover|druid|flink]",
		Short: "Show what journald does, a failover or an incident",
		Long: "Without an argument, publish a leader to a target, keep it there against a stale\n" +
			"event and an erased entry, fail its health check, and audit the journal.\n" +
			"The others show a change of leader step by step, and explain it:\n\n" +
			"  failover  The leader of three processes is killed\n" +
			"  druid     An Overlord with a full disk stays the leader (druid #20838)\n" +
			"  flink     A JobManager erases the address of its own leader (FLINK-40114)\n\n" +
			"The electors of Druid and Flink are models, shown with and without journald's\n" +
			"plug-in. The journal is a real one, in a temporary directory. A demo takes\n" +
			"seconds and needs no set-up.",
		Example:   "  journald demo\n  journald demo failover\n  journald demo flink",
		Args:      cobra.MatchAll(cobra.MaximumNArgs(1), cobra.OnlyValidArgs),
		ValidArgs: slices.Sorted(maps.Keys(demos)),
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return runDemo(c.Context(), p, demo.Walkthrough)
			}
			return runDemo(c.Context(), p, demos[args[0]])
		},
	}
	c.AddCommand(newDemoWorker(p))
	return c
}

// runDemo runs a demo, and stops it when its output fails.
func runDemo(ctx context.Context, p *cli.Process, run func(context.Context, io.Writer) error) error {
	// These would end the process before it removes the demo's directory.
	ignored := make(chan os.Signal, 1)
	signal.Notify(ignored, syscall.SIGPIPE, syscall.SIGHUP)
	defer signal.Stop(ignored)

	demoCtx, cancel := context.WithTimeout(ctx, demoTimeout)
	defer cancel()
	out := &demoOutput{w: p.Out, stop: cancel}
	err := run(demoCtx, out)
	switch {
	case errors.Is(out.err, syscall.EPIPE):
		return &cli.ExitError{Code: cli.ExitBrokenPipe, Err: cli.ErrReported}
	case out.err != nil:
		return out.err
	case err != nil && ctx.Err() != nil:
		return context.Cause(ctx) // Ctrl-C also ends the workers, which is no failure
	case errors.Is(err, demo.ErrOutcome):
		return cli.NegativeAnswer(err)
	}
	return err
}

// demoOutput keeps the error of a failed write, and stops the demo.
type demoOutput struct {
	w    io.Writer
	stop func()
	err  error
}

// Write implements [io.Writer].
func (o *demoOutput) Write(text []byte) (int, error) {
	n, err := o.w.Write(text)
	if err != nil {
		o.err = err
		o.stop()
	}
	return n, err
}

// demoFailover runs the failover demo. The demo kills a leader, so its
// candidates must be separate processes. They are copies of this executable,
// running the hidden subcommand `demo worker`.
func demoFailover(ctx context.Context, out io.Writer) error {
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find this program: %w", err)
	}
	return demo.Failover(ctx, out, []string{self, "demo", "worker"})
}

func newDemoWorker(p *cli.Process) *cobra.Command {
	return &cobra.Command{
		Use:     "worker SERVER NAME",
		Short:   "Run one candidate of the failover demo",
		Example: "  journald demo worker nats://127.0.0.1:4222 web-1",
		Hidden:  true,
		Args:    cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			return demo.Work(c.Context(), args[0], args[1], p.In, p.Out)
		},
	}
}
