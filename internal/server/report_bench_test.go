package server_test

import (
	"context"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/stream"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/view"
)

// BenchmarkReportOfAWeek gets and decodes the report on 5,000 components, each of
// which changes its leader twice a day. One baseline is the first answer after a
// start from a snapshot, which has to index the week. The other is a replay of
// the same records from the log, which must have the same downtime.
func BenchmarkReportOfAWeek(b *testing.B) {
	week := weekOfTerms{components: 5000, terms: 14, end: time.Now().UTC().Add(-time.Minute)}
	h := prepare(b, "", week.size(), func(l *stream.Log) {
		require.NoError(b, l.Import(b.Context(), week, week.size(), func(bool, uint64) {}))
	})

	began := time.Now()
	report := h.wholeReport("from=-168h")
	cold := time.Since(began)
	var took []time.Duration
	for b.Loop() {
		began = time.Now()
		report = h.wholeReport("from=-168h")
		took = append(took, time.Since(began))
	}

	began = time.Now()
	timeline := replay.NewTimeline(replay.Options{From: replay.Position{Time: report.From}})
	require.ErrorIs(b, h.log.Follow(b.Context(), 1, func(batch []journal.Record) error {
		for i := range batch {
			require.NoError(b, timeline.Add(&batch[i]))
		}
		if timeline.View().Sequence() >= week.size() {
			return errRead
		}
		return nil
	}), errRead)
	summary, err := timeline.End(report.To)
	require.NoError(b, err)
	replayed := time.Since(began)

	require.Len(b, report.Components, week.components)
	var want, got float64
	for i := range report.Components {
		want += time.Duration(summary.Components[i].Leaderless).Seconds()
		got += report.Components[i].Downtime
	}
	require.Positive(b, want)
	require.InDelta(b, want, got, 0.001)

	slices.Sort(took)
	median := took[len(took)/2]
	b.ReportMetric(median.Seconds()*1000, "p50-ms")
	b.ReportMetric(took[len(took)-1].Seconds()*1000, "max-ms")
	b.ReportMetric(cold.Seconds()*1000, "cold-ms")
	b.ReportMetric(replayed.Seconds()*1000, "replay-ms")
	b.ReportMetric(median.Seconds()/replayed.Seconds(), "x-replay")
}

// weekOfTerms is a journal in which the components take turns to change their leader.
type weekOfTerms struct {
	components, terms int
	end               time.Time
}

// size counts a takeover, and for each term a grant, a confirm and, but for the last, a revoke.
func (w weekOfTerms) size() uint64 { return uint64(1 + w.components*(3*w.terms-1)) } //nolint:gosec // positive

// Each implements [replay.Source].
func (w weekOfTerms) Each(_ context.Context, from uint64, fn func([]journal.Record) error) (err error) {
	const week = 7 * 24 * time.Hour
	var sequence uint64
	add := func(source, group, component string, data journal.Data) {
		if sequence++; err != nil || sequence < from {
			return
		}
		at := w.end.Add(-week + week/time.Duration(w.size())*time.Duration(sequence)) //nolint:gosec // small
		e := journal.Event{ID: strconv.FormatUint(sequence, 10), Source: source, Group: group, Component: component, Time: at, Data: data}
		var raw []byte
		if raw, err = e.Encode(); err == nil {
			err = fn([]journal.Record{journal.NewRecord(sequence, at, journal.Subject(group, component, data.Kind()), raw)})
		}
	}

	add("projector/old", "_", "", &journal.Takeover{Instance: "old", Rules: view.Rules})
	for term := range w.terms {
		holder := "pod-" + strconv.Itoa(term)
		for n := range w.components {
			group, component := "team-"+strconv.Itoa(n%100), "service-"+strconv.Itoa(n)
			if term > 0 {
				reason := []string{"lost", "shutdown"}[term%2]
				add("candidate/"+holder, group, component, &journal.Revoke{Session: "pod-" + strconv.Itoa(term-1), Reason: reason})
			}
			add("candidate/"+holder, group, component, &journal.Grant{Candidate: holder, Session: holder})
			add("candidate/"+holder, group, component, &journal.Confirm{Candidate: holder, Session: holder, Address: holder, Attempt: 1})
		}
	}
	return err
}
