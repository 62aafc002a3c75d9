package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/replay"
)

func TestResumeCommandKeepsFlags(t *testing.T) {
	p := &replayCommand{source: &source{file: "j.jsonl"}, format: "jsonl", longerThan: time.Second, after: 7}
	const command = "journald replay --file j.jsonl --longer-than 1s --after "
	require.Equal(t, command+"7 -o jsonl", p.resumeCommand(replay.Options{}, 0))
	require.Equal(t, command+"9 -o jsonl", p.resumeCommand(replay.Options{}, 9))
}
