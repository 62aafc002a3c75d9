package start

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/agent"
	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/cmd/journald/internal/job"
	"github.com/leadership-journal/journald/internal/lib/redact"
	"github.com/leadership-journal/journald/policy"
)

// newAgent returns `journald agent`, a sidecar that takes part in elections on
// behalf of a process that does not link a journald client. The election logic
// is in package agent.
func newAgent(r *cli.Remote) *cobra.Command {
	var file string
	var check, example bool
	c := &cobra.Command{
		Use:   "agent",
		Short: "Run health checks, heartbeats and hooks for a process",
		Long: "Take part in elections for a process beside the agent. The agent runs health checks,\n" +
			"reports them to journald and sends heartbeats. It calls hooks when the process must\n" +
			"yield, start leading or stop. With the key role it asks a process that elects by itself\n" +
			"whether it leads, and reports that.\n\n" +
			"SIGTERM stops the agent, after the process has stopped leading and the candidate has\n" +
			"left. With role, a leader goes on. The exit code is then 0. If a managed agent is killed or\n" +
			"frozen, a second process, its guard, calls onRevoked.",
		Example: "  journald agent --example > agent.yaml\n" +
			"  journald agent --config agent.yaml --check\n  journald agent --config agent.yaml",
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if example {
				_, err := fmt.Fprint(r.Out, agent.Example())
				return err
			}

			file = cli.FirstNonEmpty(file, r.Env("JOURNALD_AGENT_CONFIG"))
			if file == "" {
				return cli.UsageError(errors.New(
					"--config is missing; `journald agent --example` prints a file to start from"))
			}

			settings, err := agent.Load(file, r.ServerOverride(c))
			if err != nil {
				return fmt.Errorf("invalid configuration of the agent: %w", err)
			}
			if check {
				fmt.Fprintf(r.Err, "The agent's configuration is valid: %s.\n",
					cli.Plural(len(settings.Checks), "check"))
				if len(settings.Checks) == 0 && settings.Role.Kind == "" {
					fmt.Fprintln(r.Err,
						"Warning: without checks the candidate does not replace an "+
							"unhealthy leader. It can lead after\n"+
							"a crash, and by an operator's order.")
				}
				return nil
			}
			err = runAgent(c.Context(), r, settings)
			return r.LogFailure(c.Context(), settings.Log, err)
		},
	}

	c.Flags().StringVar(&file, "config", "", "the agent's configuration file (JOURNALD_AGENT_CONFIG)")
	c.Flags().BoolVar(&check, "check", false, "list all problems of the file and exit")
	c.Flags().BoolVar(&example, "example", false, "print an example file with every key")
	c.MarkFlagsMutuallyExclusive("check", "example")
	return c
}

// runAgent connects to the journal and runs the agent until ctx ends or the
// agent fails. The returned error carries the exit code.
func runAgent(ctx context.Context, r *cli.Remote, settings *agent.LoadedConfig) (err error) {
	logger := r.NewLogger(settings.Log, new(slog.LevelVar))
	printAgentWelcome(ctx, r, logger, settings)

	if os.Getpid() == 1 { // it inherits the children of checks and hooks
		var reaper sync.WaitGroup
		reaping, stop := context.WithCancel(ctx)
		reaper.Go(func() { job.ReapOrphans(reaping) })
		defer reaper.Wait()
		defer stop()
	}

	isGuarded := r.IsMain && settings.Election == policy.Managed
	if isGuarded && awaitGuards(ctx, logger, settings) != nil {
		return context.Cause(ctx)
	}

	// If an earlier agent was killed, its process may still be acting as the
	// leader. Make it step down first, because connecting can take a long time.
	// StopPreviousRun retries, and fails only when ctx ends.
	if err := settings.StopPreviousRun(ctx, logger); err != nil {
		return context.Cause(ctx)
	}

	// The file takes precedence over the flags. As in all commands, a server
	// without TLS ignores --ca-file: JOURNALD_CA_FILE may be set for another.
	if settings.TLS.CA == "" && !strings.HasPrefix(settings.Server, "http://") {
		settings.TLS.CA = r.CAFile
	}
	if settings.TLS.Cert == "" {
		settings.TLS.Cert = r.CertFile
		settings.TLS.Key = r.KeyFile
	}

	journal, err := client.Open(ctx, client.Options{
		Server:      settings.Server,
		Group:       settings.Group,
		TokenFile:   cmp.Or(settings.TokenFile, r.TokenFile),
		Credentials: settings.Credentials,
		CA:          settings.TLS.CA,
		Certificate: settings.TLS.Cert,
		Key:         settings.TLS.Key,
		Instance:    settings.Candidate,
		Logger:      logger,
	})
	if errors.Is(err, client.ErrOptions) {
		return cli.UsageError(err)
	}
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	defer func() { err = errors.Join(err, journal.Close()) }()

	options := settings.Options(journal, logger)
	options.Stopped = true // StopPreviousRun has succeeded above
	if isGuarded {
		defer addGuard(&options, logger, settings).Close()
	}
	a, err := agent.New(options)
	if err != nil {
		return err
	}

	return cli.CandidateExit(ctx, a.Run(ctx))
}

// printAgentWelcome prints the candidate and its journal. A log in JSON gets
// them as a record.
func printAgentWelcome(ctx context.Context, r *cli.Remote, logger *slog.Logger, s *agent.LoadedConfig) {
	server := redact.Servers(s.Server)
	if s.Log.Format == "json" {
		logger.InfoContext(ctx, "starting",
			"group", s.Group, "candidate", s.Candidate, "components", s.Components, "server", server)
		return
	}
	fmt.Fprintf(r.Err, "Agent of %s, for %s in group %s. The journal is at %s.\n",
		s.Candidate, strings.Join(s.Components, ", "), s.Group, server)
}
