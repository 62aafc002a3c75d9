package operate

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/api/findings"
	"github.com/leadership-journal/journald/view"
)

// preview implements --dry-run for an operator's order, such as a transfer of
// leadership. The server evaluates the order against the current state without
// storing it. If it would refuse the order, the command exits with
// ExitNegative.
func (o *operatorCommand) preview(ctx context.Context, path string, body []byte) error {
	var r api.DryRun
	if err := o.post(ctx, path+"?dryRun=true", body, &r); err != nil {
		return err
	}
	if err := o.printPreview(&r); err != nil {
		return err
	}
	fmt.Fprintln(o.Err, "Nothing was stored.")
	if r.Verdict == view.Invalid {
		return cli.NegativeAnswer(cli.ErrReported)
	}
	return nil
}

// printPreview prints whether the order would be accepted, the decisions that
// it would trigger, and the resulting leader of each affected component.
func (o *operatorCommand) printPreview(r *api.DryRun) error {
	scope := r.Group
	if r.Component != "" {
		scope += "/" + r.Component
	}

	out, err := cli.NewPrinter(o.Out, o.format)
	if err != nil {
		return err
	}

	switch out.Format {
	case "json", "jsonl", "yaml", "name":
		return out.Print(&cli.Listing{Rows: []cli.Row{{Name: scope, Value: r}}})
	}

	w := tabwriter.NewWriter(o.Out, 0, 0, 2, ' ', 0)
	line := cli.NewLineWriter(w)
	line("Order", "%s %s, by %s", r.Kind, scope, r.Actor)
	if o.candidate != "" {
		line("Candidate", "%s", o.candidate)
	}

	line("Verdict", "%s", strings.TrimSuffix("it "+findings.DescribeVerdict(r.Verdict)+": "+r.Reason, ": "))
	for _, warning := range r.Warnings {
		line("Warning", "%s", warning)
	}
	refusal := r.Refusal
	if repeatsAdvice(r) {
		refusal.Advice = ""
	}
	if advice := o.advice(&refusal); advice != "" {
		line("Advice", "%s", advice)
	}

	for i := range r.Decisions {
		line("Decided", "%s", findings.DescribeDecision(&r.Decisions[i]))
	}

	for i := range r.PossibleLeaders {
		describeOutcome(line, r.Group, &r.PossibleLeaders[i])
	}
	return w.Flush()
}

// repeatsAdvice reports whether the lines about the candidates already contain
// the advice.
func repeatsAdvice(r *api.DryRun) bool {
	return slices.ContainsFunc(r.PossibleLeaders, func(p view.Outcome) bool {
		return slices.ContainsFunc(p.Chances, func(c view.Eligibility) bool {
			return strings.Contains(r.Advice, cli.EligibilityText(&c))
		})
	})
}

// describeOutcome prints the current leader and the next one, and for each
// candidate the reasons for which it can't lead.
func describeOutcome(line cli.LineWriter, group string, outcome *view.Outcome) {
	name := group + "/" + outcome.Component
	holderStays := outcome.Next != "" && outcome.Next == outcome.Holder
	if holderStays {
		line(name, "%s leads, and would stay", outcome.Holder)
	} else {
		line(name, "%s leads, %s would follow",
			cli.FirstNonEmpty(outcome.Holder, "nobody"), cli.FirstNonEmpty(outcome.Next, "nobody"))
	}
	for _, c := range outcome.Chances {
		line("  "+c.Candidate, "%s", cli.EligibilityText(&c))
	}
}
