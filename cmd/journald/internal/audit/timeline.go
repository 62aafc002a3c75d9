package audit

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal/words"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/replay"
)

// timelinePrinter renders the output of `journald replay`: the entries of the
// timeline, such as terms and gaps without a leader, and then the totals for
// each component.
//
// Entries are printed as they are found and are never buffered. Tables
// therefore have fixed column widths, and the JSON document is written
// piecemeal: printElement opens it, and printSummary closes it.
type timelinePrinter struct {
	command       *replayCommand
	options       replay.Options
	entries       int            // entries so far, including those skipped by --after
	withoutGroup  int            // number of entries that have no group
	headerPrinted bool           // the header of the table of gaps was printed
	table         cli.EntryTable // of the last header for records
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
		t.entries++
		if e.Group == "" { // a takeover concerns all groups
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
	return cli.WriteJSON(t.command.Out, e, "\n")
}

// printElement prints an entry of the document for -o json.
func (t *timelinePrinter) printElement(e *replay.Entry) error {
	before := ",\n"
	if t.entries == 1 {
		before = "{\"entries\": [\n"
	}
	if _, err := io.WriteString(t.command.Out, before); err != nil {
		return fmt.Errorf("write an entry: %w", err)
	}
	return cli.WriteJSON(t.command.Out, e, "")
}

// printRow prints a row of the table. The later rows are not known yet, so
// one that needs more room begins with another header.
func (t *timelinePrinter) printRow(e *replay.Entry) error {
	if table := cli.EntryTableFor(e.Sequence); table > t.table {
		t.table = table
		fmt.Fprint(t.command.Out, table.Line("SEQUENCE", "TIME", "WHAT HAPPENED"))
	}

	text := words.ShortID(e.Says) + evidenceText(e.Causes)
	if e.Sender != "" {
		text += " (" + e.Sender + ")"
	}

	// With a single component its name is not repeated.
	if t.options.Group == "" || t.options.Component == "" {
		if about := strings.Trim(e.Group+"/"+e.Component, "/"); about != "" {
			text = about + ": " + text
		}
	}
	if _, err := io.WriteString(t.command.Out, t.table.Row(e.Sequence, e.Time, text)); err != nil {
		return fmt.Errorf("write an entry: %w", err)
	}
	return nil
}

// evidenceText names the records that caused an entry.
func evidenceText(causes []replay.Cause) string {
	var sequences []string
	for _, c := range causes {
		sequences = append(sequences, strconv.FormatUint(c.Sequence, 10))
	}
	if len(sequences) == 0 {
		return ""
	}
	return " (see " + strings.Join(sequences, ", ") + ")"
}

// printPartial prints the result up to an interruption, and says that it is
// partial. It is only for output that the user can't continue with another
// command.
func (t *timelinePrinter) printPartial(timeline *replay.Timeline) error {
	if !t.command.isWholeRange() {
		return nil
	}

	if timeline == nil { // the server's totals come only at the end
		if t.command.format == "table" {
			return nil
		}
		return t.printSummary(&replay.Summary{Partial: true})
	}

	s, err := timeline.End(time.Time{})
	if err != nil {
		return err
	}

	s.Partial = true
	switch {
	case t.command.format != "table":
		// JSON output has the field Partial instead of a message.
	case s.Records == 0:
		fmt.Fprintln(t.command.Out, "Interrupted before the start of the range.")
		return nil
	default:
		fmt.Fprintf(t.command.Out,
			"Interrupted at %s. The following is the result up to then, not for the whole range.\n",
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
			fmt.Fprint(t.command.Out, "{\"entries\": [")
		}
		fmt.Fprint(t.command.Out, "],\n\"summary\": ")
		text, err := json.Marshal(s, json.Deterministic(true), jsontext.WithIndent("  "))
		if err != nil {
			return fmt.Errorf("write JSON: %w", err)
		}
		_, err = fmt.Fprintf(t.command.Out, "%s}\n", cli.EscapeJSON(text))
		return err
	case "jsonl":
		return cli.WriteJSON(t.command.Out, map[string]any{"summary": s}, "\n")
	}

	if len(s.Components) > 0 && (t.command.summary || t.command.gaps && t.headerPrinted) { // emptyText has the range too
		defer fmt.Fprintln(t.command.Err, rangeText(s.From, s.To))
	}
	if t.command.gaps {
		return t.printGapTotals(s)
	}
	if t.entries > 0 {
		fmt.Fprintln(t.command.Out)
	}
	return t.printTotals(s)
}

// printTotals prints the table of totals for each component.
func (t *timelinePrinter) printTotals(s *replay.Summary) error {
	if len(s.Components) == 0 && t.entries == 0 {
		fmt.Fprintln(t.command.Err, t.emptyText(s))
	}
	if len(s.Components) == 0 {
		return nil
	}

	w := tabwriter.NewWriter(t.command.Out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "COMPONENT\tTERMS\tGAPS\tLEADERLESS\tYIELDS\tDRIFT\tALERTS\tUNKNOWN\tAVAILABILITY")
	unknownInGroup := map[string]policy.Duration{}
	for i := range s.Components {
		c := &s.Components[i]
		if c.Component == "" {
			unknownInGroup[c.Group] = c.Unobserved
		}
		unknown := max(c.Unobserved, unknownInGroup[c.Group])
		fmt.Fprintf(w, "%s\t%d\t%d\t%s\t%d\t%d\t%d\t%s\t%s\n",
			totalsName(c), c.Terms, c.Gaps, roundDuration(c.Leaderless),
			c.Yields, c.Drifts, c.Alerts, roundDuration(unknown), availability(c))
	}

	if err := w.Flush(); err != nil {
		return fmt.Errorf("write the summary: %w", err)
	}

	for i := range s.Components {
		if text := extraTotals(&s.Components[i]); text != "" {
			fmt.Fprintln(t.command.Out, cli.WrapText(text, cli.HelpWidth))
		}
	}
	return nil
}

// availability returns the share of the known time in which somebody led.
func availability(c *replay.Totals) string {
	return formatAvailability(api.Availability(time.Duration(c.Led), time.Duration(c.Leaderless)), c.Unmeasured)
}

func totalsName(c *replay.Totals) string { return strings.Trim(c.Group+"/"+c.Component, "/") }

// extraTotals returns a sentence with the rarer totals, which have no column in
// the table. It returns "" if they are all zero.
func extraTotals(c *replay.Totals) string {
	var parts []string
	if c.Gaps > 1 {
		parts = append(parts, "the longest gap lasted "+roundDuration(c.LongestGap).String())
	}
	if c.Unconfirmed > 0 {
		parts = append(parts,
			fmt.Sprintf("an elected leader was not confirmed for %s", roundDuration(c.Unconfirmed)))
	}

	counters := []struct {
		count int
		noun  string
	}{
		{c.Overlaps, "overlap"},
		{c.Holds, "hold"},
		{c.Retries, "retried confirmation"},
		{c.PushFailures, "failed write"},
	}

	for _, counter := range counters {
		if counter.count > 0 {
			parts = append(parts, cli.Plural(counter.count, counter.noun))
		}
	}

	if len(c.Ignored) > 0 {
		parts = append(parts,
			cli.Plural(c.IgnoredTotal(), "record")+" without effect ("+ignoredText(c)+")")
	}
	if len(parts) == 0 {
		return ""
	}
	return totalsName(c) + ": " + strings.Join(parts, "; ") + "."
}

// ignoredText returns the number of records without effect, by verdict.
func ignoredText(c *replay.Totals) string {
	var parts []string
	for verdict, n := range c.Ignored {
		parts = append(parts, string(verdict)+" "+strconv.Itoa(n))
	}
	slices.Sort(parts)
	return strings.Join(parts, ", ")
}

// EmptyText returns the message for a result without entries.
func (t *timelinePrinter) emptyText(s *replay.Summary) string {
	prefix := "No"
	if t.options.Group != "" {
		prefix = strings.Trim(t.options.Group+"/"+t.options.Component, "/") + ": no"
	}

	from := s.From.UTC().Format(time.RFC3339)
	to := s.To.UTC().Format(time.RFC3339)
	hasLateEnds := func(c replay.Totals) bool { return c.Unmeasured > 0 }
	switch {
	case s.Records == 0 && !s.From.Before(s.To):
		return "There are no records in this range."
	case t.command.gaps && slices.ContainsFunc(s.Components, hasLateEnds):
		return fmt.Sprintf(
			"%s known time without a leader from %s to %s, but some ends of terms were recorded late.",
			prefix, from, to)
	case t.command.gaps && len(s.Components) == 0:
		return fmt.Sprintf("The journal has no election from %s to %s, so nothing is known about leaders.", from, to)
	case t.command.gaps:
		return fmt.Sprintf("%s time without a leader from %s to %s.", prefix, from, to)
	}
	return fmt.Sprintf("No matching entries from %s to %s.", from, to)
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
