package main

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/replay"
)

// timelinePrinter prints the entries of a timeline while the journal is read.
// It does not keep them.
type timelinePrinter struct {
	command       *replayCommand
	options       replay.Options
	entries       int  // number of entries
	withoutGroup  int  // number of entries that have no group
	headerPrinted bool // the header of the table was printed
}

// printFunc returns the function that prints an entry, or nil if only the
// summary is printed.
func (t *timelinePrinter) printFunc() func(*replay.Entry) error {
	emit := t.printRow
	switch {
	case t.command.summary:
		return nil
	case t.command.format == "json":
		emit = t.printElement
	case t.command.format == "jsonl":
		emit = t.printJSONLine
	case t.command.gaps:
		emit = t.printGap
	}
	return func(e *replay.Entry) error {
		if t.entries++; e.Group == "" { // a takeover concerns all groups
			t.withoutGroup++
		}
		if e.Sequence <= t.command.after && !e.Open {
			return nil // this entry was printed before an interruption
		}
		return emit(e)
	}
}

// printJSONLine prints an entry for -o jsonl.
func (t *timelinePrinter) printJSONLine(e *replay.Entry) error {
	return writeJSON(t.command.out, e, "\n")
}

// printElement prints an entry of the document for -o json.
func (t *timelinePrinter) printElement(e *replay.Entry) error {
	before := ",\n"
	if t.entries == 1 {
		before = "{\"entries\": [\n"
	}
	if _, err := io.WriteString(t.command.out, before); err != nil {
		return fmt.Errorf("write an entry: %w", err)
	}
	return writeJSON(t.command.out, e, "")
}

// entryFormat is the format of a row in the table: the sequence, the time and
// the description.
const entryFormat = "%-8s  %-20s  %s\n"

// formatEntry returns the row of a record. The description is wrapped in its
// column.
func formatEntry(sequence uint64, at time.Time, text string) string {
	const columns = len("SEQUENCE  2006-01-02T15:04:05Z  ")
	return fmt.Sprintf(entryFormat, strconv.FormatUint(sequence, 10), at.UTC().Format(time.RFC3339),
		wrapIndented(columns, printable(oneLine(text))))
}

// printRow prints a row of the table. The columns have fixed widths, because
// the later rows are not known yet.
func (t *timelinePrinter) printRow(e *replay.Entry) error {
	if !t.headerPrinted {
		t.headerPrinted = true
		fmt.Fprintf(t.command.out, entryFormat, "SEQUENCE", "TIME", "WHAT HAPPENED")
	}
	text := e.Says + causeText(e.Causes)
	if e.Sender != "" {
		text += " (" + e.Sender + ")"
	}
	// With a single component its name is not repeated.
	if t.options.Group == "" || t.options.Component == "" {
		if about := strings.Trim(e.Group+"/"+e.Component, "/"); about != "" {
			text = about + ": " + text
		}
	}
	if _, err := io.WriteString(t.command.out, formatEntry(e.Sequence, e.Time, text)); err != nil {
		return fmt.Errorf("write an entry: %w", err)
	}
	return nil
}

// causeText describes the records that have caused an entry. Those with the
// same description are combined.
func causeText(causes []replay.Cause) string {
	var words []string
	for rest := causes; len(rest) > 0; {
		says, sequences := rest[0].Says, []string(nil)
		for len(rest) > 0 && rest[0].Says == says {
			sequences, rest = append(sequences, strconv.FormatUint(rest[0].Sequence, 10)), rest[1:]
		}
		words = append(words, strings.Join(sequences, ", ")+": "+says)
	}
	if len(words) == 0 {
		return ""
	}
	return " (because of " + strings.Join(words, "; ") + ")"
}

// printPartial prints the result up to an interruption, and says that it is
// partial. It is only for output that the user can't continue with another
// command.
func (t *timelinePrinter) printPartial(timeline *replay.Timeline) error {
	if !t.command.isWholeRange() {
		return nil
	}
	s, err := timeline.End(time.Time{})
	if err != nil {
		return err
	}
	s.Partial = true
	switch {
	case t.command.format != "table":
	case s.Records == 0:
		fmt.Fprintln(t.command.out, "Interrupted before the start of the range.")
		return nil
	default:
		fmt.Fprintf(t.command.out, "Interrupted at %s. The following is the result up to then, not for the whole range.\n",
			s.To.UTC().Format(time.RFC3339))
	}
	return t.printSummary(s)
}

