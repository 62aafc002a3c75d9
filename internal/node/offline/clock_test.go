//go:build !race

package offline

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"encoding/json/v2"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/view"
)

// withWrongClock returns five terms, with a record each second. The third and its neighbors' ends are misdated.
func withWrongClock(t *testing.T, start time.Time, step time.Duration) (records []journal.Record) {
	add := func(group, component string, data journal.Data) {
		n := len(records)
		e := journal.Event{ID: fmt.Sprint(n), Source: journal.SourceOf(data), Group: group, Component: component, Data: data}
		if n == 0 {
			e.Source = "projector/a"
		}
		raw, err := e.Encode()
		require.NoError(t, err)
		at := start.Add(time.Duration(n) * time.Second)
		if 6 <= n && n <= 9 {
			at = at.Add(step)
		}
		records = append(records, journal.NewRecord(uint64(n+1), at, e.Subject(), raw))
		require.NoError(t, records[n].Err)
	}
	add("_", "", &journal.Takeover{Instance: "a", Rules: view.Rules})
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		add("g", "web", &journal.Grant{Candidate: name, Session: name})
		add("g", "web", &journal.Confirm{Candidate: name, Session: name, Address: name, Attempt: 1})
		add("g", "web", &journal.Revoke{Candidate: name, Session: name, Reason: "lost"})
	}
	return records
}

func TestAnswersAfterAWrongClock(t *testing.T) {
	start := time.Now().Add(-time.Hour).Truncate(time.Second).UTC()
	end := start.Add(15 * time.Second)
	for _, step := range []time.Duration{9000 * time.Hour, -9000 * time.Hour} {
		records := withWrongClock(t, start, step)
		j, err := Open(t.Context(), func(fn func([]journal.Record) error) error { return fn(records) }, nil)
		require.NoError(t, err)
		var a answers
		var recent api.Failovers
		for path, into := range map[string]any{
			"groups/g/components/web/history": &a.History, "timeline": &a.Timeline, "report": &a.Report, "failovers?limit=2": &recent,
		} {
			response, err := (&http.Client{Transport: j}).Get("http://localhost/v1/" + path)
			require.NoError(t, err)
			require.NoError(t, json.UnmarshalRead(response.Body, into))
			require.NoError(t, response.Body.Close())
		}
		require.NoError(t, j.Close())

		require.Len(t, a.History.Terms, 5)
		for i, term := range a.History.Terms {
			bar := a.Timeline.Components[0].Terms[i]
			require.Equal(t, []time.Time{term.Since, term.ConfirmedAt, term.Ended}, []time.Time{bar.Since, bar.ConfirmedAt, bar.Ended}, step)
			require.WithinRange(t, term.Since, start, term.Ended, step)
			require.WithinRange(t, term.Ended, term.ConfirmedAt, end, step)
		}
		figures := a.Report.Components[0]
		require.InDelta(t, 13, figures.Led+figures.Downtime, 0, step)
		require.Equal(t, 5, figures.Failovers)
		require.Equal(t, []string{"e", "", "d", "e"},
			[]string{recent.Failovers[0].Previous, recent.Failovers[0].Leader, recent.Failovers[1].Previous, recent.Failovers[1].Leader})

		timeline := replay.NewTimeline(replay.Options{
			From: replay.Position{Time: end.Add(-2 * time.Second)}, To: replay.Position{Time: end}, Now: time.Now(),
		})
		for i := range records {
			require.NoError(t, timeline.Add(&records[i]))
		}
		summary, err := timeline.End(time.Time{})
		require.NoError(t, err)
		require.EqualValues(t, 3, summary.Records)
		require.Equal(t, end, summary.To)
	}
}
