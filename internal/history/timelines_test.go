package history

import (
	"context"
	"errors"
	"log/slog"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/history/records"
	"github.com/leadership-journal/journald/internal/history/timeline"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/snapshot"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/view"
)

// monthOfTerms is a journal with a term for each hour of the last 30 days, and
// a snapshot for each day.
type monthOfTerms struct {
	Log
	Snapshots
	records  []journal.Record
	replays  atomic.Int32
	cut      atomic.Uint64
	failures int32 // number of replays that fail
}

// Follow implements [Log].
func (m *monthOfTerms) Follow(_ context.Context, from uint64, apply func([]journal.Record) error) error {
	if m.replays.Add(1) <= m.failures {
		return errors.New("no responders")
	}
	return apply(m.records[from-1:])
}

// Each implements [Reader], for the search of a time.
func (m *monthOfTerms) Each(_ context.Context, q records.Query, yield func(*journal.Record) bool) error {
	for i := 0; i < len(m.records) && (m.records[i].Time.Before(q.Since) || yield(&m.records[i])); {
		i++
	}
	return nil
}

// View implements [Snapshots].
func (m *monthOfTerms) View(_ context.Context, fits func(snapshot.Snapshot) bool) (*view.View, error) {
	n := len(m.records)
	for n > 0 && !fits(snapshot.Snapshot{Sequence: uint64(n), Time: m.records[n-1].Time}) {
		n -= 24
	}
	v := view.New()
	for i := range n {
		v.Apply(&m.records[i])
	}
	return v, nil
}

// restart returns the indexes of an instance that starts from the last snapshot.
func (m *monthOfTerms) restart(t *testing.T) *Timelines {
	v := view.New()
	for age := 30 * 24; age > 0; age-- {
		id, at := strconv.Itoa(age), time.Now().Add(-time.Duration(age)*time.Hour)
		e := journal.Event{
			ID: id, Source: "candidate/a", Group: "shop", Component: "web", Time: at,
			Data: &journal.Grant{Candidate: "a", Session: id},
		}
		raw, err := e.Encode()
		require.NoError(t, err)
		r := journal.NewRecord(v.Sequence()+1, at, journal.Subject("shop", "web", "grant"), raw)
		require.Equal(t, view.Applied, v.Apply(&r).Verdict)
		m.records = append(m.records, r)
	}
	indexes := &Timelines{
		views: NewViews(Sources{
			Log: m, Reader: m, Snapshots: m, Logger: slog.New(slog.DiscardHandler), Present: func(read func(*view.View)) { read(v) },
		}),
		lastCut:    m.cut.Load,
		extendLock: make(chan struct{}, 1),
	}
	indexes.beginLive()
	return indexes
}

func TestWarmUpIndexesTheLastWeek(t *testing.T) {
	for name, failures := range map[string]int32{"at once": 0, "after an outage": 3} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				month := &monthOfTerms{failures: failures}
				indexes := month.restart(t)
				indexes.warmUp(t.Context(), WarmUpDelay)
				require.Equal(t, failures+8, month.replays.Load(), "one replay for each day")

				week := timeline.Range{From: replay.Position{Time: time.Now().AddDate(0, 0, -7)}}
				index, err := indexes.ForRange(t.Context(), AllGroups, week, time.Now())
				require.NoError(t, err)
				lane := api.ComponentTimeline{Group: "shop", Component: "web"}
				index.FillLane(&lane, week)
				require.Len(t, lane.Terms, 7*24)
				require.Equal(t, failures+8, month.replays.Load(), "the request reads no records")
			})
		})
	}
}

func TestWarmUpWaitsForTheTakeover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), WarmUpDelay-time.Second)
		defer cancel()
		month := &monthOfTerms{}
		month.restart(t).warmUp(ctx, WarmUpDelay)
		require.Zero(t, month.replays.Load())
	})
}

