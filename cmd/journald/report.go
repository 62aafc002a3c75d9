package main

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/internal/api"
)

// reportCommand implements `journald report`. The server computes the figures
// from an index, so unlike `replay --summary` it reads no records.
type reportCommand struct {
	*source
	from, to  whenFlag
	format    string
	noHeaders bool
}

func newReport(r *remote) *cobra.Command {
	p := &reportCommand{}
	c := &cobra.Command{
		Use:   "report [GROUP[/COMPONENT]]",
		Short: "List availability, failovers and their causes, the worst first",
		Long: "List for each component how well it was led in a range of time, the worst first.\n\n" +
			"Downtime is the time without a leader, as in `journald replay --gaps`. Availability is the\n" +
			"share of the known time with a leader, so unobserved time counts for neither. A term ends\n" +
			"with a failover if its leader has failed, and with a handover if it has stepped down in\n" +
			"order. If the journal does not tell which, the end is unclear.\n\n" +
			"The exit code is 6 if the report lacks the beginning of the range.",
		Example: "  journald report --from 7d\n" +
			"  journald report flink-prod --from 2026-07-01 --to 2026-08-01 -o csv",
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: completeGroupOrComponent(r),
		RunE: func(c *cobra.Command, args []string) error {
			return p.answer(c.Context(), &asOfFlag{}, func() error {
				return r.withShortName(c.Context(), strings.Join(args, ""), func(name string) error { return p.run(c.Context(), name) })
			})
		},
	}
	p.source = addSource(c, r)
	c.Flags().SetNormalizeFunc(sinceAndUntil)
	c.Flags().Var(&p.from, "from", "since `WHEN`: 7d, "+whenForms+" (default a week before the end)")
	c.Flags().Var(&p.to, "to", "until `WHEN` (default now)")
	addOutputFlag(c, &p.format, "csv")
	addNoHeadersFlag(c, &p.noHeaders)
	return c
}

func (p *reportCommand) run(ctx context.Context, name string) error {
	out, err := newPrinter(p.out, p.format, "csv")
	if err != nil {
		return err
	}
	out.noHeaders = p.noHeaders
	report, err := p.read(ctx, name)
	if err != nil {
		return err
	}

	switch out.format {
	case "csv":
		err = report.WriteCSV(p.out, !p.noHeaders)
	case "json":
		err = out.json(report)
	case "yaml":
		err = out.yaml(report)
	default:
		err = out.print(newListing(report.Components, reportColumns(), reportedName))
		p.printIncidents(report)
		p.printRange(report)
	}
	if err != nil {
		return err
	}

	if name == "" && p.to.text == "" {
		(&groupReader{remote: p.remote}).warnOfBlindObservers(ctx)
	}
	if !report.RequestedFrom.IsZero() {
		return &exitError{code: exitUnknown, err: fmt.Errorf(
			"this report lacks the time before %s, which the server's index does not hold; "+
				"unless the archive has lost those records, ask for it with --to, or use `journald replay --summary`",
			report.From.Format(time.RFC3339Nano))}
	}
	return nil
}

// read repeats its request for as long as the server indexes more of the range.
func (p *reportCommand) read(ctx context.Context, name string) (*api.Report, error) {
	group, component, _ := strings.Cut(name, "/")
	query := filterQuery(group, component, anyKind)
	setIfNotEmpty(query, "from", p.from.position)
	setIfNotEmpty(query, "to", p.to.position)

	var last *api.Report
	for {
		report := &api.Report{}
		if err := p.get(ctx, "/v1/report?"+query.Encode(), report); err != nil {
			return nil, err
		}
		// From is To until the index has reached the range.
		isStuck := last != nil && !report.From.Before(last.From) && report.From.Before(report.To)
		if !report.IsStillIndexing || isStuck {
			return report, nil
		}
		if last == nil {
			fmt.Fprintln(p.err, "The server is reading older records.")
			query.Set("from", report.RequestedFrom.Format(time.RFC3339Nano))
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

func (p *reportCommand) printIncidents(r *api.Report) {
	affected := map[string]int{}
	for i := range r.Components {
		for _, incident := range r.Components[i].Incidents {
			affected[incident]++
		}
	}
	for _, incident := range slices.Sorted(maps.Keys(affected)) {
		fmt.Fprintf(p.err, "One incident affected %s: %s.\n", plural(affected[incident], "election"), printable(incident))
	}
}

func (p *reportCommand) printRange(r *api.Report) {
	text := fmt.Sprintf("From %s to %s.", r.From.Format(time.RFC3339), r.To.Format(time.RFC3339))
	if !r.JournalBegan.IsZero() {
		text += " The journal begins at " + r.JournalBegan.Format(time.RFC3339) + "."
	}
	if len(r.Components) == 0 {
		text += " No election is known in this time."
	}
	fmt.Fprintln(p.err, text)
}

func reportedName(c *api.ComponentReport) string { return c.Group + "/" + c.Component }

func reportColumns() []column[api.ComponentReport] {
	type figures = api.ComponentReport
	return []column[figures]{
		{header: "COMPONENT", cell: reportedName},
		{header: "AVAILABILITY", cell: func(c *figures) string { return formatPercent(c.Availability) }},
		{header: "DOWNTIME", cell: func(c *figures) string {
			if c.Unmeasured > 0 {
				return formatSeconds(c.Downtime) + "+"
			}
			return formatSeconds(c.Downtime)
		}},
		{header: "OUTAGES", wide: true, cell: func(c *figures) string { return strconv.Itoa(c.Outages) }},
		{header: "LONGEST", cell: func(c *figures) string { return formatSeconds(c.LongestOutage) }},
		{header: "LONGEST SINCE", wide: true, cell: func(c *figures) string {
			if c.LongestOutageSince.IsZero() {
				return "-"
			}
			return c.LongestOutageSince.Format(time.RFC3339)
		}},
		{header: "UNOBSERVED", cell: func(c *figures) string { return formatSeconds(c.Unobserved) }},
		{header: "FAILOVERS", cell: func(c *figures) string { return strconv.Itoa(c.Failovers) }},
		{header: "HANDOVERS", cell: func(c *figures) string { return strconv.Itoa(c.Handovers) }},
		{header: "UNCLEAR", cell: func(c *figures) string { return strconv.Itoa(c.Unclear) }},
		{header: "CAUSES", cell: func(c *figures) string { return orDash(c.CausesText()) }},
	}
}

func formatPercent(percent *float64) string {
	if percent == nil {
		return "-"
	}
	return fmt.Sprintf("%.3f%%", *percent)
}

func formatSeconds(seconds float64) string {
	d := time.Duration(seconds * float64(time.Second))
	if d < time.Millisecond {
		return d.Round(time.Microsecond).String() // any downtime is more than 0s
	}
	return formatDuration(d)
}
