package main

import (
	"context"
	"errors"
	"fmt"
	"os/signal"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/audit"
	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/cmd/journald/internal/operate"
	"github.com/leadership-journal/journald/cmd/journald/internal/query"
	"github.com/leadership-journal/journald/cmd/journald/internal/run"
	"github.com/leadership-journal/journald/cmd/journald/internal/setup"
	"github.com/leadership-journal/journald/cmd/journald/internal/start"
	"github.com/leadership-journal/journald/internal/lib/redact"
)

// execute runs a command line, and returns its exit code.
func execute(ctx context.Context, p *cli.Process, args []string) int {
	// Errors may quote URLs that contain passwords.
	p.Err = redact.Writer{W: p.Err}
	parsed := false
	root := newRoot(p, &parsed)
	root.SetArgs(args)
	called, err := root.ExecuteContextC(ctx)
	if err != nil && !parsed {
		err = cli.UsageError(fmt.Errorf("%w; see `%s --help`", err, called.CommandPath()))
	}

	code := cli.ExitCode(ctx, err)
	// SIGTERM is the normal way to stop a daemon. Any other command that it
	// ends has not finished its work, and must not report success.
	if _, isPassedOn := errors.AsType[cli.CommandExit](err); isDaemon(called) && code == cli.ExitTerminated && !isPassedOn {
		code = cli.ExitOK
	}
	if err != nil && code != cli.ExitOK && !errors.Is(err, cli.ErrReported) && !cli.IsInterruption(ctx, err) {
		fmt.Fprintln(p.Err, "journald: "+strings.Map(cli.HideControl, err.Error()))
	}
	return code
}

func isDaemon(c *cobra.Command) bool {
	return c.Name() == "serve" || c.Name() == "agent" || c.Name() == "run"
}

// newRoot builds the command tree. cobra returns usage errors and failures of a
// command alike. To tell them apart, *parsed is set once the flags and
// arguments have been accepted.
func newRoot(p *cli.Process, parsed *bool) *cobra.Command {
	remote := &cli.Remote{Process: p}
	root := &cobra.Command{
		Use:   "journald",
		Short: "Record and publish the leaders of a distributed system",
		Long: "journald records who leads each component of a distributed system, and publishes\n" +
			"the leaders in Kubernetes, ZooKeeper and NATS. Begin with these commands:\n\n" +
			"  journald demo             See what it does, in a second\n" +
			"  journald serve            Start it, with a web page at http://127.0.0.1:8086\n" +
			"  journald get leaders      List who leads\n" +
			"  journald why demo/web     Explain a leader, or why there is none\n" +
			"  journald check            Find out whether anything is wrong\n" +
			"  journald replay           List what has happened\n\n" +
			"A service with a lock of its own reports it to\n" +
			"POST /v1/groups/GROUP/components/COMPONENT/lock.",
		Example: "  journald run demo/web -- ./server               run it on one host at a time\n" +
			"  journald get leaders --at 2026-08-01T03:12:00Z  who led then?\n" +
			"  journald replay --gaps --from -24h              was there always a leader?\n" +
			"  journald proof 1204                             is this record unchanged?\n" +
			"  journald verify --checkpoint kept.note          is the journal unchanged?\n" +
			"  journald whatif --policy other.yaml             what if the policy differed?",
		SilenceErrors: true,
		SilenceUsage:  true,
		Args:          cli.RejectUnknownCommand,
		RunE:          func(c *cobra.Command, _ []string) error { return c.Help() },
		PersistentPreRunE: func(c *cobra.Command, _ []string) error {
			if !isDaemon(c) {
				signal.Stop(p.Hangups) // it ends with its terminal
			}

			// cobra would check for required and mutually exclusive flags only after
			// this hook, too late to count as a usage error.
			err := errors.Join(c.ValidateRequiredFlags(), c.ValidateFlagGroups())
			if err == nil && remote.Timeout <= 0 {
				err = fmt.Errorf("--timeout %s must be above 0", remote.Timeout)
			}
			remote.Server = remote.WithSchemes(remote.Server)
			*parsed = err == nil
			if *parsed {
				cli.PrintLocalTimes(p.Err, c.Flags())
			}
			return err
		},
	}

	p.Version, p.Revision = versions()
	root.Version = p.Version // enables --version
	root.SetVersionTemplate(versionLine())
	root.SetIn(p.In)
	root.SetOut(p.Out)
	root.SetErr(p.Err)
	root.CompletionOptions.DisableDescriptions = true

	addConnectionFlags(root, remote)
	addSubcommands(p, root, remote)
	addCompletion(root)
	explainArguments(root)
	wrapHelp(root)
	return root
}

