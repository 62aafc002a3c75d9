package start

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/cmd/journald/internal/k8sbackend"
	"github.com/leadership-journal/journald/cmd/journald/internal/zkbackend"
	"github.com/leadership-journal/journald/internal/backends"
	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/scenario"
)

// testCommand implements `journald test`, which runs scenarios. A scenario is a
// YAML file with events, injected faults and the expected outcome. It runs
// against journald's real decision logic on a virtual clock. The objects to
// which leaders are published are simulated, unless --backend selects a real
// Kubernetes API server or ZooKeeper.
type testCommand struct {
	*cli.Process
	verbose    bool
	backend    string
	namespace  string
	kubernetes config.Kubernetes
	zookeeper  []string
}

func newTest(p *cli.Process) *cobra.Command {
	t := &testCommand{Process: p}
	c := &cobra.Command{
		Use:   "test SCENARIO...",
		Short: "Run scenarios: incidents in files, with their expected outcome",
		Long: "Run scenario files, or all files of a directory: offline and on a virtual clock, with one\n" +
			"line of output for each. A failure names the step, the expected and the actual value.\n" +
			"`journald help scenarios` has the format.\n\n" +
			"No server is needed without --backend. A scenario that a backend can't express is skipped,\n" +
			"with the reason.\n\n" +
			"Exit codes: 0 if all pass, 1 if one fails, 2 if one is invalid.",
		Example: "  journald test scenarios/\n  journald test -v incident.yaml\n" +
			"  journald test --backend k8s --namespace scratch incident.yaml\n" +
			"  journald test --backend zk --zookeeper zk-1:2181,zk-2:2181/scratch scenarios/",
		Args: cobra.MinimumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error { return t.run(c.Context(), args) },
	}

	c.Flags().BoolVarP(&t.verbose, "verbose", "v", false, "print the journal of each run")
	c.Flags().StringVar(&t.backend, "backend", "",
		"k8s or zk: run on a real API server or ZooKeeper (default simulated)")
	c.Flags().StringVar(&t.namespace, "namespace", "default", "k8s: namespace of the objects")
	c.Flags().StringVar(&t.kubernetes.Kubeconfig, "kubeconfig", "", "k8s: kubeconfig file")
	c.Flags().StringVar(&t.kubernetes.Context, "context", "", "k8s: context of the kubeconfig")
	c.Flags().StringSliceVar(&t.zookeeper, "zookeeper", zookeeperServers(p),
		"zk: servers as host:port; the last one may end in a chroot (JOURNALD_ZOOKEEPER_SERVERS)")
	return c
}

// zookeeperServers returns the servers of the environment, or the default ones.
func zookeeperServers(p *cli.Process) []string {
	if servers := p.Env(config.Variable("zookeeper.servers")); servers != "" {
		return strings.Split(servers, ",")
	}
	return config.Default().ZooKeeper.Servers
}

func (t *testCommand) run(ctx context.Context, args []string) error {
	files, err := findScenarios(args)
	if err != nil {
		return err
	}

	backend, closeBackend, err := t.openBackend(ctx)
	if err != nil {
		return err
	}
	defer closeBackend()

	options := scenario.Options{Backend: backend}
	if t.verbose {
		options.Journal = t.Out
	}

	count := map[outcome]int{}
	for _, file := range files {
		result, err := t.runFile(ctx, file, options)
		if err != nil {
			return err
		}
		count[result]++
	}

	switch failed := count[scenarioFailed]; {
	case count[scenarioInvalid] > 0:
		return cli.UsageError(fmt.Errorf("%d of %d scenarios are invalid, and %d failed",
			count[scenarioInvalid], len(files), failed))
	case failed > 0:
		return cli.NegativeAnswer(fmt.Errorf("%d of %d scenarios failed", failed, len(files)))
	}
	return nil
}

// outcome is the result of a scenario file: passed, failed or invalid.
type outcome int

const (
	scenarioPassed outcome = iota // or skipped
	scenarioFailed
	scenarioInvalid // the file can't be run
)

// runFile runs a file, and prints the result. If it returns an error, the other
// files would fail too, so the whole test ends.
func (t *testCommand) runFile(ctx context.Context, file string, o scenario.Options) (outcome, error) {
	if ctx.Err() != nil {
		return scenarioFailed, ctx.Err()
	}

	s, err := scenario.LoadFile(file)
	if err != nil {
		fmt.Fprintf(t.Out, "ERROR %s\n", err)
		return scenarioInvalid, nil
	}

	began := time.Now()
	err = scenario.Run(ctx, s, o)
	switch {
	case err == nil:
		fmt.Fprintf(t.Out, "ok    %s (%s)\n", file, cli.FormatDuration(time.Since(began)))
	case errors.Is(err, scenario.ErrInexpressible):
		fmt.Fprintf(t.Out, "skip  %s: %s\n", file, err)
	case errors.Is(err, scenario.ErrFailed):
		fmt.Fprintf(t.Out, "FAIL  %s\n%s\n", file, indent(err.Error()))
		return scenarioFailed, nil
	case errors.Is(err, zkbackend.ErrUnreachable):
		return scenarioFailed, cli.UnreachableError(fmt.Errorf("%s: %w", file, err))
	case t.backend == "" && ctx.Err() == nil:
		// With no real backend and no interruption, only the file can be wrong.
		fmt.Fprintf(t.Out, "ERROR %s: %s\n", file, err)
		return scenarioInvalid, nil
	default:
		return scenarioFailed, fmt.Errorf("%s: %w", file, err)
	}
	return scenarioPassed, nil
}

// findScenarios returns the named files, and all files of the named
// directories.
func findScenarios(args []string) ([]string, error) {
	var files []string
	for _, arg := range args {
		info, err := os.Stat(arg)
		if err != nil {
			return nil, err
		}
		if !info.IsDir() {
			files = append(files, arg)
			continue
		}

		found, err := filepath.Glob(filepath.Join(arg, "*.yaml"))
		if err != nil || len(found) == 0 {
			return nil, cli.UsageError(fmt.Errorf("%s has no *.yaml file", arg))
		}
		slices.Sort(found)
		files = append(files, found...)
	}
	return files, nil
}

// openBackend returns the backend that --backend selects, or nil for simulated
// targets, and a function that closes it.
func (t *testCommand) openBackend(
	ctx context.Context,
) (backend scenario.Backend, closeBackend func(), err error) {
	noClose := func() {}
	logger := slog.New(slog.DiscardHandler)
	switch t.backend {
	case "":
		return nil, noClose, nil
	case "k8s":
		cluster, err := backends.KubernetesConfig(t.kubernetes)
		if err != nil {
			return nil, nil, cli.UsageError(err)
		}
		backend, err := k8sbackend.New(ctx, cluster, t.namespace, logger)
		if err != nil {
			return nil, nil, cli.UnreachableError(err)
		}
		return backend, noClose, nil
	case "zk":
		backend, err := zkbackend.New(t.zookeeper, logger)
		switch {
		case errors.Is(err, zkbackend.ErrUnreachable):
			return nil, nil, cli.UnreachableError(err)
		case err != nil:
			return nil, nil, cli.UsageError(fmt.Errorf("--zookeeper: %w", err))
		}
		return backend, backend.Close, nil
	}
	return nil, nil, cli.UsageError(fmt.Errorf("unknown --backend %s; this version has k8s and zk",
		t.backend))
}

func indent(text string) string { return "      " + strings.ReplaceAll(text, "\n", "\n      ") }
