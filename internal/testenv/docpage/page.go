// Package docpage runs the commands of the documentation as a reader would.
//
// A console block has commands after "$ ", each followed by lines that its
// output must contain, in this order. An ellipsis stands for any text. An sh
// block has commands only. Any other block is saved as a file if its first line
// is a comment with a file name.
package docpage

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Step is a command with its output, or a file with its content.
type Step struct {
	Command string
	File    string
	Text    string
}

var (
	codeBlock = regexp.MustCompile("(?ms)^```(\\w*)\n(.*?\n)```")
	fileName  = regexp.MustCompile(`^(?:#|//) ([\w-]+\.\w+)\n`)
)

// Read returns the steps of a page, or those below some of its headings.
func Read(tb testing.TB, page string, headings ...string) (steps []Step) {
	tb.Helper()
	text, err := os.ReadFile(page)
	require.NoError(tb, err)
	if len(headings) == 0 {
		steps = parse(string(text))
	}
	for _, heading := range headings {
		_, section, found := strings.Cut(string(text), "\n## "+heading+"\n")
		require.True(tb, found, "%s has no section %q", page, heading)
		section, _, _ = strings.Cut(section, "\n## ")
		steps = append(steps, parse(section)...)
	}
	require.NotEmpty(tb, steps, page)
	return steps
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

func parseCommands(body string, hasPrompts bool) (steps []Step) {
	for line := range strings.Lines(strings.ReplaceAll(body, "\\\n", "")) {
		command, isCommand := strings.CutPrefix(line, "$ ")
		if isCommand || !hasPrompts || len(steps) == 0 {
			steps = append(steps, Step{Command: strings.TrimSpace(command)})
		} else {
			steps[len(steps)-1].Text += line
		}
	}
	return steps
}

// matches reports whether output has the lines of want. The widths of columns
// don't count.
func matches(want, output string) bool {
	pattern := "(?m)"
	for line := range strings.Lines(want) {
		words := strings.Fields(strings.ReplaceAll(regexp.QuoteMeta(line), "…", ".*"))
		if len(words) > 0 {
			pattern += `^ *` + strings.Join(words, " +") + ` *$(?s:.*)`
		}
	}
	return regexp.MustCompile(pattern).MatchString(output)
}

// Generated checks that a file has a content, apart from the matches of the
// volatile patterns. Under `make generate` it writes an outdated file instead.
func Generated(tb testing.TB, file, content string, volatile ...*regexp.Regexp) {
	tb.Helper()
	stored, err := os.ReadFile(file)
	want, got := content, string(stored)
	for _, pattern := range volatile {
		want, got = pattern.ReplaceAllString(want, ""), pattern.ReplaceAllString(got, "")
	}
	if os.Getenv("JOURNALD_GENERATE") != "" && want != got {
		require.NoError(tb, os.WriteFile(file, []byte(content), 0o644))
		return
	}
	require.NoError(tb, err)
	require.Equal(tb, want, got, "%s is outdated: run `make generate`", file)
}
