package query

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/view/compare"
)

// diffCommand implements `journald diff`, which checks that clients see the
// right leaders. The server reads each target (a ConfigMap, Lease, znode or
// key) from its backend, and compares it with the leader according to the
// journal. This command prints the results and turns them into an exit code.
type diffCommand struct {
	*cli.Remote
	noHeaders bool
	format    string
	all       bool // also list the targets that match
}

func newDiff(r *cli.Remote) *cobra.Command {
	d := &diffCommand{Remote: r}
	c := &cobra.Command{
		Use:   "diff [GROUP[/COMPONENT]]",
		Short: "Compare all targets with the view",
		Long: "Read all targets from their backends, and compare them with the view.\n\n" +
			"Exit codes: 0 if all are equal, 1 if one differs, 3 if none is known to differ but one\n" +
			"can't be read. Targets that journald only observes are not compared.",
		Example:           "  journald diff\n  journald diff flink-prod/restserver --all -o wide",
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: cli.CompleteGroupOrComponent(r),
		RunE: func(c *cobra.Command, args []string) error {
			return r.WithShortName(c.Context(), strings.Join(args, ""), func(name string) error { return d.run(c.Context(), name) })
		},
	}

	cli.AddOutputFlag(c, &d.format)
	cli.AddNoHeadersFlag(c, &d.noHeaders)
	c.Flags().BoolVarP(&d.all, "all", "a", false, "also list targets without a difference")
	return c
}

func (d *diffCommand) run(ctx context.Context, name string) error {
	out, err := cli.NewPrinter(d.Out, d.format)
	if err != nil {
		return err
	}
	out.NoHeaders = d.noHeaders

	rows, err := d.DiffRows(ctx, name)
	if err != nil {
		return err
	}

	now := time.Now()
	countByState := map[string]int{}
	var listed []api.DiffRow
	for _, r := range rows {
		countByState[r.State]++
		if d.all || r.State != compare.Same {
			listed = append(listed, r)
		}
	}

	l := cli.NewListing(listed, diffColumns(now), func(r *api.DiffRow) string {
		return r.Group + "/" + r.Component + "@" + r.Target
	})
	if err := out.Print(l); err != nil {
		return err
	}
	if d.format == "table" || d.format == "wide" {
		d.explainRows(rows, now)
	}
	return d.printSummary(countByState, len(rows))
}

// printSummary prints the totals, and returns an error that carries the exit
// code. A difference takes precedence over an unreadable target.
func (d *diffCommand) printSummary(countByState map[string]int, total int) error {
	differs := countByState[compare.Differs]
	unreadable := countByState[api.Unreachable]
	compared := total - countByState[compare.Observed]
	switch {
	case total == 0:
		fmt.Fprintln(d.Err, "Nothing to compare: there is no component yet.")
	case differs+unreadable == 0:
		fmt.Fprintf(d.Err, "%d compared, no difference%s.\n", compared, observedText(countByState))
	default:
		fmt.Fprintf(d.Err, "%d of %d differ, %d can't be read%s.\n", differs, compared, unreadable,
			observedText(countByState))
	}

	switch {
	case differs > 0:
		return cli.NegativeAnswer(cli.ErrReported)
	case unreadable > 0:
		return cli.UnreachableError(cli.ErrReported)
	}
	return nil
}

func observedText(countByState map[string]int) string {
	if n := countByState[compare.Observed]; n > 0 {
		return fmt.Sprintf("; %d more are observed only", n)
	}
	return ""
}

func diffColumns(now time.Time) []cli.Column[api.DiffRow] {
	return []cli.Column[api.DiffRow]{
		{Header: "COMPONENT", Cell: func(r *api.DiffRow) string {
			return r.Group + "/" + r.Component
		}},
		{Header: "TARGET", Cell: func(r *api.DiffRow) string { return r.Target }},
		{Header: "STATE", Cell: func(r *api.DiffRow) string { return r.State }},
		{Header: "REASON", Cell: func(r *api.DiffRow) string { return cli.OrDash(r.Reason) }},
		{Header: "SHOWS", Cell: func(r *api.DiffRow) string { return addressOf(r.Actual, "?") }},
		{Header: "MUST SHOW", Cell: func(r *api.DiffRow) string { return addressOf(r.Expected, "-") }},
		{Header: "OUT FOR", Cell: func(r *api.DiffRow) string { return outOfSyncText(r, now) }},
		{Header: "KIND", Wide: true, Cell: func(r *api.DiffRow) string { return r.Kind }},
		{Header: "SEQUENCE", Wide: true, Cell: diffSequences},
		{Header: "REVISION", Wide: true, Cell: func(r *api.DiffRow) string {
			return cli.OrDash(actualRevision(r))
		}},
		{Header: "HOLDER", Wide: true, Cell: func(r *api.DiffRow) string {
			return cli.OrDash(actualHolder(r))
		}},
		{Header: "ERROR", Wide: true, Cell: func(r *api.DiffRow) string {
			return cli.OrDash(diffError(r))
		}},
	}
}

// outOfSyncText returns the time for which the target has been out of sync.
func outOfSyncText(r *api.DiffRow, now time.Time) string {
	if r.Push == nil {
		return "-"
	}
	return cli.FormatAge(r.Push.OutOfSyncSince, now)
}

// diffSequences returns the sequence that the target shows, and that of the
// view.
func diffSequences(r *api.DiffRow) string {
	var sequences []string
	for _, s := range []*api.TargetContent{r.Actual, r.Expected} {
		if s != nil {
			sequences = append(sequences, strconv.FormatUint(s.Sequence, 10))
		}
	}
	return cli.OrDash(strings.Join(sequences, "/"))
}

func actualRevision(r *api.DiffRow) string {
	if r.Actual == nil {
		return ""
	}
	return strconv.FormatUint(r.Actual.Revision, 10)
}

func actualHolder(r *api.DiffRow) string {
	if r.Actual == nil {
		return ""
	}
	return r.Actual.Holder
}

// diffError returns the error of reading the target, or of its last write.
func diffError(r *api.DiffRow) string {
	if r.Error == "" && r.Push != nil {
		return r.Push.Error
	}
	return r.Error
}

// addressOf returns the address of the leader in s, or its name if it has no
// address. If s is nil, it returns placeholder.
func addressOf(s *api.TargetContent, placeholder string) string {
	switch {
	case s == nil:
		return placeholder
	case s.Leader == nil:
		return "nobody"
	}
	return cli.OrDash(cli.FirstNonEmpty(s.Leader.Address, s.Leader.Candidate))
}
