package audit

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/lib/nearest"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/replay/whatif"
)

// whatifCommand implements `journald whatif`, which tests a change of policy,
// such as a higher failure threshold, against recorded history. The journal's
// events are replayed under both policies, and the decisions are compared. In
// the report, Was refers to the journal's own policy and Would to the new one.
type whatifCommand struct {
	*cli.Remote
	source *cli.Source
	format string
	policy string
}

func newWhatif(r *cli.Remote) *cobra.Command {
	w := &whatifCommand{Remote: r}
	c := &cobra.Command{
		Use:   "whatif --policy FILE [GROUP]",
		Short: "Show the decisions that another policy would change",
		Long: "Apply another policy to the journal of a server or an exported file. Print the yields,\n" +
			"holds, alerts, grants and times without a leader that would differ. The file has the\n" +
			"format of `policy` in the configuration. Keys that it leaves out stay as in the journal.\n" +
			"With GROUP the policy is for that group, otherwise for all groups. You need the right\n" +
			"to read the whole group. Without the role auditor, name it, or an export is tried and refused.\n" +
			"  confirmWithin: 60s\n" +
			"  health: {failureThreshold: 5}\n\n" +
			"The events of services, observers and operators stay the same. Their reaction to another\n" +
			"decision is unknown, so all results after a component's first difference are estimates.\n" +
			"The journal does not have silences shorter than the recorded ones, nor expired leases\n" +
			"without an effect.\n\n" +
			"Exit codes: 0 without a difference, 1 with one.",
		Example: "  journald whatif --policy stricter.yaml flink-prod\n" +
			"  journald whatif --policy stricter.yaml --file journal.jsonl.gz -o json",
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: cli.CompleteGroupOrComponent(r),
		RunE: func(c *cobra.Command, args []string) error {
			return w.run(c.Context(), strings.Join(args, ""))
		},
	}

	w.source = cli.AddSource(c, r)
	c.Flags().StringVar(&w.policy, "policy", "", "YAML `FILE` with the other policy")
	c.Flags().StringVarP(&w.format, "output", "o", "table", "table, json, jsonl")
	cli.CompleteFlag(c, "output", cobra.FixedCompletions(cli.StreamFormats(), cli.NoFileCompletion))
	return c
}

func (w *whatifCommand) run(ctx context.Context, group string) error {
	if err := cli.CheckFormat(w.format, cli.StreamFormats()...); err != nil {
		return err
	}
	if group, component, _ := strings.Cut(group, "/"); component != "" {
		return cli.UsageError(fmt.Errorf("whatif needs a group: the outcome for %s depends on all of %s", component, group))
	}
	if w.policy == "" {
		return cli.UsageError(errors.New(
			"--policy FILE is missing; `journald config example` has all keys of a policy"))
	}

	overridePolicy, err := readPolicy(w.policy)
	if err != nil {
		return cli.UsageError(err)
	}

	reader := newOwnPart(w.source, group)
	progress := w.NewProgress("whatif", reader.Last)
	defer progress.Clear()

	records := progressSource{Source: reader, progress: progress}
	report, err := whatif.Run(ctx, records, whatif.Options{Group: group, Policy: overridePolicy})
	progress.Clear()
	if errors.Is(err, whatif.ErrUnknownGroup) {
		if reader.unknown != nil { // the simulation has not seen the other names
			err = fmt.Errorf("%w: %q%s", whatif.ErrUnknownGroup, group, nearest.Question(reader.unknown.Similar))
		}
		return cli.NegativeAnswer(err)
	}
	if err != nil {
		return progress.Finish(ctx, w.ExplainExportError(ctx, err, progress.Done), cli.NotResumable)
	}

	if err := w.print(&report); err != nil {
		return err
	}

	fmt.Fprintln(w.Err, cli.WrapText(whatifSummary(&report), cli.HelpWidth))
	if len(report.Components) > 0 {
		return cli.NegativeAnswer(cli.ErrReported)
	}
	return nil
}

