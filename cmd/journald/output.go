package main

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"github.com/spf13/cobra"
)

// listing is the result of a command, independent of the output format. A
// command declares its columns once and builds a listing with [newListing]. A
// [printer] then renders it in the format that the user chose with -o.
type listing struct {
	columns   []heading
	rows      []row
	emptyText string // message on standard error for an empty list
}

// heading is a [column] without its cell function. It lets listing and printer
// do without a type parameter.
type heading struct {
	header        string
	wide          bool
	timeDependent bool
	minWidth      int
}

// row is one value in a listing.
type row struct {
	name  string   // identifies the row; printed by -o name
	cells []string // printed in tables
	value any      // printed as JSON or YAML
}

// column defines a table column for values of type T.
type column[T any] struct {
	header string
	cell   func(*T) string

	// wide restricts the column to -o wide.
	wide bool
	// timeDependent marks cells that change as time passes, such as an age.
	// --watch ignores them when it looks for changed rows.
	timeDependent bool
	// minWidth reserves space for later rows when the output is streamed.
	minWidth int
}

// newListing returns a listing. Each value needs a name, and a text for each
// column.
func newListing[T any](values []T, columns []column[T], name func(*T) string) *listing {
	l := &listing{}
	for _, c := range columns {
		l.columns = append(l.columns, heading{
			header:        c.header,
			wide:          c.wide,
			timeDependent: c.timeDependent,
			minWidth:      c.minWidth,
		})
	}

	for i := range values {
		r := row{name: name(&values[i]), value: values[i]}
		for _, c := range columns {
			r.cells = append(r.cells, c.cell(&values[i]))
		}
		l.rows = append(l.rows, r)
	}
	return l
}

// addTime adds a column with the time of the rows at the end.
func (l *listing) addTime(at time.Time) {
	l.columns = append(l.columns, heading{header: "TIME", timeDependent: true})
	for i := range l.rows {
		l.rows[i].cells = append(l.rows[i].cells, at.UTC().Format(time.RFC3339))
	}
}

// printer writes listings in the format of the flag -o.
type printer struct {
	out        io.Writer
	format     string
	template   string // for the format json: print only what this JSONPath selects
	noHeaders  bool   // no column headers at all
	omitHeader bool   // no column headers, because they were printed before
	streaming  bool   // more listings will follow
	widths     []int  // column widths so far; they only grow
}

func formats() []string { return []string{"table", "wide", "json", "jsonl", "yaml", "name"} }

// streamFormats returns the formats for commands that print results while they
// are still reading the journal.
func streamFormats() []string { return []string{"table", "json", "jsonl"} }

// addOutputFlag adds the flag -o. own has formats that the command prints itself.
func addOutputFlag(c *cobra.Command, format *string, own ...string) {
	known := append(formats(), own...)
	c.Flags().StringVarP(format, "output", "o", "table", strings.Join(known, ", ")+", "+jsonPathFormat)
	completeFlag(c, "output", cobra.FixedCompletions(known, noFileCompletion))
}

func addNoHeadersFlag(c *cobra.Command, noHeaders *bool) {
	c.Flags().BoolVar(noHeaders, "no-headers", false, "leave out the headers of the table")
}

// checkFormat returns an error if a command does not support a value of -o.
func checkFormat(format string, known ...string) error {
	if !slices.Contains(known, format) {
		return usageError(fmt.Errorf("-o %s is not one of %s", format, strings.Join(known, ", ")))
	}
	return nil
}

func newPrinter(out io.Writer, format string, own ...string) (*printer, error) {
	return newPrinterOf(out, format, append(formats(), own...))
}

// newPrinterOf returns a printer for one of the known formats, or for a JSONPath.
func newPrinterOf(out io.Writer, format string, known []string) (*printer, error) {
	if template, ok := strings.CutPrefix(format, "jsonpath="); ok {
		_, err := parseJSONPath(template)
		return &printer{out: out, format: "json", template: template}, err
	}
	if err := checkFormat(format, append(known, jsonPathFormat)...); err != nil {
		return nil, err
	}
	return &printer{out: out, format: format}, nil
}

func (p *printer) print(l *listing) error {
	switch p.format {
	case "json":
		return p.json(l.values())
	case "yaml":
		return p.yaml(l.values())
	case "jsonl":
		for _, r := range l.rows {
			if err := writeJSON(p.out, r.value, "\n"); err != nil {
				return err
			}
		}
		return nil
	case "name":
		for _, r := range l.rows {
			fmt.Fprintln(p.out, r.name)
		}
		return nil
	}
	return p.table(l)
}

