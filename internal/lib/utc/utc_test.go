package utc_test

import (
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/leadership-journal/journald/internal/lib/utc"
)

// FuzzParse compares the results with those of package time.
func FuzzParse(f *testing.F) {
	for _, text := range []string{
		"2026-12-17T05:54:13Z", "2026-12-17T05:54:13.5Z", "2026-12-17T05:54:13.123456789Z", "2026-12-17T05:54:13.120Z",
		"0000-01-01T00:00:00Z", "9999-12-31T23:59:59.999999999Z", "2024-02-29T00:00:00Z", "2026-02-29T00:00:00Z",
		"2026-00-01T00:00:00Z", "2026-13-01T00:00:00Z", "2026-01-00T00:00:00Z", "2026-01-32T00:00:00Z", "2026-01-01T24:00:00Z",
		"2026-01-01T00:60:00Z", "2026-01-01T00:00:60Z", "2026-01-01T00:00:00.Z", "2026-01-01T00:00:00,5Z", "2026-01-01T00:00:00.1234567890Z",
		"2026-01-01T00:00:00+01:00", "2026-01-01T00:00:00", "2026-01-01 00:00:00Z", "2026-01-01t00:00:00z", "2026-01-01T00:00:00.12x4Z", "", "Z",
		string(make([]byte, len("2026-01-01T00:00:00"))) + "Z", "0001-01-01T00:00:00Z",
	} {
		f.Add(text)
	}
	inUTC := regexp.MustCompile(`^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,9})?Z$`)
	f.Fuzz(func(t *testing.T, text string) {
		want, err := time.Parse(time.RFC3339Nano, text)
		got, ok := utc.Parse([]byte(text))
		require.Equal(t, err == nil && inUTC.MatchString(text), ok, text)
		if ok {
			require.Equal(t, want, got)
		}
		var parser utc.Parser
		for _, previous := range []string{"", text, "2026-12-17T05:54:13.5Z"} {
			_, _ = parser.Parse([]byte(previous))
			second, secondOK := parser.Parse([]byte(text))
			require.Equal(t, ok, secondOK, text)
			if ok {
				require.Equal(t, want, second)
			}
		}
	})
}

func TestParseFormattedTimes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := time.Unix(rapid.Int64Range(-62167219200, 253402300799).Draw(t, "seconds"), rapid.Int64Range(0, 999_999_999).Draw(t, "nanoseconds")).UTC()
		got, ok := utc.Parse(want.AppendFormat(nil, time.RFC3339Nano))
		require.True(t, ok)
		require.Equal(t, want, got)
	})
}
