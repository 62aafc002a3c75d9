package setup

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/notify"
)

func newNotify(p *cli.Process) *cobra.Command {
	c := &cobra.Command{
		Use:   "notify",
		Short: "Try a receiver of notifications",
		Args:  cli.RejectUnknownCommand,
		RunE: func(*cobra.Command, []string) error {
			return cli.UsageError(errors.New("a subcommand is missing: test"))
		},
	}
	c.AddCommand(newNotifyTest(p))
	return c
}

func newNotifyTest(p *cli.Process) *cobra.Command {
	var file string
	c := &cobra.Command{
		Use:   "test RECEIVER",
		Short: "Send a test message to a receiver in the configuration",
		Long: "Send a test message to a receiver in the configuration. It is sent from this machine, with\n" +
			"the receiver's files here, and needs no running server. The exit code is 3 if the\n" +
			"receiver does not accept it.",
		Example: "  journald notify test ops --config journald.yaml",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			effective, err := config.Load(p.ConfigSources(c, file))
			if err != nil {
				return err
			}
			settings := notify.NewSettings(&effective.Config, effective.Listen)

			var names []string
			for i := range settings.Receivers {
				names = append(names, settings.Receivers[i].Name)
			}
			i := slices.Index(names, args[0])
			if i < 0 { // the argument is not repeated, since it may be a secret URL
				return cli.UsageError(fmt.Errorf("there is no receiver of this name; notifications.receivers in the file of --config has %s",
					cmp.Or(strings.Join(names, ", "), "none")))
			}
			if err := notify.Test(c.Context(), settings, &settings.Receivers[i]); err != nil {
				return cli.UnreachableError(errors.Join(fmt.Errorf("notify %s: %w", names[i], err), c.Context().Err()))
			}
			_, err = fmt.Fprintf(p.Out, "%s has accepted a test message.\n", names[i])
			return err
		},
	}
	cli.AddConfigFlags(c, &file)
	return c
}
