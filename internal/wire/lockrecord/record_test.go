package lockrecord_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/wire/lockrecord"
)

// TestParse has a record of each library.
func TestParse(t *testing.T) {
	for name, c := range map[string]struct {
		text string
		want lockrecord.Record
	}{
		"client-go": {
			`{"holderIdentity":"a_1","leaseDurationSeconds":15,"acquireTime":"2026-01-01T00:00:00Z","renewTime":"2026-01-01T00:00:02Z",` +
				`"leaderTransitions":3,"strategy":"","preferredHolder":""}`,
			lockrecord.Record{Holder: "a_1", Acquired: "2026-01-01T00:00:00Z", Renewed: "2026-01-01T00:00:02Z", Transitions: 3, Duration: 15 * time.Second},
		},
		"a Lease": {
			`{"holderIdentity":"a_1","leaseDurationSeconds":15,"acquireTime":"2026-01-01T00:00:00.000001Z",` +
				`"renewTime":"2026-01-01T00:00:02.000000Z","leaseTransitions":3}`,
			lockrecord.Record{Holder: "a_1", Acquired: "2026-01-01T00:00:00.000001Z", Renewed: "2026-01-01T00:00:02.000000Z", Transitions: 3, Duration: 15 * time.Second},
		},
		"fabric8 before 6.13": {
			`{"holderIdentity":"jm-1","leaseDuration":15.500000000,"acquireTime":"2026-01-01T00:00:00.000000Z",` +
				`"renewTime":"2026-01-01T00:00:05.000000Z","leaderTransitions":3}`,
			lockrecord.Record{Holder: "jm-1", Acquired: "2026-01-01T00:00:00.000000Z", Renewed: "2026-01-01T00:00:05.000000Z", Transitions: 3, Duration: 15500 * time.Millisecond},
		},
		"fabric8 since 6.13": {
			`{"holderIdentity":"jm-1","leaseDuration":"PT1M15.5S","acquireTime":"2026-01-01T00:00:00.000000Z",` +
				`"renewTime":"2026-01-01T00:00:05.000000Z","leaderTransitions":3}`,
			lockrecord.Record{Holder: "jm-1", Acquired: "2026-01-01T00:00:00.000000Z", Renewed: "2026-01-01T00:00:05.000000Z", Transitions: 3, Duration: 75500 * time.Millisecond},
		},
		"fabric8 after a release": {
			`{"leaseDuration":"PT1S","acquireTime":"2026-01-01T00:00:00.000000Z","renewTime":"2026-01-01T00:00:00.000000Z","leaderTransitions":3}`,
			lockrecord.Record{Acquired: "2026-01-01T00:00:00.000000Z", Renewed: "2026-01-01T00:00:00.000000Z", Transitions: 3, Duration: time.Second},
		},
		"Druid": {
			`{"holderIdentity":"http://10.0.0.1:8290","leaseDurationSeconds":60,"acquireTime":"20260101T000000.000Z",` +
				`"renewTime":"20260101T000005.123Z","leaderTransitions":0}`,
			lockrecord.Record{Holder: "http://10.0.0.1:8290", Acquired: "20260101T000000.000Z", Renewed: "20260101T000005.123Z", Duration: time.Minute},
		},
		"Python": {
			`{"holderIdentity": "py-1", "leaseDurationSeconds": "17", "acquireTime": "2026-01-01 00:00:00", "renewTime": "2026-01-01 00:00:05.274695"}`,
			lockrecord.Record{Holder: "py-1", Acquired: "2026-01-01 00:00:00", Renewed: "2026-01-01 00:00:05.274695", Duration: 17 * time.Second},
		},
		"nulls": {`{"holderIdentity":null,"leaseDurationSeconds":null,"acquireTime":null}`, lockrecord.Record{}},
	} {
		r, err := lockrecord.Parse([]byte(c.text))
		require.NoError(t, err, name)
		require.Equal(t, c.want, r, name)
	}
}

func TestParseInvalidRecord(t *testing.T) {
	for text, want := range map[string]string{
		``:                              "not a lock record",
		`[]`:                            "not a lock record",
		`{"holderIdentity":7}`:          "holderIdentity",
		`{"leaseDuration":"P1D"}`:       "how long it lasts",
		`{"leaseDuration":"1m"}`:        "how long it lasts",
		`{"leaseDuration":{}}`:          "how long it lasts",
		`{"leaseDurationSeconds":"PT"}`: "how long it lasts",
	} {
		_, err := lockrecord.Parse([]byte(text))
		require.ErrorContains(t, err, want, text)
	}
}

func TestParseTime(t *testing.T) {
	second := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for text, fraction := range map[string]time.Duration{
		"2026-01-02T03:04:05Z":             0,
		"2026-01-02T04:04:05.250000+01:00": 250 * time.Millisecond,
		"20260102T030405.250Z":             250 * time.Millisecond,
		"2026-01-02 03:04:05":              0,
		"2026-01-02 03:04:05.250000":       250 * time.Millisecond,
		"2026-01-02 04:04:05+01:00":        0,
		"2026-01-02T03:04:05":              0,
	} {
		at, ok := lockrecord.ParseTime(text)
		require.True(t, ok, text)
		require.Equal(t, second.Add(fraction), at, text)
	}
	_, ok := lockrecord.ParseTime("None")
	require.False(t, ok)
}

func FuzzParse(f *testing.F) {
	f.Add(`{"holderIdentity":"jm-1","leaseDuration":"PT1M15.5S","acquireTime":"x","leaderTransitions":3}`)
	f.Add(`{"holderIdentity":"jm-1","leaseDurationSeconds":15}`)
	f.Fuzz(func(t *testing.T, text string) {
		if r, err := lockrecord.Parse([]byte(text)); err != nil {
			require.Zero(t, r, "an invalid record has no fields")
		}
	})
}
