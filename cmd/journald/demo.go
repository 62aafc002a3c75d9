package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/demo"
)

// demoTimeout ends a demo that hangs. Each takes a few seconds.
const demoTimeout = 2 * time.Minute

func (p *process) newDemo() *cobra.Command {
	demos := map[string]func(context.Context, io.Writer) error{
		"failover": demoFailover,
		"druid":    demo.Druid,
		"flink":    demo.Flink,
	}
	c := &cobra.Command{
		Use:   "demo failover|druid|flink",
		Short: "Show a failover or an incident, and explain it",
		Long: "Show a change of leader step by step, and explain it from the journal.\n\n" +
			"  failover  The leader of three processes is killed\n" +
			"  druid     An Overlord with a full disk stays the leader (druid #20838)\n" +
			"  flink     A JobManager erases the address of its own leader (FLINK-40114)\n\n" +
			"The electors of Druid and Flink are models, shown with and without journald's\n" +
			"plug-in. The journal is a real one, in a temporary directory. A demo takes\n" +
			"seconds and needs no set-up.",
		Example:   "  journald demo failover\n  journald demo flink",
		Args:      cobra.MatchAll(cobra.ExactArgs(1), cobra.OnlyValidArgs),
		ValidArgs: slices.Sorted(maps.Keys(demos)),
		RunE: func(c *cobra.Command, args []string) error {
			ctx, cancel := context.WithTimeout(c.Context(), demoTimeout)
			defer cancel()
			err := demos[args[0]](ctx, p.out)
			if errors.Is(err, demo.ErrOutcome) {
				return negativeAnswer(err)
			}
			return err
		},
	}
	c.AddCommand(p.newDemoWorker())
	return c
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

func (p *process) newDemoWorker() *cobra.Command {
	return &cobra.Command{
		Use:     "worker SERVER NAME",
		Short:   "Run one candidate of the failover demo",
		Example: "  journald demo worker nats://127.0.0.1:4222 web-1",
		Hidden:  true,
		Args:    cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			return demo.Work(c.Context(), args[0], args[1], p.in, p.out)
		},
	}
}
