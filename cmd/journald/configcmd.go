package main

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/config"
)

// newConfig returns `journald config`. Its subcommands show and validate merge
// the file, the environment and the flags just as `journald serve` does, so
// that a configuration can be inspected without starting a server.
func newConfig(p *process) *cobra.Command {
	c := &cobra.Command{
		Use:   "config",
		Short: "Show, validate or create a configuration",
		Args:  rejectUnknownCommand,
		RunE: func(*cobra.Command, []string) error {
			return usageError(errors.New("a subcommand is missing: show, validate or example"))
		},
	}

	c.AddCommand(newConfigShow(p), newConfigValidate(p), &cobra.Command{
		Use:   "example",
		Short: "Print an example file with every key",
		Args:  cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			_, err := fmt.Fprint(p.out, config.Example())
			return err
		},
	})
	return c
}

func newConfigShow(p *process) *cobra.Command {
	var file, format string
	c := &cobra.Command{
		Use:     "show [FILE]",
		Short:   "Print each value and its source, with secrets hidden",
		Example: "  journald config show\n  journald config show journald.yaml",
		Args:    fileArgument(&file),
		RunE: func(c *cobra.Command, _ []string) error {
			out, err := newPrinter(p.out, format)
			if err != nil {
				return err
			}
			effective, err := config.Load(p.configSources(c, file))
			if err != nil {
				return err
			}
			key := func(v *config.Value) string { return v.Key }
			return out.print(newListing(effective.Values(), configColumns(), key))
		},
	}

	addConfigFlags(c, &file)
	addOutputFlag(c, &format)
	return c
}

func configColumns() []column[config.Value] {
	return []column[config.Value]{
		{header: "KEY", cell: func(v *config.Value) string { return v.Key }},
		{header: "VALUE", cell: func(v *config.Value) string { return orDash(v.Value) }},
		{header: "FROM", cell: func(v *config.Value) string { return v.Origin }},
	}
}

func newConfigValidate(p *process) *cobra.Command {
	var file string
	c := &cobra.Command{
		Use:     "validate [FILE]",
		Short:   "List all problems of a configuration",
		Example: "  journald config validate journald.yaml",
		Args:    fileArgument(&file),
		RunE: func(c *cobra.Command, _ []string) error {
			effective, err := config.Load(p.configSources(c, file))
			if err != nil {
				return err
			}

			for _, warning := range effective.Warnings() {
				fmt.Fprintf(p.err, "Warning: %s\n", warning)
			}

			// The server only logs these problems, because older versions
			// accepted such files. Validation is stricter.
			if refused := effective.Refused(); len(refused) > 0 {
				return refused
			}

			fmt.Fprintf(p.err, "The configuration is valid: %s.\n",
				plural(len(effective.Groups), "group"))
			return nil
		},
	}
	addConfigFlags(c, &file)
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
