package cli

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

	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/spf13/cobra"
)

// Listing is the result of a command, independent of the output format. A
// command declares its columns once and builds a listing with [NewListing]. A
// [Printer] then renders it in the format that the user chose with -o.
type Listing struct {
	Columns   []Heading
	Rows      []Row
	EmptyText string // message on standard error for an empty list
	Footnote  string // message on standard error after any list
	AfterTime int    // number of columns that are newer than a watch's TIME, which keeps its place
}

// Heading is a [Column] without its cell function. It lets listing and printer
// do without a type parameter.
type Heading struct {
	Header        string
	Wide          bool
	TimeDependent bool
	minWidth      int
}

// Row is one value in a listing.
type Row struct {
	Name  string   // identifies the row; printed by -o name
	Cells []string // printed in tables
	Value any      // printed as JSON or YAML
}

// Column defines a table column for values of type T.
type Column[T any] struct {
	Header string
	Cell   func(*T) string

	// Wide restricts the column to -o wide.
	Wide bool
	// TimeDependent marks cells that change as time passes, such as an age.
	// --watch ignores them when it looks for changed rows.
	TimeDependent bool
	// MinWidth reserves space for later rows when the output is streamed.
	MinWidth int
}

// NewListing returns a listing. Each value needs a name, and a text for each
// column.
func NewListing[T any](values []T, columns []Column[T], name func(*T) string) *Listing {
	l := &Listing{}
	for _, c := range columns {
		l.Columns = append(l.Columns, Heading{
			Header:        c.Header,
			Wide:          c.Wide,
			TimeDependent: c.TimeDependent,
			minWidth:      c.MinWidth,
		})
	}

	for i := range values {
		r := Row{Name: name(&values[i]), Value: values[i]}
		for _, c := range columns {
			r.Cells = append(r.Cells, c.Cell(&values[i]))
		}
		l.Rows = append(l.Rows, r)
	}
	return l
}

// AddTime adds a column with the time of the rows at the end.
func (l *Listing) AddTime(at time.Time) {
	place := len(l.Columns) - l.AfterTime
	l.Columns = slices.Insert(l.Columns, place, Heading{Header: "TIME", TimeDependent: true})
	for i := range l.Rows {
		l.Rows[i].Cells = slices.Insert(l.Rows[i].Cells, place, at.UTC().Format(time.RFC3339))
	}
}

// Printer writes listings in the format of the flag -o.
type Printer struct {
	Out        io.Writer
	Format     string
	template   string // for the format json: print only what this JSONPath selects
	NoHeaders  bool   // no column headers at all
	OmitHeader bool   // no column headers, because they were printed before
	Streaming  bool   // more listings will follow
	widths     []int  // column widths so far; they only grow
}

func formats() []string { return []string{"table", "wide", "json", "jsonl", "yaml", "name"} }

// StreamFormats returns the formats for commands that print results while they
// are still reading the journal.
func StreamFormats() []string { return []string{"table", "json", "jsonl"} }

// AddOutputFlag adds the flag -o. own has formats that the command prints itself.
func AddOutputFlag(c *cobra.Command, format *string, own ...string) {
	known := append(formats(), own...)
	c.Flags().StringVarP(format, "output", "o", "table", strings.Join(known, ", ")+", "+JSONPathFormat)
	CompleteFlag(c, "output", cobra.FixedCompletions(known, NoFileCompletion))
}

// AddNoHeadersFlag adds the flag --no-headers.
func AddNoHeadersFlag(c *cobra.Command, noHeaders *bool) {
	c.Flags().BoolVar(noHeaders, "no-headers", false, "leave out the headers of the table")
}

// CheckFormat returns an error if a command does not support a value of -o.
func CheckFormat(format string, known ...string) error {
	if !slices.Contains(known, format) {
		return UsageError(fmt.Errorf("-o %s is not one of %s", format, strings.Join(known, ", ")))
	}
	return nil
}

// NewPrinter returns a printer for a value of -o. own is as in [AddOutputFlag].
func NewPrinter(out io.Writer, format string, own ...string) (*Printer, error) {
	return NewPrinterOf(out, format, append(formats(), own...))
}

// NewPrinterOf returns a printer for one of the known formats, or for a JSONPath.
func NewPrinterOf(out io.Writer, format string, known []string) (*Printer, error) {
	if template, ok := strings.CutPrefix(format, "jsonpath="); ok {
		_, err := parseJSONPath(template)
		return &Printer{Out: out, Format: "json", template: template}, err
	}
	if err := CheckFormat(format, append(known, JSONPathFormat)...); err != nil {
		return nil, err
	}
	return &Printer{Out: out, Format: format}, nil
}

