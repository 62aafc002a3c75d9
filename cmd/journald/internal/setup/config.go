package setup

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/config"
)

// newConfig returns `journald config`. Its subcommands show and validate merge
// the file, the environment and the flags just as `journald serve` does, so
// that a configuration can be inspected without starting a server.
func newConfig(p *cli.Process, remote *cli.Remote) *cobra.Command {
	c := &cobra.Command{
		Use:   "config",
		Short: "Show, validate or create a configuration",
		Args:  cli.RejectUnknownCommand,
		RunE: func(*cobra.Command, []string) error {
			return cli.UsageError(errors.New("a subcommand is missing: show, validate or example"))
		},
	}

	c.AddCommand(newConfigShow(p), newConfigValidate(p, remote), &cobra.Command{
		Use:   "example",
		Short: "Print an example file with every key",
		Args:  cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			_, err := fmt.Fprint(p.Out, config.Example())
			return err
		},
	})
	return c
}

func newConfigShow(p *cli.Process) *cobra.Command {
	var file, format string
	c := &cobra.Command{
		Use:     "show [FILE]",
		Short:   "Print each value and its source, with secrets hidden",
		Example: "  journald config show\n  journald config show journald.yaml",
		Args:    fileArgument(&file),
		RunE: func(c *cobra.Command, _ []string) error {
			out, err := cli.NewPrinter(p.Out, format)
			if err != nil {
				return err
			}
			effective, err := config.Load(p.ConfigSources(c, file))
			if err != nil {
				return err
			}
			key := func(v *config.Value) string { return v.Key }
			return out.Print(cli.NewListing(effective.Values(), configColumns(), key))
		},
	}

	cli.AddConfigFlags(c, &file)
	cli.AddOutputFlag(c, &format)
	return c
}

func configColumns() []cli.Column[config.Value] {
	return []cli.Column[config.Value]{
		{Header: "KEY", Cell: func(v *config.Value) string { return v.Key }},
		{Header: "VALUE", Cell: func(v *config.Value) string { return cli.OrDash(v.Value) }},
		{Header: "FROM", Cell: func(v *config.Value) string { return v.Origin }},
	}
}

func newConfigValidate(p *cli.Process, remote *cli.Remote) *cobra.Command {
	var file string
	c := &cobra.Command{
		Use:   "validate [FILE]",
		Short: "List all problems of a configuration",
		Long: "List all problems of a configuration. With the flag --server, also refuse a running journal whose\n" +
			"rules are too old for a rolling upgrade to this version, and for an embedded cluster a nats.replicas\n" +
			"that is lower than its number of copies. --server takes journald's HTTP URL. This sends no credentials\n" +
			"and verifies no certificate, and a server that does not answer within --timeout only causes a warning.",
		Example: "  journald config validate journald.yaml",
		Args:    fileArgument(&file),
		RunE: func(c *cobra.Command, _ []string) error {
			effective, err := config.Load(p.ConfigSources(c, file))
			if err != nil {
				return err
			}

			for _, warning := range effective.Warnings() {
				fmt.Fprintf(p.Err, "Warning: %s\n", warning)
			}

			if c.Flags().Changed("server") {
				if err := checkRunningJournal(c.Context(), p.Err, remote, &effective.NATS); err != nil {
					return err
				}
			}

			fmt.Fprintf(p.Err, "The configuration is valid: %s.\n",
				cli.Plural(len(effective.Groups), "group"))
			return nil
		},
	}
	cli.AddConfigFlags(c, &file)
	return c
}

// fileArgument returns an argument validator that accepts the configuration
// file as a positional argument, and stores its path in *file. Giving both the
// argument and --config is an error.
func fileArgument(file *string) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if err := cobra.MaximumNArgs(1)(c, args); err != nil || len(args) == 0 {
			return err
		}
		if c.Flags().Changed("config") {
			return fmt.Errorf("%s and --config %s are two files; use one of them", args[0], *file)
		}
		*file = args[0]
		return nil
	}
}