// readPolicy reads a partial policy from file, and returns a function that lays
// it over a policy of the journal. Keys that the file omits keep their values.
func readPolicy(file string) (func(policy.Policy) (policy.Policy, error), error) {
	// Try the file on the defaults, to catch mistakes before the long replay.
	trial := policy.Default()
	overrides, err := config.Read(file, "journald config example", &trial)
	if err == nil {
		err = overrides.Err()
	}
	if err == nil {
		err = trial.Validate()
	}
	if err != nil {
		return nil, fmt.Errorf("invalid policy in %s: %w", file, err)
	}
	return func(p policy.Policy) (policy.Policy, error) {
		overrides.Into(&p)
		if err := p.Validate(); err != nil {
			return p, cli.UsageError(fmt.Errorf(
				"the policy in %s conflicts with the other keys of the journal's policy: %w",
				file, err))
		}
		return p, nil
	}, nil
}

func (w *whatifCommand) print(r *whatif.Report) error {
	p := &cli.Printer{Out: w.Out}
	switch w.format {
	case "json":
		return p.JSON(r)
	case "jsonl":
		for i := range r.Components {
			if err := cli.WriteJSON(w.Out, &r.Components[i], "\n"); err != nil {
				return err
			}
		}
		return nil
	}

	for i := range r.Components {
		printComponent(w.Out, &r.Components[i])
	}
	return nil
}

// printComponent prints the differences of one component.
func printComponent(out io.Writer, c *whatif.Component) {
	fmt.Fprint(out, cli.Printable(c.Name))
	if c.From != nil {
		fmt.Fprintf(out, ", an estimate from record %d on (%s)",
			c.From.After, c.From.Time.UTC().Format(time.RFC3339))
	}

	fmt.Fprintln(out)
	for _, d := range c.Differences {
		fmt.Fprintln(out, "  "+cli.WrapIndented(6, cli.Printable(differenceOf(&d))))
	}

	if c.More > 0 {
		fmt.Fprintf(out, "  and %d more\n", c.More)
	}

	was := time.Duration(c.Leaderless.Was)
	would := time.Duration(c.Leaderless.Would)
	if cli.FormatDuration(was) != cli.FormatDuration(would) {
		fmt.Fprintf(out, "  without a leader for %s instead of %s\n",
			cli.FormatDuration(would), cli.FormatDuration(was))
	}
}

// differenceOf returns a difference in words.
func differenceOf(d *whatif.Difference) string {
	switch {
	case d.Was == nil:
		return decisionAt(d.Would) + " is added"
	case d.Would == nil:
		return decisionAt(d.Was) + " is dropped"
	}

	shift, direction := d.Was.Time.Sub(d.Would.Time), "earlier"
	if shift < 0 {
		shift, direction = -shift, "later"
	}
	if shift == 0 {
		return fmt.Sprintf("%s, instead of after %d", decisionAt(d.Would), d.Was.After)
	}
	return fmt.Sprintf("%s, %s %s", decisionAt(d.Would), cli.FormatDuration(shift), direction)
}

func decisionAt(d *whatif.Decision) string {
	return fmt.Sprintf("%s after %d: %s", d.Time.UTC().Format(time.RFC3339), d.After, decisionName(d))
}

func decisionName(d *whatif.Decision) string {
	text := d.Kind + " " + d.Subject
	if d.To != "" {
		text += " to " + d.To
	}
	return text
}

// whatifSummary returns the totals, and the limits of the comparison.
func whatifSummary(r *whatif.Report) string {
	records := cli.Plural(r.Records, "record")
	text := records + ": no difference"
	if n := len(r.Components); n > 0 {
		text = records + ": differences"
		if r.Same > 0 {
			text += fmt.Sprintf(" for %d of %d components and groups", n, n+r.Same)
		}
	}

	for _, kind := range []string{"yield", "hold", "alert", "grant"} {
		if c := r.Counts[kind]; c.Was != c.Would {
			text += fmt.Sprintf("; %ss: %d instead of %d", kind, c.Would, c.Was)
		}
	}

	text += "."
	for _, kind := range []string{"yield", "hold", "alert", "grant"} {
		if c := r.Counts[kind]; c.Was != c.Recorded {
			text += fmt.Sprintf(
				"\nThe journal has %d %ss, but its own policy gives %d: "+
					"journald was not running, or its decision depended on "+
					"heartbeats, which the journal does not have.", c.Recorded, kind, c.Was)
		}
	}

	for _, missing := range r.Unknown {
		text += "\nNot compared, since the journal does not have it: " + missing + "."
	}
	return text +
		"\nThe reaction of services to another decision is unknown. " +
		"All results after a first difference are estimates."
}
