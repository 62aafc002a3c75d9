package audit

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
)

// reportCommand implements `journald report`. The server computes the figures
// from an index, so unlike `replay --summary` it reads no records.
type reportCommand struct {
	*cli.Source
	from, to  cli.WhenFlag
	format    string
	noHeaders bool
}

func newReport(r *cli.Remote) *cobra.Command {
	p := &reportCommand{}
	c := &cobra.Command{
		Use:   "report [GROUP[/COMPONENT]]",
		Short: "List availability, failovers and their causes, the worst first",
		Long: "List for each component how well it was led in a range of time, the worst first.\n\n" +
			"Downtime is the time without a leader, as in `journald replay --gaps`. Availability is the\n" +
			"share of the known time with a leader, so unobserved time neither raises nor lowers it.\n" +
			"Nor does UNHEALTHY, the time in which the leader failed its checks or was in a crash loop.\n" +
			"That can still grow for a past range while the loop goes on.\n" +
			"If journald does not know when a leader stopped, it prints bounds, such as 12s+ or ≤99.9%.\n" +
			"For a job, read the number of failed runs, which count as failovers.\n\n" +
			"A term ends with a failover for these causes:\n" +
			"  expired           the leader stopped renewing its lease\n" +
			"  lost              it reported that it had lost its lock, or its lease ran\n" +
			"                    out in an outage of journald, which why tells apart\n" +
			"  failed            it reported a failure, or crashed\n" +
			"  unhealthy         it failed its checks\n" +
			"  confirm-timeout   it never reported its address\n" +
			"  no-successor      it stepped down or was moved, and nobody followed in time\n" +
			"It ends with a handover if it was moved (transfer, balance, excluded, switchover) or stepped\n" +
			"down by itself (released). Any other end, such as superseded, is unclear. A cause in Kubernetes\n" +
			"takes precedence: rollout, eviction, deletion, crash, oom-kill, exit, node-not-ready or\n" +
			"api-outage. A rollout or an eviction is a handover only if the leader released its lock.\n\n" +
			"The exit code is 6 if the report lacks the beginning of the range. If --from is before the\n" +
			"journal's first record, that part counts as unobserved. If the journal or the file ends\n" +
			"before --to, the report ends there, says so, and exits with 0.",
		Example: "  journald report --from 7d\n" +
			"  journald report flink-prod --from 2026-07 --to 2026-08 -o csv",
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: cli.CompleteGroupOrComponent(r),
		RunE: func(c *cobra.Command, args []string) error {
			return p.Answer(c.Context(), &cli.AsOfFlag{}, func() error {
				return r.WithShortName(c.Context(), strings.Join(args, ""), func(name string) error { return p.run(c.Context(), name) })
			})
		},
	}
	p.Source = cli.AddSource(c, r)
	c.Flags().SetNormalizeFunc(cli.SinceAndUntil)
	c.Flags().Var(&p.from, "from", "since `WHEN`: 7d, "+cli.WhenForms+" (default a week before the end)")
	c.Flags().Var(&p.to, "to", "until `WHEN` (default now)")
	cli.AddOutputFlag(c, &p.format, "csv")
	cli.AddNoHeadersFlag(c, &p.noHeaders)
	return c
}

func (p *reportCommand) run(ctx context.Context, name string) error {
	out, err := cli.NewPrinter(p.Out, p.format, "csv")
	if err != nil {
		return err
	}
	out.NoHeaders = p.noHeaders
	report, err := p.read(ctx, name)
	if err != nil {
		return err
	}

	switch out.Format {
	case "csv":
		err = report.WriteCSV(p.Out, !p.noHeaders)
	case "json":
		err = out.JSON(report)
	case "yaml":
		err = out.YAML(report)
	default:
		err = out.Print(cli.NewListing(report.Components, reportColumns(), reportedName))
		p.printFailedRuns(report)
		p.printIncidents(report)
		p.printRange(report)
	}
	if err != nil {
		return err
	}

	if to, err := time.Parse(time.RFC3339Nano, p.to.Position); err == nil && to.After(report.To) {
		fmt.Fprintf(p.Err, "The report ends before --to, since nothing is known after %s.\n", report.To.Format(time.RFC3339Nano))
	}
	if name == "" && p.to.Text == "" {
		(&cli.GroupReader{Remote: p.Remote}).WarnOfBlindObservers(ctx)
	}
	if !report.RequestedFrom.IsZero() {
		return &cli.ExitError{Code: cli.ExitUnknown, Err: fmt.Errorf(
			"this report lacks the time before %s, which the server's index does not hold; "+
				"unless the archive has lost those records, ask for it with --to, or use `journald replay --summary`",
			report.From.Format(time.RFC3339Nano))}
	}
	if p.missesBeginning(report) {
		return cli.NotKnown(errors.New(cli.BeforeJournal(report.JournalBegan)))
	}
	return nil
}

// missesBeginning reports whether the user has asked about a time before the journal. The default of --from is no such question.
func (p *reportCommand) missesBeginning(r *api.Report) bool {
	return !r.JournalBegan.IsZero() && (p.from.Text != "" || r.JournalBegan.After(r.To))
}