// addConnectionFlags adds the global flags that say how to reach the server.
func addConnectionFlags(root *cobra.Command, remote *cli.Remote) {
	flags := root.PersistentFlags()
	flags.StringVar(&remote.Server, "server",
		cli.FirstNonEmpty(remote.Env("JOURNALD_SERVER"), "http://127.0.0.1:8086"),
		"URL of the server, or several with commas (JOURNALD_SERVER)")
	flags.StringVar(&remote.TokenFile, "token-file", remote.Env("JOURNALD_TOKEN_FILE"),
		"file with a token for the server (JOURNALD_TOKEN_FILE); default: that of the pod, if any")
	flags.StringVar(&remote.CAFile, "ca-file", remote.Env("JOURNALD_CA_FILE"),
		"PEM file with the CA of the server (JOURNALD_CA_FILE); default: those of the system")
	flags.StringVar(&remote.CertFile, "cert-file", remote.Env("JOURNALD_CERT_FILE"),
		"PEM file with a client certificate (JOURNALD_CERT_FILE)")
	flags.StringVar(&remote.KeyFile, "key-file", remote.Env("JOURNALD_KEY_FILE"),
		"PEM file with the key of --cert-file (JOURNALD_KEY_FILE)")
	cli.AddDurationFlag(flags, &remote.Timeout, "timeout", cli.DefaultTimeout, "maximum time for an answer")
}

// addSubcommands adds all commands, grouped into the sections of the help.
func addSubcommands(p *cli.Process, root *cobra.Command, remote *cli.Remote) {
	root.AddGroup(
		&cobra.Group{ID: "run", Title: "Run:"},
		&cobra.Group{ID: "query", Title: "Query and publish:"},
		&cobra.Group{ID: "audit", Title: "History and audit:"},
		&cobra.Group{ID: "operate", Title: "Operate:"},
		&cobra.Group{ID: "other", Title: "Other:"})
	addCommands := func(group string, commands ...*cobra.Command) {
		for _, c := range commands {
			c.GroupID = group
			root.AddCommand(c)
		}
	}

	addCommands("run", slices.Insert(start.Commands(remote), 1, run.Command(remote))...) // right after serve
	addCommands("query", query.Commands(remote)...)
	addCommands("audit", audit.Commands(remote)...)
	addCommands("operate", operate.Commands(remote)...)
	addCommands("other", setup.Commands(remote)...)
	addCommands("other", newVersion(p))
	root.AddCommand(helpTopics()...)

	root.SetHelpCommandGroupID("other")
	root.SetCompletionCommandGroupID("other")
}

// addCompletion adds cobra's `completion`. By itself that command answers an
// unknown shell with its help, which a redirection would save as the script.
func addCompletion(root *cobra.Command) {
	root.InitDefaultCompletionCmd()
	for _, c := range root.Commands() {
		if c.Name() == "completion" {
			c.Args = cli.RejectUnknownCommand
			c.RunE = func(c *cobra.Command, _ []string) error { return c.Help() }
		}
	}
}

// wrapHelp wraps the help of a command at [cli.HelpWidth] when it is shown.
// Names, examples and indented lines are unchanged. Only the root lists the global flags.
func wrapHelp(root *cobra.Command) {
	root.SetUsageTemplate(strings.NewReplacer(
		"Global Flags:\n{{.InheritedFlags.FlagUsages | trimTrailingWhitespaces}}",
		"`journald help` lists the global flags, such as --server and --token-file.",
		".FlagUsages ", ".FlagUsagesWrapped 80 ",
	).Replace(root.UsageTemplate()))
	show := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		c.Long = cli.WrapText(c.Long, cli.HelpWidth)
		show(c, args)
	})
}
