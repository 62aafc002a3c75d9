package setup

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/observer/kubernetes"
)

func newObserve(p *cli.Process) *cobra.Command {
	c := &cobra.Command{
		Use:   "observe",
		Short: "Prepare to observe the elections of other systems",
		Long: "Prepare to observe the elections of other systems. `journald serve --observe\n" +
			"kubernetes` observes them.",
		Args: cli.RejectUnknownCommand,
		RunE: func(*cobra.Command, []string) error {
			return cli.UsageError(errors.New("a subcommand is missing: rights"))
		},
	}
	c.AddCommand(newObserveRights(p))
	return c
}

func newObserveRights(p *cli.Process) *cobra.Command {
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
			effective, err := config.Load(p.ConfigSources(c, file))
			if err != nil {
				return err
			}
			selection := kubernetes.Selection(effective.Observe.Kubernetes)
			text, err := selection.Rights(account)
			if err != nil {
				return cli.UsageError(err)
			}
			_, err = fmt.Fprint(p.Out, string(text))
			return err
		},
	}

	cli.AddConfigFlags(c, &file)
	c.Flags().StringVar(&account, "service-account", "", "also bind the rights to NAMESPACE/NAME")
	return c
}