func (l *listing) values() []any {
	all := make([]any, len(l.rows))
	for i, r := range l.rows {
		all[i] = r.value
	}
	return all
}

// writeJSON writes a value as one line of JSON, followed by the text end.
func writeJSON(out io.Writer, value any, end string) error {
	text, err := json.Marshal(value, json.Deterministic(true))
	if err == nil {
		_, err = fmt.Fprintf(out, "%s%s", escapeJSON(text), end)
	}
	if err != nil {
		return fmt.Errorf("write JSON: %w", err)
	}
	return nil
}

func (p *printer) json(value any) error {
	text, err := json.Marshal(value, json.Deterministic(true), jsontext.WithIndent("  "))
	if err != nil {
		return fmt.Errorf("write JSON: %w", err)
	}
	if p.template != "" {
		return writeJSONPath(p.out, p.template, text)
	}
	_, err = fmt.Fprintf(p.out, "%s\n", escapeJSON(text))
	return err
}

// escapeJSON escapes the characters of a JSON text that could change a
// terminal's state or the order of the text: control characters and direction
// marks.
func escapeJSON(text []byte) []byte {
	isUnsafe := func(r rune) bool { return r >= 0x7f && !strconv.IsPrint(r) }
	if !bytes.ContainsFunc(text, isUnsafe) {
		return text
	}

	var out []byte
	for _, r := range string(text) {
		switch {
		case !isUnsafe(r):
			out = utf8.AppendRune(out, r)
		case r <= 0xffff:
			out = fmt.Appendf(out, `\u%04x`, r)
		default:
			high, low := utf16.EncodeRune(r)
			out = fmt.Appendf(out, `\u%04x\u%04x`, high, low)
		}
	}
	return out
}

func (p *printer) yaml(value any) error {
	text, err := json.Marshal(value, json.Deterministic(true))
	if err == nil {
		text, err = toYAML(text)
	}
	if err != nil {
		return fmt.Errorf("write YAML: %w", err)
	}
	_, err = p.out.Write(text)
	return err
}

// columnGap is the number of spaces between two columns.
const columnGap = 2

// table prints the columns of the format. They are at least as wide as in the
// earlier listings of the printer, so that rows that follow stay below their
// headers.
func (p *printer) table(l *listing) error {
	if len(l.rows) == 0 {
		return nil
	}

	var lines [][]string
	if !p.omitHeader && !p.noHeaders {
		var headers []string
		for _, c := range l.columns {
			headers = append(headers, c.header)
		}
		lines = append(lines, headers)
	}

	for _, r := range l.rows {
		lines = append(lines, r.cells)
	}

	p.measure(l, lines)
	var text strings.Builder
	for _, line := range lines {
		padding := "" // the last cell is not padded
		for i, cell := range line {
			if l.columns[i].wide && p.format != "wide" {
				continue
			}
			text.WriteString(padding)
			cell = printable(cell)
			text.WriteString(cell)
			padding = strings.Repeat(" ", p.widths[i]-utf8.RuneCountInString(cell)+columnGap)
		}
		text.WriteByte('\n')
	}

	if _, err := io.WriteString(p.out, text.String()); err != nil {
		return fmt.Errorf("write the table: %w", err)
	}
	return nil
}

// measure widens the columns for more lines.
func (p *printer) measure(l *listing, lines [][]string) {
	if p.widths == nil {
		p.widths = make([]int, len(l.columns))
	}
	for i, c := range l.columns {
		if p.streaming {
			p.widths[i] = max(p.widths[i], c.minWidth)
		}
		for _, line := range lines {
			p.widths[i] = max(p.widths[i], utf8.RuneCountInString(printable(line[i])))
		}
	}
}

// orDash returns s, or a dash if s is empty.
func orDash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}

// formatAge returns the time since at, or a dash if at is zero.
func formatAge(at, now time.Time) string {
	if at.IsZero() {
		return "-"
	}
	return formatDuration(now.Sub(at))
}

// formatDuration returns a duration with at most two units.
func formatDuration(d time.Duration) string {
	switch d = max(d, 0); {
	case d < time.Second:
		return d.Round(time.Millisecond).String()
	case d < time.Minute:
		return d.Round(100 * time.Millisecond).String()
	case d < time.Hour:
		return fmt.Sprintf("%dm%ds", int(d.Minutes()), int(d.Seconds())%60)
	case d < 48*time.Hour:
		return fmt.Sprintf("%dh%dm", int(d.Hours()), int(d.Minutes())%60)
	}
	return fmt.Sprintf("%dd%dh", int(d.Hours())/24, int(d.Hours())%24)
}
