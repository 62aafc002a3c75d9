package operate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/api/findings"
	"github.com/leadership-journal/journald/internal/lib/ending"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

func newForget(r *cli.Remote) *cobra.Command {
	p := &cli.Publisher{Remote: r, Wait: "applied"}
	var actor, reason string
	var all bool
	c := &cobra.Command{
		Use:   "forget GROUP/COMPONENT",
		Short: "End an election that needs no leader any more",
		Long: "End an election that needs no leader any more. Its alerts end, its targets show no\n" +
			"leader, and it leaves the lists. Its own Lease, ConfigMap or znode is deleted after\n" +
			"cleanup.after, while its history stays. The next leader or candidate brings it back.\n" +
			"An election with a working leader is refused. If the leader was only silent, its next\n" +
			"lock report publishes it again. A client that sends single events needs a new session.",
		Example: "  journald forget payments/leases/old-worker --reason \"the service is retired\"\n" +
			"  journald forget flink-old --all",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: cli.CompleteComponent(r),
		RunE: func(c *cobra.Command, args []string) error {
			if _, err := cli.NewPrinter(p.Out, p.Format); err != nil {
				return err
			}
			forget := func(row api.ComponentRow) error {
				name := row.Group + "/" + row.Component
				order := []string{"withdraw", name, "ends=true", "actor=" + cmp.Or(actor, r.CurrentUser()), "reason=" + reason}
				// The session makes the order stale if a new leader overtakes it.
				if session := cmp.Or(row.Session, cmp.Or(row.Leader, &api.Intent{}).Session); session != "" {
					order = append(order, "session="+session)
				}
				if all {
					fmt.Fprintf(r.Err, "%s:\n", cli.Printable(name))
				}
				var state api.Component
				if err := r.Get(c.Context(), cli.ComponentPath(row.Group, row.Component), &state); err != nil {
					return err
				}
				err := p.PublishOne(c.Context(), order)
				if err == nil || errors.Is(err, cli.ErrPending) {
					printWarnings(r, findings.ForgetWarnings(&state))
				}
				return err
			}
			if all && (args[0] == "" || strings.Contains(args[0], "/")) {
				return cli.UsageError(fmt.Errorf("--all takes the name of a group, not %q", args[0]))
			}
			if all {
				return forgetEach(c.Context(), r, args[0], "", forget)
			}
			return r.OrderWithShortName(c.Context(), args[0], func(name string) error {
				group, component, err := cli.ParseComponent(name)
				if err != nil {
					return err
				}
				return forgetEach(c.Context(), r, group, component, forget)
			})
		},
	}
	c.Flags().StringVar(&reason, "reason", "the election is over", "the reason, which the journal keeps")
	c.Flags().StringVar(&actor, "actor", "", "the person who gives the order (default user@host)")
	c.Flags().BoolVar(&all, "all", false, "take only a GROUP, and end all its elections, as after an uninstall")
	p.AddSigningFlag(c)
	cli.AddOutputFlag(c, &p.Format)
	return c
}

// forgetEach ends one election, or all of a group. It ends none if any of them has a leader that works.
func forgetEach(ctx context.Context, r *cli.Remote, group, component string, forget func(api.ComponentRow) error) error {
	rows, err := (&cli.GroupReader{Remote: r, Ended: true}).ComponentRows(ctx, group, component)
	if err != nil {
		return err
	}
	if component == "" {
		return forgetTheRest(ctx, r, group, rows, forget)
	}
	var c api.Component
	if err := r.Get(ctx, cli.ComponentPath(group, component), &c); err != nil {
		return err
	}
	// Another order would create the deleted objects again, for its fence.
	isLeft := func(t *view.Target) bool { return !t.Retired || t.Error != "" }
	if c.HasEnded() && len(c.Targets) > 0 && !slices.ContainsFunc(slices.Collect(maps.Values(c.Targets)), isLeft) {
		fmt.Fprintln(r.Err, "The election has ended already, and its objects are deleted.")
		return nil
	}
	return orderEach(r, rows, forget)
}

// forgetTheRest repeats no order, so that a group with more components than it may have pending orders is done in a few rounds.
func forgetTheRest(ctx context.Context, r *cli.Remote, group string, rows []api.ComponentRow, forget func(api.ComponentRow) error) error {
	var pending api.Approvals
	if err := r.Get(ctx, "/v1/approvals?group="+url.QueryEscape(group), &pending); err != nil {
		return err
	}
	waiting := slices.DeleteFunc(pending.Approvals, func(p api.PendingOrder) bool { return !isForget(p.Event) })

	var rest []api.ComponentRow
	for i := range rows {
		isDone, err := isForgotten(ctx, r, &rows[i])
		if err != nil {
			return err
		}
		if !isDone && !slices.ContainsFunc(waiting, func(p api.PendingOrder) bool { return p.Component == rows[i].Component }) {
			rest = append(rest, rows[i])
		}
	}
	slices.SortStableFunc(rest, func(a, b api.ComponentRow) int { return refusalRank(&a) - refusalRank(&b) })
	switch {
	case len(rest) > 0:
		return orderEach(r, rest, forget)
	case len(waiting) > 0:
		fmt.Fprintln(r.Err, "All orders are stored already.", awaitsApproval)
		fmt.Fprintln(r.Err, "If an approval is refused, reject that order and run this command again.")
		return &cli.ExitError{Code: cli.ExitConflict, Err: cli.ErrPending}
	}
	fmt.Fprintln(r.Err, "No election is left to end.")
	return nil
}

// refusalRank puts first what the server will refuse, and then what it may, so that a refusal comes before anything is ended.
func refusalRank(row *api.ComponentRow) int {
	switch {
	case row.Candidate != "" && row.IsLed() && !row.MissedReports:
		return 0
	case row.Candidate != "":
		return 1
	}
	return 2
}

// isForgotten reports whether an order would change nothing. An election that has ended by itself still has its objects.
func isForgotten(ctx context.Context, r *cli.Remote, row *api.ComponentRow) (bool, error) {
	if !row.Ended || len(row.Targets) == 0 {
		return row.Ended, nil
	}
	var c api.Component
	if err := r.Get(ctx, cli.ComponentPath(row.Group, row.Component), &c); err != nil || c.Intent == nil {
		return false, err
	}
	if !ending.HasObjects(c.TargetSpecs, &c.Component) {
		return true, nil
	}
	if c.IsWithheld() { // an order in a backup is not carried out
		return false, nil
	}
	var last api.Record
	err := r.Get(ctx, fmt.Sprint("/v1/events/", c.Intent.Sequence), &last)
	return isForget(last.Event), err
}

func isForget(event []byte) bool {
	e, err := journal.Decode(event)
	return err == nil && ending.IsForget(e.Data)
}
