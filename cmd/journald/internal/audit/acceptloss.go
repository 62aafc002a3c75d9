package audit

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/node"
)

func newAcceptLoss(p *cli.Process) *cobra.Command {
	var file string
	var startOver bool
	c := &cobra.Command{
		Use:   "accept-loss SEQUENCE",
		Short: "Accept that the archive has lost old records",
		Long: "Note in the archive of the configuration that records up to SEQUENCE may be gone for\n" +
			"good. `journald status` names the sequence. All instances then stop reporting that loss,\n" +
			"and retention goes on. Retention waits for this command only after the first loss.\n" +
			"Nothing is removed, and journald may keep running.",
		Example: "  journald accept-loss 65536 --config journald.yaml",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			last, err := strconv.ParseUint(args[0], 10, 63)
			if err != nil || last == 0 {
				return cli.UsageError(fmt.Errorf("%q is not the sequence of a record", args[0]))
			}
			effective, err := config.Load(p.ConfigSources(c, file))
			if err != nil {
				return fmt.Errorf("invalid configuration: %w", err)
			}
			return acceptLoss(c.Context(), p, &effective.Archive, last, startOver)
		},
	}
	cli.AddConfigFlags(c, &file)
	c.Flags().BoolVar(&startOver, "start-over", false, "accept it even if the archive has no later record")
	return c
}

func acceptLoss(ctx context.Context, p *cli.Process, settings *config.Archive, last uint64, startOver bool) error {
	if !settings.IsOn() {
		return cli.UsageError(errors.New("the configuration has no archive.location; name that of the server with --config"))
	}
	a, err := node.OpenSegments(settings, p.Env)
	if err != nil {
		return cli.UsageError(err)
	}
	if err := a.Refresh(ctx); err != nil {
		return cli.UnreachableError(err)
	}
	if last >= a.Last() && !startOver {
		return cli.UsageError(fmt.Errorf("%s has no record after %d: check the sequence, and that its share is mounted; "+
			"if all of it is gone for good, add --start-over", settings.Location, last))
	}
	if err := a.AcceptLoss(ctx, last); err != nil {
		return cli.UnreachableError(err)
	}
	fmt.Fprintf(p.Err, "Accepted: the archive may lack records up to %d.\n", last)
	return nil
}
