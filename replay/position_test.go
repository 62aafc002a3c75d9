package replay_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/replay"
)

func TestParsePlace(t *testing.T) {
	now := time.Date(2026, time.August, 1, 10, 0, 0, 0, time.FixedZone("", 7200))
	for text, want := range map[string]replay.Position{
		"":                          {},
		"seq:1":                     {Sequence: 1},
		"seq:18446744073709551615":  {Sequence: 1<<64 - 1},
		"-15m":                      {Time: time.Date(2026, time.August, 1, 7, 45, 0, 0, time.UTC)},
		"2026-08-01T10:00:00.5Z":    {Time: time.Date(2026, time.August, 1, 10, 0, 0, 5e8, time.UTC)},
		"2026-08-01t10:00:00.5z":    {Time: time.Date(2026, time.August, 1, 10, 0, 0, 5e8, time.UTC)},
		"2026-08-01T10:00:00+24:00": {Time: time.Date(2026, time.July, 31, 10, 0, 0, 0, time.UTC)},
		"0000-01-01T00:00:00+01:00": {Time: time.Unix(0, 0).UTC()},
		"0001-01-01T00:00:00Z":      {Time: time.Unix(0, 0).UTC()},
		"-2000000h":                 {Time: time.Unix(0, 0).UTC()},
		"9999-12-31T23:59:59-01:00": {Time: time.Date(2262, time.January, 1, 0, 0, 0, 0, time.UTC)},
	} {
		got, err := replay.ParsePosition(text, now)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
	for _, text := range []string{"seq:", "seq:0", "seq:-1", "seq:18446744073709551616", "15m", "--15m", "-", "now", "10000-01-01T00:00:00Z"} {
		_, err := replay.ParsePosition(text, now)
		require.ErrorContains(t, err, "is not a ", text)
	}
}
