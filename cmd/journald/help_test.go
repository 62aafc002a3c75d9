package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/test/testenv/virtual"
)

// everyCommand calls fn for each command and subcommand.
func everyCommand(c *cobra.Command, words []string, fn func(*cobra.Command, []string)) {
	fn(c, words)
	for _, sub := range c.Commands() {
		everyCommand(sub, append(words[:len(words):len(words)], sub.Name()), fn)
	}
}

// Help fits into 80 columns, and is the reference of each command that does something itself.
func TestHelp(t *testing.T) {
	root := newRoot(&cli.Process{}, new(bool))
	everyCommand(root, nil, func(c *cobra.Command, words []string) {
		help := call(t.Context(), "", nil, append(words, "--help")...)
		require.Zero(t, help.code, help.err)
		for line := range strings.Lines(help.out) {
			require.LessOrEqual(t, utf8.RuneCountInString(strings.TrimRight(line, "\n")), cli.HelpWidth, "journald %s --help: %s", words, line)
		}
		require.Equal(t, !c.HasParent(), strings.Contains(help.out, "--key-file string"), "only the root lists the global flags: %s", words)
		// The descriptions of Cobra's commands for completion contain their examples.
		if !c.HasSubCommands() && !c.Hidden && c.Parent().Name() != "completion" {
			require.NotEmpty(t, c.Long, words)
			require.True(t, c.Example != "" || c.IsAdditionalHelpTopicCommand(), words)
		}
	})
}

func TestHelpBeginsWithTheFirstDay(t *testing.T) {
	start, _, _ := strings.Cut(call(t.Context(), "", nil, "help").out, "Usage:")
	root := newRoot(&cli.Process{}, new(bool))
	var names []string
	for _, line := range regexp.MustCompile(`(?m)^  journald (\w+)`).FindAllStringSubmatch(start, -1) {
		c, _, err := root.Find(line[1:])
		require.NoError(t, err)
		names = append(names, c.Name())
	}
	require.Equal(t, []string{"demo", "serve", "get", "why", "check", "replay"}, names)
}

// The error for a missing argument names it, with an example.
func TestMissingArguments(t *testing.T) {
	named := 0
	everyCommand(newRoot(&cli.Process{}, new(bool)), nil, func(c *cobra.Command, words []string) {
		if !c.HasParent() || c.Name() == "publish" || c.Args == nil || c.Args(c, nil) == nil {
			return
		}
		named++
		r := call(t.Context(), "", nil, words...)
		require.Equal(t, cli.ExitUsage, r.code, words)
		require.Regexp(t, `^journald: [^ ]+ is missing: journald `+strings.Join(words, " ")+` [^ ]+.*; see .journald `+strings.Join(words, " ")+` --help.`, r.err)
	})
	require.Greater(t, named, 10)
}

// Each question in the help of journald is answered by the command beside it.
func TestExamplesInHelp(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		s := sealedJournal(t, "--data", t.TempDir())
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(dir, "other.yaml"), []byte("leaderlessAfter: 1h\n"), 0o600))
		s.must("checkpoint", "--save", filepath.Join(dir, "kept.note"))
		own := strings.NewReplacer("2026-08-01T03:12:00Z", time.Now().UTC().Format(time.RFC3339Nano), "1204", "3",
			"kept.note", filepath.Join(dir, "kept.note"), "other.yaml", filepath.Join(dir, "other.yaml"))
		virtual.Advance(time.Second)
		s.must("publish", "revoke", "demo/web", "session=S1", "reason=lost")
		virtual.Advance(time.Second)
		s.must("publish", "grant", "demo/web", "candidate=web-2", "session=S2", "--wait", "applied")

		answers := map[string]struct {
			code int
			says string
		}{
			"who led then?":                {cli.ExitOK, `demo/web confirmed web-1`},
			"was there always a leader?":   {cli.ExitUnknown, `demo/web: no leader for \S+ in total, in 1 gap`},
			"is this record unchanged?":    {cli.ExitOK, `^Record 3 is unchanged`},
			"is the journal unchanged?":    {cli.ExitOK, ``},
			"what if the policy differed?": {cli.ExitOK, ``},
		}
		help := s.must("--help")
		for _, example := range regexp.MustCompile(`(?m)^  journald (.*\S)  +(\S.*\?)$`).FindAllStringSubmatch(help, -1) {
			want, known := answers[example[2]]
			require.True(t, known, "nobody tries %q", example[0])
			delete(answers, example[2])
			r := s.run(strings.Fields(own.Replace(example[1]))...)
			require.Equal(t, want.code, r.code, "%s: %s", example[0], r.out+r.err)
			require.Regexp(t, want.says, cli.OneLine(r.out), example[0])
		}
		require.Empty(t, answers, "help does not say how to ask")
	})
}

func TestWrapText(t *testing.T) {
	long := strings.Repeat("word ", 20)
	require.Equal(t, strings.TrimSpace(strings.Repeat("word ", 16))+"\nword word word word and on\n\n  as  it is\nnew",
		cli.WrapText(long+"\nand on\n\n  as  it is\nnew", cli.HelpWidth))
}
