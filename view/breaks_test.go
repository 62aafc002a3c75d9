package view_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/view"
)

// A wait of 30 s begins at 0, and journald is away for the same time in each period (rule Listening).
func TestBreaksDoNotAddUp(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		first, length, period, want time.Duration
		isShort                     bool
	}{
		"one restart":               {first: 20 * s, length: 5 * s, period: time.Hour, want: 55 * s},
		"one stall":                 {first: 20 * s, length: 3 * s, period: time.Hour, isShort: true, want: 33 * s},
		"a stall at the end":        {first: 29 * s, length: 3 * s, period: time.Hour, isShort: true, want: 34 * s},
		"a stall after the end":     {first: 31 * s, length: 3 * s, period: time.Hour, isShort: true, want: 30 * s},
		"a restart before":          {first: -20 * s, length: 5 * s, period: time.Hour, want: 30 * s},
		"a stall in each 20 s":      {first: 5 * s, length: 3 * s, period: 20 * s, isShort: true, want: 36 * s},
		"one second between stalls": {length: 3 * s, period: 4 * s, isShort: true, want: 124 * s},
		"a restart in each 20 s":    {first: 10 * s, length: 5 * s, period: 20 * s, want: 50 * s},
		"mostly down":               {first: 10 * s, length: 52 * s, period: 60 * s, want: 304 * s},
	} {
		t.Run(name, func(t *testing.T) {
			var breaks view.Breaks
			due := 30 * s
			for at := c.first; at < due || breaks == nil; at += c.period {
				breaks = breaks.With(view.Break{Since: epoch.Add(at), Until: epoch.Add(at + c.length), IsShort: c.isShort})
				due = breaks.Postpone(epoch, epoch.Add(30*s), 30*s).Sub(epoch)
			}
			require.Equal(t, c.want, due)
		})
	}
}

func TestRestartAfterAWaitHasItsOwnGrace(t *testing.T) {
	later := epoch.Add(time.Hour)
	breaks := view.Breaks{{Since: epoch, Until: epoch.Add(time.Second)}, {Since: later, Until: later}}
	require.Equal(t, later.Add(time.Minute), breaks.Postpone(epoch, epoch, time.Minute))
}

func TestMuteThatEndsInARestartWaitsForTheService(t *testing.T) {
	for back, isPaged := range map[string]bool{"grant a S2; confirm": false, "": true} {
		s := playScript(t, "grant a S1; confirm; mute until=@5m; revoke lost; wait 1m; decide; wait 10m; listen; wait 29s; decide")
		require.True(t, s.web().Alerts[0].IsMuted())
		require.NoError(t, s.Play(back+"; wait 1s; decide"))
		require.Equal(t, isPaged, len(s.web().Alerts) == 1 && !s.web().Alerts[0].IsMuted())
	}
}
