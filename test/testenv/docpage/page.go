// Package docpage tests the documentation by running its commands as a reader
// would. [Read] turns the code blocks of a Markdown page into steps, and a
// [Shell] executes them.
//
// In a console block, each command follows "$ ". The lines below it must appear
// in its output, in this order, and an ellipsis matches any text within a line:
//
//	$ journald demo failover
//	2. journald elects web-….
//
// An sh block has commands only. Any other block is saved as a file if its
// first line is a comment with a file name, and is ignored otherwise.
package docpage

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Step is a command to run or a file to write.
type Step struct {
	Command string // the command line; empty for a file
	File    string // the name of the file; empty for a command
	Text    string // the expected output, or the content of the file
}

var (
	codeBlock  = regexp.MustCompile("(?ms)^```(\\w*)\n(.*?\n)```")
	subheading = regexp.MustCompile(`\n###? `)
	fileName   = regexp.MustCompile(`^(?:#|//) ([\w-]+\.\w+)\n`)
)

// Read returns the steps of the Markdown file page. If headings are given, it
// reads only those [Sections], in the given order. It fails the test
// if a section is missing or there are no steps.
func Read(tb testing.TB, page string, headings ...string) (steps []Step) {
	tb.Helper()
	text, err := os.ReadFile(page)
	require.NoError(tb, err)

	if len(headings) == 0 {
		steps = parse(string(text))
	}
	sections := Sections(string(text))
	for _, heading := range headings {
		section, found := sections[heading]
		require.True(tb, found, "%s has no section %q", page, heading)
		steps = append(steps, parse(section)...)
	}
	require.NotEmpty(tb, steps, page)
	return steps
}

// Sections returns the text between each heading of a page and the next, by the heading.
func Sections(page string) map[string]string {
	sections := map[string]string{}
	for _, section := range subheading.Split(strings.TrimPrefix(page, "# "), -1) {
		heading, body, _ := strings.Cut(section, "\n")
		sections[heading] = body
	}
	return sections
}

// Blocks returns the code blocks of a Markdown page that are in a language.
func Blocks(tb testing.TB, page, language string) (bodies []string) {
	tb.Helper()
	text, err := os.ReadFile(page)
	require.NoError(tb, err)
	for _, block := range codeBlock.FindAllStringSubmatch(string(text), -1) {
		if block[1] == language {
			bodies = append(bodies, block[2])
		}
	}
	return bodies
}

func parse(text string) (steps []Step) {
	for _, block := range codeBlock.FindAllStringSubmatch(text, -1) {
		language, body := block[1], block[2]
		if language == "console" || language == "sh" {
			steps = append(steps, parseCommands(body, language == "console")...)
		} else if name := fileName.FindStringSubmatch(body); name != nil {
			steps = append(steps, Step{File: name[1], Text: body})
		}
	}
	return steps
}

// parseCommands splits a code block into commands. A command continues after a
// backslash, and within single quotes. If hasPrompts is true, any other line
// without a prompt is expected output of the preceding command.
func parseCommands(body string, hasPrompts bool) (steps []Step) {
	for line := range strings.Lines(strings.ReplaceAll(body, "\\\n", "")) {
		command, isCommand := strings.CutPrefix(line, "$ ")
		last := len(steps) - 1
		switch {
		case last >= 0 && hasOpenQuote(steps[last].Command):
			steps[last].Command += "\n" + strings.TrimSuffix(line, "\n")
		case isCommand || !hasPrompts || last < 0:
			steps = append(steps, Step{Command: strings.TrimSpace(command)})
		default:
			steps[last].Text += line
		}
	}
	return steps
}

// hasOpenQuote reports whether a command ends within single quotes. An
// apostrophe in a trailing comment does not count.
func hasOpenQuote(command string) bool {
	command, _, _ = strings.Cut(command, " # ")
	return strings.Count(command, "'")%2 == 1
}

// matches reports whether output contains the lines of want, in order. Other
// lines may come between them. Any run of spaces matches any other, since the
// column widths of a table depend on its data.
func matches(want, output string) bool {
	const skipLines = `(?s:.*)`
	pattern := "(?m)"
	for line := range strings.Lines(want) {
		words := strings.Fields(strings.ReplaceAll(regexp.QuoteMeta(line), "…", ".*"))
		if len(words) > 0 {
			wholeLine := `^ *` + strings.Join(words, " +") + ` *$`
			pattern += wholeLine + skipLines
		}
	}
	return regexp.MustCompile(pattern).MatchString(output)
}

// CheckGeneratedFile fails the test if a generated file differs from content. Text that
// matches a volatile pattern is ignored on both sides. Under `make generate` it
// rewrites an outdated or missing file instead of failing.
func CheckGeneratedFile(tb testing.TB, file, content string, volatile ...*regexp.Regexp) {
	tb.Helper()
	stored, readErr := os.ReadFile(file)
	want, got := content, string(stored)
	for _, pattern := range volatile {
		want = pattern.ReplaceAllString(want, "")
		got = pattern.ReplaceAllString(got, "")
	}

	if os.Getenv("JOURNALD_GENERATE") != "" && want != got {
		require.NoError(tb, os.WriteFile(file, []byte(content), 0o644))
		return
	}
	require.NoError(tb, readErr)
	require.Equal(tb, want, got, "%s is outdated: run `make generate`", file)
}
