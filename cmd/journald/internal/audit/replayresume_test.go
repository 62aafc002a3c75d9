package audit

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/replay"
)

func TestResumeCommandKeepsFlags(t *testing.T) {
	p := &replayCommand{Source: &cli.Source{File: "j.jsonl"}, format: "jsonl", longerThan: time.Second, after: 7}
	const command = "journald replay --file j.jsonl --longer-than 1s --after "
	require.Equal(t, command+"7 -o jsonl", p.resumeCommand(replay.Options{}, 0))
	require.Equal(t, command+"9 -o jsonl", p.resumeCommand(replay.Options{}, 9))
}

// The printed command has absolute times, so that its range stays the same.
func TestResumeCommand(t *testing.T) {
	p := &replayCommand{group: "g", component: "a b", format: "jsonl", only: []string{"gap"}, Source: &cli.Source{File: "it's.gz"}}
	o := replay.Options{From: replay.Position{Time: time.Date(2026, 8, 1, 3, 0, 0, 5, time.UTC)}, To: replay.Position{Sequence: 9}}
	require.Equal(t, `journald replay 'g/a b' --file 'it'\''s.gz' --from 2026-08-01T03:00:00.000000005Z --to seq:9 --only gap --after 7 -o jsonl`,
		p.resumeCommand(o, 7))
}
