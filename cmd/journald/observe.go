package main

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/config"
	"github.com/leadership-journal/journald/internal/observer/kubernetes"
	"github.com/leadership-journal/journald/projector"
)

// observedSystem is a system with elections of its own, such as Kubernetes or
// etcd. journald can watch these elections and record them in the journal
// without taking part in them.
type observedSystem struct {
	// name is the system's key below "observe" in the configuration.
	name string
	// check validates the system's settings without connecting to it.
	check func(*config.Observe) error
	// open creates the observer, which the projector then runs.
	open func(*config.Config, *slog.Logger) (projector.Observer, error)
}

func observedSystems() []observedSystem {
	return append([]observedSystem{
		{name: kubernetes.Name, check: checkObservedKubernetes, open: observeKubernetes},
	}, observedStores()...)
}

// checkObserved returns an error for invalid settings of an observed system.
func checkObserved(system string, o *config.Observe) error {
	for _, s := range observedSystems() {
		if s.name == system {
			return s.check(o)
		}
	}
	return nil
}

// newObservers returns the observers of all systems in the configuration.
func newObservers(c *config.Config, logger *slog.Logger) ([]projector.Observer, error) {
	var all []projector.Observer
	for _, s := range observedSystems() {
		if !slices.Contains(c.Observe.Sources, s.name) {
			continue
		}
		o, err := s.open(c, logger)
		if err != nil {
			return nil, usageError(fmt.Errorf("observe %s: %w", s.name, err))
		}
		all = append(all, o)
	}
	return all, nil
}

func kubernetesSelection(o *config.Observe) kubernetes.Selection {
	return kubernetes.Selection(o.Kubernetes)
}

func checkObservedKubernetes(o *config.Observe) error {
	selection := kubernetesSelection(o)
	return selection.Validate()
}

func observeKubernetes(c *config.Config, logger *slog.Logger) (projector.Observer, error) {
	cluster, err := kubernetesConfig(c.Kubernetes)
	if err != nil {
		return nil, err
	}
	return kubernetes.New(cluster, kubernetesSelection(&c.Observe), logger)
}

func (p *process) newObserve() *cobra.Command {
	c := &cobra.Command{
		Use:   "observe",
		Short: "Prepare to observe the elections of other systems",
		Long: "Prepare to observe the elections of other systems. `journald serve --observe\n" +
			"kubernetes` observes them.",
		Args: rejectUnknownCommand,
		RunE: func(*cobra.Command, []string) error {
			return usageError(errors.New("a subcommand is missing: rights"))
		},
	}
	c.AddCommand(p.newObserveRights())
	return c
}

func (p *process) newObserveRights() *cobra.Command {
	var file, account string
	c := &cobra.Command{
		Use:   "rights",
		Short: "Print the rights that are needed in Kubernetes, for kubectl apply",
		Long: "Print the rights that are needed in Kubernetes, for kubectl apply: a ClusterRole,\n" +
			"or a Role in each namespace of observe.kubernetes.namespaces. journald only reads.",
		Example: "  journald observe rights | kubectl apply -f -\n" +
			"  journald observe rights --service-account monitoring/journald",
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			effective, err := config.Load(p.configSources(c, file))
			if err != nil {
				return err
			}
			selection := kubernetesSelection(&effective.Observe)
			text, err := selection.Rights(account)
			if err != nil {
				return usageError(err)
			}
			_, err = fmt.Fprint(p.out, string(text))
			return err
		},
	}

	addConfigFlags(c, &file)
	c.Flags().StringVar(&account, "service-account", "", "also bind the rights to NAMESPACE/NAME")
	return c
}

// flagText returns the value of a flag in the syntax of the configuration. A
// list becomes "a,b", whereas its String method would return "[a,b]".
func flagText(value interface{ String() string }) string {
	if list, ok := value.(interface{ GetSlice() []string }); ok {
		return strings.Join(list.GetSlice(), ",")
	}
	return value.String()
}
