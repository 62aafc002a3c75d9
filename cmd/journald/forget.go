package main

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"
)

func newForget(r *remote) *cobra.Command {
	p := &publisher{remote: r, wait: "applied"}
	var actor, reason string
	c := &cobra.Command{
		Use:   "forget GROUP/COMPONENT",
		Short: "End an election that needs no leader any more",
		Long: "End an election that needs no leader any more. Its alerts end, its targets show no\n" +
			"leader, and it leaves the lists. Its history stays. The next leader or candidate\n" +
			"brings it back. An election with a working leader is refused.",
		Example:           "  journald forget payments/leases/old-worker --reason \"the service is retired\"",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: completeComponent(r),
		RunE: func(c *cobra.Command, args []string) error {
			if _, err := newPrinter(p.out, p.format); err != nil {
				return err
			}
			return r.orderWithShortName(c.Context(), args[0], func(name string) error {
				if err := checkForgettable(c.Context(), r, name); err != nil {
					return err
				}
				return p.publishOne(c.Context(), []string{
					"withdraw", name, "ends=true", "actor=" + cmp.Or(actor, r.currentUser()), "reason=" + reason,
				})
			})
		},
	}
	c.Flags().StringVar(&reason, "reason", "the election is over", "the reason, which the journal keeps")
	c.Flags().StringVar(&actor, "actor", "", "the person who gives the order (default user@host)")
	p.addSigningFlag(c)
	addOutputFlag(c, &p.format)
	return c
}

// checkForgettable refuses an unknown component, and one with a leader that works.
func checkForgettable(ctx context.Context, r *remote, name string) error {
	group, component, err := parseComponent(name)
	if err != nil {
		return err
	}
	rows, err := (&groupReader{remote: r}).componentRows(ctx, group, component)
	if err != nil {
		return err
	}
	for i := range rows {
		if state := rows[i].State(); state == "confirmed" || state == "granted" {
			return &exitError{code: exitConflict, err: fmt.Errorf(
				"%s leads %s; stop it first, or end its term with `journald publish revoke` if it is gone",
				printable(rows[i].Candidate), name)}
		}
	}
	return nil
}