// Each holds a view of all groups, which is most of a large server's memory.
func TestWarmUpGivesWayToAQuestion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		month := &monthOfTerms{}
		indexes := month.restart(t)
		slow := &stalledLog{Log: month}
		indexes.views.Log = slow
		go indexes.warmUp(t.Context(), WarmUpDelay)
		sleep.For(t.Context(), WarmUpDelay+time.Second)
		require.EqualValues(t, 1, slow.readers.Load())

		question, answered := context.WithCancel(t.Context())
		indexes.views.MakeRoom(question)
		require.Zero(t, slow.readers.Load(), "the step has ended")
		sleep.For(t.Context(), time.Hour+time.Second)
		require.Zero(t, slow.readers.Load())

		answered()
		sleep.For(t.Context(), WarmUpDelay)
		require.EqualValues(t, 1, slow.readers.Load())
	})
}

// stalledLog sends no records.
type stalledLog struct {
	Log
	readers atomic.Int32
}

// Follow implements [Log].
func (l *stalledLog) Follow(ctx context.Context, _ uint64, _ func([]journal.Record) error) error {
	l.readers.Add(1)
	defer l.readers.Add(-1)
	<-ctx.Done()
	return ctx.Err()
}

// Last implements [Log].
func (m *monthOfTerms) Last(context.Context) (uint64, error) { return uint64(len(m.records)), nil }

// The record after a range may tell of it, as that of journald's own downtime does.
func TestIndexForAReportGoesBeyondItsRange(t *testing.T) {
	month := &monthOfTerms{}
	indexes := month.restart(t)
	last := month.records[300]
	index, err := indexes.ForReport(t.Context(), AllGroups, month.records[290].Time, last.Time.Add(time.Second), time.Now())
	require.NoError(t, err)
	require.Equal(t, last.Sequence+1, index.Extent().End)
}

// A report that lacks its beginning advises to ask for the time before it.
func TestReportUpToTheStartOfAFullIndex(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		month := &monthOfTerms{}
		indexes, v := month.restart(t), view.New()
		indexes.live.Store(timeline.New(v, 100))
		for i := range month.records {
			indexes.Live().Add(&month.records[i], v.Apply(&month.records[i]))
		}
		require.True(t, indexes.Live().Extent().IsFull)

		to := indexes.Live().Extent().StartTime
		from := to.AddDate(0, 0, -2)
		index, err := indexes.ForReport(t.Context(), AllGroups, from, to, time.Now())
		require.NoError(t, err)
		report := index.Report([]api.ComponentReport{{Group: "shop", Component: "web"}}, from, to, nil)
		require.Zero(t, report.RequestedFrom)
		require.Equal(t, 48, report.Components[0].Unclear)
	})
}

func TestALargeIndexBeginsAgainAfterACut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		month := &monthOfTerms{}
		indexes := month.restart(t)
		go indexes.Run(t.Context(), WarmUpDelay)
		sleep.For(t.Context(), time.Hour+time.Second)
		first := indexes.Live()
		addTerms := func(n int) {
			indexes.views.Present(func(v *view.View) {
				for range n {
					r := month.records[0]
					r.Sequence, r.Time, r.Event.Time = v.Sequence()+1, time.Now(), time.Now()
					r.Event.ID = strconv.FormatUint(r.Sequence, 10)
					r.Event.Data = &journal.Grant{Candidate: "a", Session: r.Event.ID}
					first.Add(&r, v.Apply(&r))
				}
			})
		}

		addTerms(10)
		month.cut.Store(first.Extent().End)
		sleep.For(t.Context(), WarmUpDelay)
		require.Same(t, first, indexes.Live(), "it is small")

		cut := month.cut.Swap(0)
		addTerms(smallIndex)
		sleep.For(t.Context(), WarmUpDelay)
		require.Same(t, first, indexes.Live(), "nothing is cut")

		month.cut.Store(cut)
		sleep.For(t.Context(), WarmUpDelay)
		next := indexes.Live().Extent()
		require.Zero(t, next.Entries)
		require.Equal(t, first.Extent().End, next.End)
		require.False(t, next.IsFull, "it can grow backward")
	})
}