// Print writes a listing in the printer's format.
func (p *Printer) Print(l *Listing) error {
	switch p.Format {
	case "json":
		return p.JSON(l.values())
	case "yaml":
		return p.YAML(l.values())
	case "jsonl":
		for _, r := range l.Rows {
			if err := WriteJSON(p.Out, r.Value, "\n"); err != nil {
				return err
			}
		}
		return nil
	case "name":
		for _, r := range l.Rows {
			fmt.Fprintln(p.Out, r.Name)
		}
		return nil
	}
	return p.Table(l)
}

func (l *Listing) values() []any {
	all := make([]any, len(l.Rows))
	for i, r := range l.Rows {
		all[i] = r.Value
	}
	return all
}

// WriteJSON writes a value as one line of JSON, followed by the text end.
func WriteJSON(out io.Writer, value any, end string) error {
	text, err := json.Marshal(value, json.Deterministic(true))
	if err == nil {
		_, err = fmt.Fprintf(out, "%s%s", EscapeJSON(text), end)
	}
	if err != nil {
		return fmt.Errorf("write JSON: %w", err)
	}
	return nil
}

// JSON writes a value as indented JSON, or what the JSONPath selects of it.
func (p *Printer) JSON(value any) error {
	text, err := json.Marshal(value, json.Deterministic(true), jsontext.WithIndent("  "))
	if err != nil {
		return fmt.Errorf("write JSON: %w", err)
	}
	if p.template != "" {
		return writeJSONPath(p.Out, p.template, text)
	}
	_, err = fmt.Fprintf(p.Out, "%s\n", EscapeJSON(text))
	return err
}

// EscapeJSON escapes the characters of a JSON text that could change a
// terminal's state or the order of the text: control characters and direction
// marks.
func EscapeJSON(text []byte) []byte {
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

// YAML writes a value as YAML, with the fields of its JSON form.
func (p *Printer) YAML(value any) error {
	text, err := json.Marshal(value, json.Deterministic(true))
	if err == nil {
		text, err = toYAML(text)
	}
	if err != nil {
		return fmt.Errorf("write YAML: %w", err)
	}
	_, err = p.Out.Write(text)
	return err
}

// ColumnGap is the number of spaces between two columns.
const ColumnGap = 2

// Table prints the columns of the format. They are at least as wide as in the
// earlier listings of the printer, so that rows that follow stay below their
// headers.
func (p *Printer) Table(l *Listing) error {
	if len(l.Rows) == 0 {
		return nil
	}

	var lines [][]string
	if !p.OmitHeader && !p.NoHeaders {
		var headers []string
		for _, c := range l.Columns {
			headers = append(headers, c.Header)
		}
		lines = append(lines, headers)
	}

	for _, r := range l.Rows {
		lines = append(lines, r.Cells)
	}

	p.measure(l, lines)
	var text strings.Builder
	for _, line := range lines {
		padding := "" // the last cell is not padded
		for i, cell := range line {
			if l.Columns[i].Wide && p.Format != "wide" {
				continue
			}
			text.WriteString(padding)
			cell = Printable(cell)
			text.WriteString(cell)
			padding = strings.Repeat(" ", p.widths[i]-utf8.RuneCountInString(cell)+ColumnGap)
		}
		text.WriteByte('\n')
	}

	if _, err := io.WriteString(p.Out, text.String()); err != nil {
		return fmt.Errorf("write the table: %w", err)
	}
	return nil
}

// measure widens the columns for more lines.
func (p *Printer) measure(l *Listing, lines [][]string) {
	if p.widths == nil {
		p.widths = make([]int, len(l.Columns))
	}
	for i, c := range l.Columns {
		if p.Streaming {
			p.widths[i] = max(p.widths[i], c.minWidth)
		}
		for _, line := range lines {
			p.widths[i] = max(p.widths[i], utf8.RuneCountInString(Printable(line[i])))
		}
	}
}

// OrDash returns s, or a dash if s is empty.
func OrDash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}

// FormatAge returns the time since at, or a dash if at is zero.
func FormatAge(at, now time.Time) string {
	if at.IsZero() {
		return "-"
	}
	return FormatDuration(now.Sub(at))
}

// FormatDuration returns a duration with at most two units.
func FormatDuration(d time.Duration) string {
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
