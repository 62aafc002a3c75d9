package operate

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
)

func newForget(r *cli.Remote) *cobra.Command {
	p := &cli.Publisher{Remote: r, Wait: "applied"}
	var actor, reason string
	c := &cobra.Command{
		Use:   "forget GROUP/COMPONENT",
		Short: "End an election that needs no leader any more",
		Long: "End an election that needs no leader any more. Its alerts end, its targets show no\n" +
			"leader, and it leaves the lists. Its history stays. The next leader or candidate\n" +
			"brings it back. An election with a working leader is refused.",
		Example:           "  journald forget payments/leases/old-worker --reason \"the service is retired\"",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: cli.CompleteComponent(r),
		RunE: func(c *cobra.Command, args []string) error {
			if _, err := cli.NewPrinter(p.Out, p.Format); err != nil {
				return err
			}
			return r.OrderWithShortName(c.Context(), args[0], func(name string) error {
				if err := checkForgettable(c.Context(), r, name); err != nil {
					return err
				}
				return p.PublishOne(c.Context(), []string{
					"withdraw", name, "ends=true", "actor=" + cmp.Or(actor, r.CurrentUser()), "reason=" + reason,
				})
			})
		},
	}
	c.Flags().StringVar(&reason, "reason", "the election is over", "the reason, which the journal keeps")
	c.Flags().StringVar(&actor, "actor", "", "the person who gives the order (default user@host)")
	p.AddSigningFlag(c)
	cli.AddOutputFlag(c, &p.Format)
	return c
}

// checkForgettable refuses an unknown component, and one with a leader that works.
func checkForgettable(ctx context.Context, r *cli.Remote, name string) error {
	group, component, err := cli.ParseComponent(name)
	if err != nil {
		return err
	}
	rows, err := (&cli.GroupReader{Remote: r}).ComponentRows(ctx, group, component)
	if err != nil {
		return err
	}
	for i := range rows {
		if state := rows[i].State(); state == "confirmed" || state == "granted" {
			return &cli.ExitError{Code: cli.ExitConflict, Err: fmt.Errorf(
				"%s leads %s; stop it first, or end its term with `journald publish revoke` if it is gone",
				cli.Printable(rows[i].Candidate), name)}
		}
	}
	return nil
}
