// Package manpage writes the help of commands as manual pages.
//
// Cobra's own generator reads help texts as Markdown, which loses their tables
// and asterisks, and would link a Markdown parser into the program.
package manpage

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// WriteTree writes a page of section 1 for a command and for each visible
// command below it.
func WriteTree(c *cobra.Command, dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for _, sub := range subcommands(c) {
		if err := WriteTree(sub, dir); err != nil {
			return err
		}
	}
	return os.WriteFile(filepath.Join(dir, pageName(c)+".1"), []byte(render(c)), 0o644)
}

func subcommands(c *cobra.Command) (visible []*cobra.Command) {
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() {
			visible = append(visible, sub)
		}
	}
	return visible
}

func pageName(c *cobra.Command) string {
	return strings.ReplaceAll(c.CommandPath(), " ", "-")
}

// page accumulates the roff source of a manual page. It uses these requests and
// macros (see groff_man(7)):
//
//	.TH, .SH   title, section heading
//	.PP, .TP   paragraph, paragraph with a tag
//	.BR        alternating bold and roman text
//	.nf, .fi   start and end of preformatted text
//	.nh, .ad l no hyphenation, no justification
type page struct{ strings.Builder }

func render(c *cobra.Command) string {
	p := &page{}
	p.printf(`.TH "%s" 1 "" "%s %s"`, strings.ToUpper(pageName(c)), c.Root().Name(), c.Root().Version)
	p.printf(".nh\n.ad l\n.SH NAME\n%s \\- %s", pageName(c), c.Short)
	p.section("SYNOPSIS", c.UseLine())
	p.section("DESCRIPTION", cmp.Or(c.Long, c.Short))
	if c.HasAvailableSubCommands() {
		p.printf(".SH COMMANDS")
	}

	for _, sub := range subcommands(c) {
		p.printf(".TP\n.BR %s (1)\n\\&%s", pageName(sub), sub.Short)
	}

	p.flags("OPTIONS", c.NonInheritedFlags())
	p.flags("GLOBAL OPTIONS", c.InheritedFlags())
	p.section("EXAMPLES", c.Example)
	if c.HasParent() {
		p.printf(".SH SEE ALSO\n.BR %s (1)", pageName(c.Parent()))
	}
	return p.String()
}

// printf adds a line. The format is roff, and the arguments are plain text.
func (p *page) printf(format string, texts ...string) {
	args := make([]any, len(texts))
	for i, text := range texts {
		args[i] = escape(text)
	}
	fmt.Fprintf(p, format+"\n", args...)
}

// section adds a help text. Indented lines keep their layout.
func (p *page) section(title, text string) {
	if text == "" {
		return
	}

	p.printf(".SH %s", title)
	for line := range strings.SplitSeq(text, "\n") {
		switch {
		case line == "":
			p.printf(".PP")
		case line[0] == ' ' || line[0] == '\t':
			p.printf(".nf\n%s\n.fi", line)
		default:
			p.printf(`\&%s`, line) // \& keeps a leading dot from starting a request
		}
	}
}

func (p *page) flags(title string, flags *pflag.FlagSet) {
	if flags.HasAvailableFlags() {
		p.printf(".SH %s", title)
	}
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Hidden {
			return
		}

		names := "--" + f.Name
		if f.Shorthand != "" {
			names = "-" + f.Shorthand + ", " + names
		}

		value, usage := pflag.UnquoteUsage(f)
		switch f.DefValue {
		case "", "false", "0", "0s", "[]":
			// A zero default is not worth mentioning.
		default:
			usage += " (default " + f.DefValue + ")"
		}
		p.printf(".TP\n\\fB%s\\fR \\fI%s\\fR\n\\&%s", names, value, usage)
	})
}

// escape keeps roff from interpreting text, and from replacing the characters
// of commands by typographic ones.
func escape(text string) string {
	special := map[rune]string{'\\': `\e`, '-': `\-`, '\'': `\(aq`, '`': `\(ga`, '\n': " "}
	var b strings.Builder
	for _, r := range text {
		if r > unicode.MaxASCII {
			fmt.Fprintf(&b, `\[u%04X]`, r)
		} else {
			b.WriteString(cmp.Or(special[r], string(r)))
		}
	}
	return b.String()
}
