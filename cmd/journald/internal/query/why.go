package query

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/words"
	"github.com/leadership-journal/journald/replay/why"
)

// whyCommand implements `journald why`, which explains how a component got its
// leader, or why a given candidate does not lead. Package why does the
// analysis, on the server or, for an exported file, in this process.
type whyCommand struct {
	*cli.Source
	candidate, format string
	at                cli.WhenFlag
}

func newWhy(r *cli.Remote) *cobra.Command {
	w := &whyCommand{}
	c := &cobra.Command{
		Use:   "why GROUP/COMPONENT",
		Short: "Explain who leads a component, since when and why",
		Long: "Explain who leads a component, what became of the leader before, and how long nobody led.\n" +
			"The records below are the evidence, and -o wide adds their whole ids and senders. With\n" +
			"--candidate, explain what keeps that candidate from leading.\n\n" +
			"The end of the name is enough if only one component has it.",
		Example: "  journald why flink-prod/restserver\n" +
			"  journald why kube-scheduler\n" +
			"  journald why flink-prod/restserver --at 2026-08-01T03:12:00Z\n" +
			"  journald why flink-prod/restserver --candidate jm-1\n" +
			"  journald why flink-prod/restserver --file journal.jsonl.gz --at seq:1200",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: cli.CompleteComponent(r),
		RunE: func(c *cobra.Command, args []string) error {
			return w.run(c.Context(), args[0])
		},
	}

	w.Source = cli.AddSource(c, r)
	c.Flags().StringVar(&w.candidate, "candidate", "", "explain why this candidate does not lead")
	c.Flags().Var(&w.at, "at", "state at `WHEN`: "+cli.WhenForms+" (default now)")
	c.Flags().StringVarP(&w.format, "output", "o", "table", "table, wide, json, yaml, "+cli.JSONPathFormat)
	return c
}

func (w *whyCommand) run(ctx context.Context, name string) error {
	out, err := cli.NewPrinterOf(w.Out, w.format, []string{"table", "wide", "json", "yaml"})
	if err != nil {
		return err
	}

	answer, err := w.fromOnePass(ctx, name)
	explain := func(name string) (err error) {
		if answer, err = w.explain(ctx, name); err == nil {
			noteChangeInSecond(ctx, w.Remote, &w.at, answer.Group, answer.Component)
		}
		return err
	}
	if errors.Is(err, why.ErrUnknown) {
		err = w.Answer(ctx, &cli.AsOfFlag{WhenFlag: w.at}, func() error { return evenIfDelisted(ctx, w.Remote, name, &w.at, explain) })
	}
	if err != nil {
		return err
	}

	switch out.Format {
	case "json":
		return out.JSON(answer)
	case "yaml":
		return out.YAML(answer)
	}
	return w.print(answer)
}

func (w *whyCommand) explain(ctx context.Context, name string) (*why.Answer, error) {
	group, component, err := cli.ParseComponent(name)
	if err != nil {
		return nil, err
	}
	query := url.Values{}
	for key, value := range map[string]string{"candidate": w.candidate, "at": w.at.Position} {
		if value != "" {
			query.Set(key, value)
		}
	}
	answer := &why.Answer{}
	return answer, w.Get(ctx, cli.ComponentPath(group, component)+"/why?"+query.Encode(), answer)
}

// fromOnePass explains the end of a file by the records of one group, which takes a sixth of the time.
// For any other question, and for a name that is short or delisted, its error wraps [why.ErrUnknown].
func (w *whyCommand) fromOnePass(ctx context.Context, name string) (*why.Answer, error) {
	group, component, _ := strings.Cut(name, "/")
	if info, err := os.Stat(w.File); err != nil || !info.Mode().IsRegular() || component == "" || w.at.Text+w.candidate != "" {
		return nil, why.ErrUnknown
	}
	var last journal.Record
	fold := why.NewFold(group, component)
	err := w.ReadFile(ctx, func(records []journal.Record) error {
		for i := range records {
			fold.Add(&records[i])
		}
		last = records[len(records)-1]
		return nil
	})
	if err != nil {
		return nil, err
	}
	answer, err := fold.Explain()
	if err == nil {
		answer.Sequence, answer.AsOf = last.Sequence, last.Time.UTC()
	}
	return answer, err
}

// print prints the conclusions, and then the chain of records behind them.
func (w *whyCommand) print(answer *why.Answer) error {
	isPresent := w.File == "" && w.at.Position == ""
	for _, line := range answer.Lines(time.Now(), isPresent) {
		fmt.Fprintln(w.Out, cli.WrapText(cli.Printable(cli.OneLine(line)), cli.HelpWidth))
	}

	if len(answer.Chain) == 0 {
		return nil
	}

	fmt.Fprintln(w.Out)
	var table cli.EntryTable
	for _, link := range answer.Chain {
		table = max(table, cli.EntryTableFor(link.Sequence))
	}
	fmt.Fprint(w.Out, table.Line("RECORD", "TIME", "EVIDENCE"))
	for _, link := range answer.Chain {
		text := words.ShortID(link.Says)
		if w.format == "wide" {
			text = link.Says + " (" + cmp.Or(link.Sender, link.Source) + "); " + link.Matters
		} else if role, _ := journal.SplitSource(link.Source); role == journal.RoleOperator || strings.HasSuffix(link.Sender, " (verified)") {
			text += " (" + link.Sender + ")"
		}
		fmt.Fprint(w.Out, table.Row(link.Sequence, link.Time, text))
	}
	return nil
}