// read repeats its request for as long as the server indexes more of the range.
func (p *reportCommand) read(ctx context.Context, name string) (*api.Report, error) {
	group, component, _ := strings.Cut(name, "/")
	query := cli.FilterQuery(group, component, cli.AnyKind)
	setIfNotEmpty(query, "from", p.from.Position)
	setIfNotEmpty(query, "to", p.to.Position)

	var last *api.Report
	for {
		report := &api.Report{}
		if err := p.Get(ctx, "/v1/report?"+query.Encode(), report); err != nil {
			return nil, err
		}
		// From is To until the index has reached the range.
		isStuck := last != nil && !report.From.Before(last.From) && report.From.Before(report.To)
		if !report.IsStillIndexing || isStuck {
			return report, nil
		}
		if last == nil {
			fmt.Fprintln(p.Err, "The server is reading older records.")
			if query.Has("from") { // the default follows from the end
				query.Set("from", report.RequestedFrom.Format(time.RFC3339Nano))
			}
			query.Set("to", report.To.Format(time.RFC3339Nano))
		}
		last = report
	}
}

func setIfNotEmpty(query url.Values, name, value string) {
	if value != "" {
		query.Set(name, value)
	}
}

func (p *reportCommand) printFailedRuns(r *api.Report) {
	for i := range r.Components {
		if c := &r.Components[i]; c.FailedRuns > 0 {
			fmt.Fprintf(p.Err, "The job %s had %s.\n", cli.Printable(reportedName(c)), cli.Plural(c.FailedRuns, "failed run"))
		} else if c.NeverStarted {
			fmt.Fprintf(p.Err, "The job %s has never started.\n", cli.Printable(reportedName(c)))
		}
	}
}

func (p *reportCommand) printIncidents(r *api.Report) {
	affected := map[string]int{}
	for i := range r.Components {
		for _, incident := range r.Components[i].Incidents {
			affected[incident]++
		}
	}
	for _, incident := range slices.Sorted(maps.Keys(affected)) {
		fmt.Fprintf(p.Err, "One incident affected %s: %s.\n", cli.Plural(affected[incident], "election"), cli.Printable(incident))
	}
}

func rangeText(from, to time.Time) string {
	return fmt.Sprintf("From %s to %s (UTC).", from.UTC().Format(time.RFC3339Nano), to.UTC().Format(time.RFC3339Nano))
}

func (p *reportCommand) printRange(r *api.Report) {
	text := rangeText(r.From, r.To)
	if !r.JournalBegan.IsZero() && !p.missesBeginning(r) {
		text += " The journal begins at " + r.JournalBegan.Format(time.RFC3339) + "."
	}
	from, fromErr := time.Parse(time.RFC3339Nano, p.from.Position)
	to, toErr := time.Parse(time.RFC3339Nano, p.to.Position)
	if fromErr == nil && toErr == nil && from.Equal(to) {
		text += " The range is empty: --from and --to are the same moment. A day or a month means its beginning."
	} else if len(r.Components) == 0 {
		text += " No election is known in this time."
	}
	fmt.Fprintln(p.Err, text)
}

func reportedName(c *api.ComponentReport) string { return c.Group + "/" + c.Component }

func reportColumns() []cli.Column[api.ComponentReport] {
	type figures = api.ComponentReport
	return []cli.Column[figures]{
		{Header: "COMPONENT", Cell: reportedName},
		{Header: "AVAILABILITY", Cell: func(c *figures) string { return formatAvailability(c.Availability, c.Unmeasured) }},
		{Header: "DOWNTIME", Cell: func(c *figures) string {
			if c.Unmeasured > 0 {
				return formatSeconds(c.Downtime) + "+"
			}
			return formatSeconds(c.Downtime)
		}},
		{Header: "OUTAGES", Wide: true, Cell: func(c *figures) string { return strconv.Itoa(c.Outages) }},
		{Header: "LONGEST", Cell: func(c *figures) string { return formatSeconds(c.LongestOutage) }},
		{Header: "LONGEST SINCE", Wide: true, Cell: func(c *figures) string {
			if c.LongestOutageSince.IsZero() {
				return "-"
			}
			return c.LongestOutageSince.Format(time.RFC3339)
		}},
		{Header: "UNOBSERVED", Cell: func(c *figures) string { return formatSeconds(c.Unobserved) }},
		{Header: "FAILOVERS", Cell: func(c *figures) string { return strconv.Itoa(c.Failovers) }},
		{Header: "HANDOVERS", Cell: func(c *figures) string { return strconv.Itoa(c.Handovers) }},
		{Header: "UNCLEAR", Cell: func(c *figures) string { return strconv.Itoa(c.Unclear) }},
		{Header: "CAUSES", Cell: func(c *figures) string { return cli.OrDash(c.CausesText()) }},
		{Header: "UNHEALTHY", Cell: func(c *figures) string { return formatSeconds(c.Unhealthy) }},
	}
}

// formatAvailability marks the figure as an upper bound if some leaders have stopped at an unknown time.
func formatAvailability(percent *float64, unmeasured int) string {
	switch {
	case percent == nil:
		return "-"
	case unmeasured > 0:
		return fmt.Sprintf("≤%.3f%%", *percent)
	}
	return fmt.Sprintf("%.3f%%", *percent)
}

func formatSeconds(seconds float64) string {
	d := time.Duration(seconds * float64(time.Second))
	if d < time.Millisecond {
		return d.Round(time.Microsecond).String() // any downtime is more than 0s
	}
	return cli.FormatDuration(d)
}
