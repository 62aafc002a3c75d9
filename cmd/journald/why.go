package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/why"
)

// whyCommand has the options of `journald why`.
type whyCommand struct {
	*source
	candidate, format string
	at                whenFlag
}

func newWhy(r *remote) *cobra.Command {
	a := &whyCommand{}
	c := &cobra.Command{
		Use:   "why GROUP/COMPONENT",
		Short: "Explain who leads a component, and which records led to it",
		Long: "Explain who leads a component, and why targets show this leader. The answer is the\n" +
			"shortest chain of records that led to this state, with the effect of each record. With\n" +
			"--candidate, explain what keeps that candidate from leading.",
		Example: "  journald why flink-prod/restserver\n" +
			"  journald why flink-prod/restserver --at 2026-08-01T03:12:00Z\n" +
			"  journald why flink-prod/restserver --candidate jm-1\n" +
			"  journald why flink-prod/restserver --file journal.jsonl.gz --at seq:1200",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: completeComponent(r),
		RunE:              func(c *cobra.Command, args []string) error { return a.run(c.Context(), args[0]) },
	}
	a.source = addSource(c, r)
	c.Flags().StringVar(&a.candidate, "candidate", "", "explain why this candidate does not lead")
	c.Flags().Var(&a.at, "at", "state at `WHEN`: "+whenForms+" (default now)")
	c.Flags().StringVarP(&a.format, "output", "o", "table", "table, json, yaml")
	return c
}

func (a *whyCommand) run(ctx context.Context, name string) error {
	group, component, err := parseComponent(name)
	if err != nil {
		return err
	}
	if err := checkFormat(a.format, "table", "json", "yaml"); err != nil {
		return err
	}
	answer := a.fromServer
	if a.file != "" {
		answer = a.fromFile
	}
	got, err := answer(ctx, group, component)
	if err != nil {
		return err
	}
	out := &printer{out: a.out, format: a.format}
	switch a.format {
	case "json":
		return out.json(got)
	case "yaml":
		return out.yaml(got)
	}
	return a.print(got)
}

// fromServer gets the answer from the server.
func (a *whyCommand) fromServer(ctx context.Context, group, component string) (*why.Answer, error) {
	query := url.Values{}
	for key, value := range map[string]string{"candidate": a.candidate, "at": a.at.place} {
		if value != "" {
			query.Set(key, value)
		}
	}
	got := &why.Answer{}
	return got, a.get(ctx, componentPath(group, component)+"/why?"+query.Encode(), got)
}

// fromFile finds the answer in an exported file.
func (a *whyCommand) fromFile(ctx context.Context, group, component string) (*why.Answer, error) {
	at, err := parsePlace("at", &a.at, time.Now())
	if err != nil {
		return nil, err
	}
	inquiry, reader := why.NewFold(group, component), a.reader()
	progress := a.newProgress("why", reader.Last)
	var newest time.Time
	var last uint64
	err = reader.EachFast(ctx, 0, func(records []journal.Record) error {
		for i := range records {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			r := &records[i]
			if last = r.Sequence; r.Time.After(newest) {
				newest = r.Time
			}
			if !at.After(r.Sequence, newest) {
				inquiry.Add(r)
			}
			progress.advance(r.Sequence)
		}
		progress.print()
		return nil
	})
	if err := progress.interrupted(ctx, err, ""); err != nil {
		return nil, err
	}
	progress.clear()
	if at.Sequence > last || at.Time.After(newest) {
		return nil, usageError(fmt.Errorf("--at %s is after the newest record of %s: seq:%d, of %s", a.at.text, a.file, last,
			newest.Format(time.RFC3339)))
	}
	explain := inquiry.Explain
	if a.candidate != "" {
		explain = func() (*why.Answer, error) { return inquiry.ExplainNot(a.candidate, at.Time) }
	}
	got, err := explain()
	if errors.Is(err, why.ErrUnknown) {
		return nil, negativeAnswer(err)
	}
	return got, err
}

// print prints the answer as text.
func (a *whyCommand) print(got *why.Answer) error {
	for _, p := range got.Points {
		fmt.Fprintln(a.out, wrapText(printable(oneLine(p.Says)), helpWidth))
	}
	if len(got.Chain) == 0 {
		return nil
	}
	fmt.Fprintln(a.out)
	fmt.Fprintf(a.out, entryFormat, "RECORD", "TIME", "EFFECT")
	for _, l := range got.Chain {
		fmt.Fprint(a.out, formatEntry(l.Sequence, l.Time, l.Matters))
		fmt.Fprintln(a.out, chainIndent+wrapIndented(len(chainIndent), printable(oneLine(l.Says)+" ("+cmp.Or(l.Sender, l.Source)+")")))
	}
	return nil
}

// chainIndent is the indentation for the second line about a record.
const chainIndent = "          "

// oneLine joins the lines of a text.
func oneLine(s string) string { return strings.Join(strings.Fields(s), " ") }