// printSummary prints the totals, and the end of a JSON document.
func (t *timelinePrinter) printSummary(s *replay.Summary) error {
	if s.Components == nil {
		s.Components = []replay.Totals{}
	}
	switch t.command.format {
	case "json":
		if t.entries == 0 {
			fmt.Fprint(t.command.out, "{\"entries\": [")
		}
		fmt.Fprint(t.command.out, "],\n\"summary\": ")
		text, err := json.Marshal(s, json.Deterministic(true), jsontext.WithIndent("  "))
		if err != nil {
			return fmt.Errorf("write JSON: %w", err)
		}
		_, err = fmt.Fprintf(t.command.out, "%s}\n", escapeJSON(text))
		return err
	case "jsonl":
		return writeJSON(t.command.out, map[string]any{"summary": s}, "\n")
	}
	if t.command.gaps {
		return t.printGapTotals(s)
	}
	if t.entries > 0 {
		fmt.Fprintln(t.command.out)
	}
	return t.printTotals(s)
}

// printTotals prints the table of totals for each component.
func (t *timelinePrinter) printTotals(s *replay.Summary) error {
	if len(s.Components) == 0 && t.entries == 0 {
		fmt.Fprintln(t.command.err, t.emptyText(s))
	}
	if len(s.Components) == 0 {
		return nil
	}
	w := tabwriter.NewWriter(t.command.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "COMPONENT\tTERMS\tGAPS\tLEADERLESS\tYIELDS\tDRIFT\tALERTS")
	for i := range s.Components {
		c := &s.Components[i]
		fmt.Fprintf(w, "%s\t%d\t%d\t%s\t%d\t%d\t%d\n", totalsName(c), c.Terms, c.Gaps, roundDuration(c.Leaderless),
			c.Yields, c.Drifts, c.Alerts)
	}
	if err := w.Flush(); err != nil {
		return fmt.Errorf("write the summary: %w", err)
	}
	for i := range s.Components {
		if text := extraTotals(&s.Components[i]); text != "" {
			fmt.Fprintln(t.command.out, wrapText(text, helpWidth))
		}
	}
	return nil
}

func totalsName(c *replay.Totals) string { return strings.Trim(c.Group+"/"+c.Component, "/") }

// extraTotals returns the totals that are not zero, of those that are zero for
// most components.
func extraTotals(c *replay.Totals) string {
	var words []string
	if c.Gaps > 1 {
		words = append(words, "the longest gap lasted "+roundDuration(c.LongestGap).String())
	}
	if c.Unconfirmed > 0 {
		words = append(words, fmt.Sprintf("an elected leader was not confirmed for %s", roundDuration(c.Unconfirmed)))
	}
	for _, n := range []struct {
		n  int
		of string
	}{{c.Overlaps, "overlap"}, {c.Holds, "hold"}, {c.Retries, "retried confirmation"}, {c.PushFailures, "failed write"}} {
		if n.n > 0 {
			words = append(words, plural(n.n, n.of))
		}
	}
	if len(c.Ignored) > 0 {
		words = append(words, plural(c.IgnoredTotal(), "record")+" without effect ("+ignoredText(c)+")")
	}
	if len(words) == 0 {
		return ""
	}
	return totalsName(c) + ": " + strings.Join(words, "; ") + "."
}

// ignoredText returns the number of records without effect, by verdict.
func ignoredText(c *replay.Totals) string {
	var words []string
	for verdict, n := range c.Ignored {
		words = append(words, string(verdict)+" "+strconv.Itoa(n))
	}
	slices.Sort(words)
	return strings.Join(words, ", ")
}

// emptyText returns the message for a result without entries.
func (t *timelinePrinter) emptyText(s *replay.Summary) string {
	prefix := "No"
	if t.options.Group != "" {
		prefix = strings.Trim(t.options.Group+"/"+t.options.Component, "/") + ": no"
	}
	switch {
	case s.Records == 0 && !s.From.Before(s.To):
		return "There are no records in this range."
	case t.command.gaps && slices.ContainsFunc(s.Components, func(c replay.Totals) bool { return c.Unmeasured > 0 }):
		return fmt.Sprintf("%s known time without a leader from %s to %s, but some ends of terms were recorded late.",
			prefix, s.From.UTC().Format(time.RFC3339), s.To.UTC().Format(time.RFC3339))
	case t.command.gaps:
		return fmt.Sprintf("%s time without a leader from %s to %s.", prefix, s.From.UTC().Format(time.RFC3339),
			s.To.UTC().Format(time.RFC3339))
	}
	return fmt.Sprintf("No matching entries from %s to %s.", s.From.UTC().Format(time.RFC3339), s.To.UTC().Format(time.RFC3339))
}

// roundDuration rounds to milliseconds, or to microseconds below one
// millisecond.
func roundDuration(d policy.Duration) policy.Duration {
	unit := time.Millisecond
	if time.Duration(d) < unit {
		unit = time.Microsecond
	}
	return policy.Duration(time.Duration(d).Round(unit))
}

// plural returns a number with its noun.
func plural[N int | uint64](n N, of string) string {
	if n == 1 {
		return "1 " + of
	}
	return fmt.Sprintf("%d %ss", n, of)
}
