package main

import (
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
)

// helpWidth is the width of help texts, in columns.
const helpWidth = 80

// wrapHelp wraps the help of a command and its subcommands at [helpWidth].
// Names, examples and indented lines are unchanged.
func wrapHelp(c *cobra.Command) {
	if !c.HasParent() {
		template := strings.ReplaceAll(c.UsageTemplate(), ".FlagUsages ", ".FlagUsagesWrapped 80 ")
		c.SetUsageTemplate(template)
	}
	c.Long = wrapText(c.Long, helpWidth)
	for _, sub := range c.Commands() {
		wrapHelp(sub)
	}
}

// wrapIndented wraps text with a hanging indent. The first line is not
// indented, because the caller has already printed that many columns of it.
func wrapIndented(columns int, text string) string {
	return strings.ReplaceAll(wrapText(text, helpWidth-columns), "\n",
		"\n"+strings.Repeat(" ", columns))
}

// wrapText reflows paragraphs into lines of at most width runes. A longer word
// gets a line to itself. Blank and indented lines end a paragraph and are kept
// as they are, which preserves tables and examples.
func wrapText(text string, width int) string {
	var lines []string
	inParagraph := false // words may be added to the last line
	for line := range strings.SplitSeq(text, "\n") {
		if line == "" || strings.HasPrefix(line, " ") {
			lines = append(lines, line)
			inParagraph = false
			continue
		}
		for word := range strings.FieldsSeq(line) {
			last := len(lines) - 1
			if inParagraph && fitsOnLine(lines[last], word, width) {
				lines[last] += " " + word
				continue
			}
			lines = append(lines, word)
			inParagraph = true
		}
	}
	return strings.Join(lines, "\n")
}

// fitsOnLine reports whether line has room for a space and word.
func fitsOnLine(line, word string, width int) bool {
	return utf8.RuneCountInString(line)+1+utf8.RuneCountInString(word) <= width
}
