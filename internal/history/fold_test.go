package history

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"encoding/json/v2"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/history/records"
	"github.com/leadership-journal/journald/internal/history/timeline"
	"github.com/leadership-journal/journald/internal/sim"
	"github.com/leadership-journal/journald/internal/snapshot"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/test/testenv/generate"
	"github.com/leadership-journal/journald/test/testenv/scenariofiles"
	"github.com/leadership-journal/journald/test/testenv/scenariotest"
	"github.com/leadership-journal/journald/view"
)

// past is a journal in memory with snapshots, and an instance that has started from the last of them.
type past struct {
	Log
	Snapshots
	records   []journal.Record
	snapshots []storedSnapshot
	now       *view.View
	views     *Views
	replica   int // number of records that a read by subject knows
	read      int // number of records that were passed on
}

type storedSnapshot struct {
	snapshot.Snapshot
	restore func() (*view.View, error)
}

// newPast takes a snapshot every few records. Those among the first old records are of a release without a trail.
func newPast(t *testing.T, all []journal.Record, every, old int) *past {
	p := &past{records: all, now: view.New(), replica: len(all)}
	for i := range all {
		if p.now.Apply(&all[i]); (i+1)%every != 0 {
			continue
		}
		s, packed, err := snapshot.Pack(p.now, &all[i])
		require.NoError(t, err)
		restore := func() (*view.View, error) { return s.Unpack(packed) }
		if i < old {
			var text bytes.Buffer
			require.NoError(t, p.now.Snapshot(&text))
			restore = func() (*view.View, error) { return view.Restore(bytes.NewReader(text.Bytes())) }
		}
		p.snapshots = append(p.snapshots, storedSnapshot{s, restore})
		p.now, err = restore()
		require.NoError(t, err)
	}
	p.views = NewViews(Sources{
		Log: p, Reader: p, Snapshots: p, LastOn: p.lastOn, Logger: slog.New(slog.DiscardHandler),
		Present: func(read func(*view.View)) { read(p.now) },
	})
	return p
}

func (p *past) index(sequence uint64) int {
	i, _ := slices.BinarySearchFunc(p.records, sequence, func(r journal.Record, s uint64) int { return int(r.Sequence) - int(s) }) //nolint:gosec // below 2^53
	return i
}

func (p *past) Last(context.Context) (uint64, error) { return p.now.Sequence(), nil }

func (p *past) Read(_ context.Context, from uint64, limit int) ([]journal.Record, error) {
	rest := p.records[p.index(from):]
	return rest[:min(limit, len(rest))], nil
}

func (p *past) Follow(_ context.Context, from uint64, fn func([]journal.Record) error) error {
	for batch := range slices.Chunk(p.records[p.index(from):], 1) {
		p.read++
		if err := fn(batch); err != nil {
			return err
		}
	}
	return context.DeadlineExceeded
}

func (p *past) Each(_ context.Context, q records.Query, yield func(*journal.Record) bool) error {
	since := replay.Position{Time: q.Since, Floor: q.Floor, Ceiling: q.Ceiling}
	for i := p.index(q.From); i < len(p.records); i++ {
		r := &p.records[i]
		if since.Before(r.Sequence, r.Time) || (len(q.Subjects) > 0 && (i >= p.replica || !records.Matches(q.Subjects[0], r.Subject))) {
			continue
		}
		if p.read++; !yield(r) {
			break
		}
	}
	return nil
}

func (p *past) lastOn(_ context.Context, subject string) (uint64, error) {
	for i := range slices.Backward(p.records) {
		if records.Matches(subject, p.records[i].Subject) {
			return p.records[i].Sequence, nil
		}
	}
	return 0, nil
}

func (p *past) View(_ context.Context, fits func(snapshot.Snapshot) bool) (*view.View, error) {
	for _, s := range slices.Backward(p.snapshots) {
		if fits(s.Snapshot) {
			return s.restore()
		}
	}
	return view.New(), nil
}

func stored(t *testing.T, sequence uint64, at time.Time, e journal.Event) journal.Record {
	e.ID, e.Time = fmt.Sprint("id-", sequence), at
	raw, err := e.Encode()
	require.NoError(t, err)
	r := journal.NewRecord(sequence, at, journal.Subject(e.Group, e.Component, e.Data.Kind()), raw)
	require.NoError(t, r.Err)
	return r
}

func generated(t *testing.T, source generate.Source) (all []journal.Record) {
	require.NoError(t, source.Each(t.Context(), 1, func(batch []journal.Record) error {
		all = append(all, batch...)
		return nil
	}))
	return all
}

// beforeRestore is the number of records before the restore in a disturbed journal.
const beforeRestore = 400

// disturbed returns a journal with all that ties groups together: transfers that expire or outlast
// an instance, a restore, and, if it is wrong, a clock that leaps, stands still and steps back.
func disturbed(t *testing.T, seed uint64, hasWrongClock bool) []journal.Record {
	all, random := generated(t, generate.Source{Seed: seed, Records: 500, Groups: 4, Components: 2, InvalidEvery: 50}), rand.New(rand.NewPCG(seed, 1))
	shifts := []time.Duration{time.Minute, time.Hour, -time.Second, -5 * time.Second, -time.Minute, -time.Hour}
	if !hasWrongClock {
		shifts = shifts[:2]
	}
	var shift time.Duration
	var skipped uint64
	for i := 100; i < len(all); i++ {
		if random.IntN(25) == 0 {
			shift += shifts[random.IntN(len(shifts))]
		}
		r := &all[i]
		r.Sequence, r.Time = r.Sequence+skipped, r.Time.Add(shift)
		switch choice := random.IntN(60); {
		case i == beforeRestore:
			skipped = journal.AlignedAbove(journal.MinRestored) + 1 - r.Sequence
			restore := &journal.Restore{After: r.Sequence - 1, RootHash: "root"}
			*r = stored(t, r.Sequence+skipped, r.Time, journal.Event{Source: "projector/p", Group: "_", Data: restore})
		case choice == 0 && i > 250:
			*r = stored(t, r.Sequence, r.Time, sim.Takeover("p", "", r.Time))
		case choice < 8 && r.Err == nil && r.Event.Component != "":
			order := &journal.Transfer{Order: journal.Order{Actor: "o", Reason: "test"}}
			*r = stored(t, r.Sequence, r.Time, journal.Event{Source: "operator/o", Group: r.Event.Group, Component: r.Event.Component, Data: order})
		}
	}
	return all
}

func text(t *testing.T, value any) string {
	encoded, err := json.Marshal(value, json.Deterministic(true))
	require.NoError(t, err)
	return string(encoded)
}

func (p *past) anyGroup(random *rand.Rand) string {
	names := slices.Sorted(maps.Keys(p.now.Groups()))
	return append(names, "unknown")[random.IntN(max(len(names), 1))]
}

func (p *past) anyPosition(random *rand.Rand) replay.Position {
	r := &p.records[random.IntN(len(p.records))]
	if random.IntN(2) == 0 {
		return replay.Position{Sequence: r.Sequence}
	}
	return replay.Position{Time: r.Time.Add(time.Duration(random.IntN(2)) * time.Millisecond)}.In(p.now)
}

// checkView compares a group at a position with the fold of all records.
func (p *past) checkView(t *testing.T, group string, at replay.Position) {
	want := view.New()
	for i := 0; i < len(p.records) && !at.After(p.records[i].Sequence, p.records[i].Time); i++ {
		want.Apply(&p.records[i])
	}
	if slices.ContainsFunc(p.snapshots, func(s storedSnapshot) bool { return s.Sequence > want.Sequence() && !at.After(s.Sequence, s.Time) }) {
		return // the clock has shown that time twice
	}
	hv, err := p.views.at(t.Context(), group, at, time.Now().AddDate(100, 0, 0))
	require.NoError(t, err)
	describe := func(v *view.View) string {
		granted, instance := v.Projector()
		return text(t, []any{v.Sequence(), v.Time(), granted, instance, v.Rules(), v.ClockSteps(), v.Group(group)})
	}
	require.Equal(t, describe(want), describe(hv.view), "%s at %+v", group, at)
}

// checkRange compares a replay with one that gets all records.
func (p *past) checkRange(t *testing.T, o replay.Options) {
	var lines [2][]string
	emitTo := func(i int) replay.Options {
		o.Emit = func(e *replay.Entry) error {
			lines[i] = append(lines[i], text(t, e))
			return nil
		}
		return o
	}
	end := func(timeline *replay.Timeline, err error) *replay.Summary {
		s, err := timeline.End(replay.EndOfLive(o.To, err != nil, p.now.Time()))
		require.NoError(t, err)
		return s
	}
	whole := replay.NewTimeline(emitTo(0))
	var err error
	for i := 0; i < len(p.records) && err == nil; i++ {
		err = whole.Add(&p.records[i])
	}
	want := end(whole, err)

	r, err := p.views.Range(t.Context(), emitTo(1))
	require.NoError(t, err)
	if err = r.Each(t.Context(), r.Timeline.Add); err != nil {
		require.ErrorIs(t, err, replay.ErrRangeEnded)
	}
	got := end(r.Timeline, err)
	r.Count(got)
	require.Equal(t, append(lines[0], text(t, want)), append(lines[1], text(t, got)), "%+v", o)
}

// checkReport compares the index of a group with one of all records.
func (p *past) checkReport(t *testing.T, group string, from time.Time) {
	v := view.New()
	whole := timeline.New(v, maxIndexEntries)
	for i := range p.records {
		whole.Add(&p.records[i], v.Apply(&p.records[i]))
	}
	indexes := &Timelines{views: p.views, extendLock: make(chan struct{}, 1)}
	indexes.beginLive()
	own, err := indexes.ofGroup(t.Context(), group, replay.Position{Time: from})
	require.NoError(t, err)
	if own != nil {
		components := whole.Components(group, "")
		require.Equal(t, whole.Report(components, from, v.Time(), nil), own.Report(components, from, v.Time(), nil))
	}
}

func (p *past) check(t *testing.T, random *rand.Rand, rounds int, hasWrongClock bool) {
	for range rounds {
		group := p.anyGroup(random)
		p.checkView(t, group, p.anyPosition(random))
		if hasWrongClock { // a replay of all records has then no one answer for a time
			continue
		}
		o := replay.Options{Group: []string{group, group, AllGroups}[random.IntN(3)], Hindsight: random.IntN(2) == 0}
		bounds := []replay.Position{p.anyPosition(random), p.anyPosition(random), {}}
		o.From, o.To = bounds[random.IntN(2)*2], bounds[1+random.IntN(2)]
		p.checkRange(t, o)
	}
}

func TestAGroupIsThatOfTheWholeFold(t *testing.T) {
	for seed := range uint64(24) {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			random, hasWrongClock := rand.New(rand.NewPCG(seed, 2)), seed%2 == 1
			p := newPast(t, disturbed(t, seed, hasWrongClock), 60+random.IntN(200), []int{0, 0, 300}[seed%3])
			p.replica -= random.IntN(2) * 150
			p.check(t, random, 20, hasWrongClock)
			if !hasWrongClock {
				p.checkReport(t, p.anyGroup(random), p.records[random.IntN(len(p.records))].Time)
			}
		})
	}
}

func TestScenariosFromASnapshot(t *testing.T) {
	scenariofiles.Run(t, "*/*", func(t *testing.T, file string) {
		all := scenariotest.File(t, file)
		random := rand.New(rand.NewPCG(uint64(len(all)), 3))
		isWrong := !slices.IsSortedFunc(all, func(a, b journal.Record) int { return a.Time.Compare(b.Time) })
		newPast(t, all, len(all)/5+1, 0).check(t, random, 4, isWrong)
	})
}

func TestAGroupCostsItsOwnRecords(t *testing.T) {
	p := newPast(t, generated(t, generate.Source{Seed: 1, Records: 3000, Groups: 30, Components: 1}), 2000, 0)
	own := len(slices.DeleteFunc(slices.Clone(p.records), func(r journal.Record) bool { return r.Event.Group != "cluster-7" }))
	p.checkView(t, "cluster-7", replay.Position{Time: p.records[1900].Time})
	p.checkRange(t, replay.Options{Group: "cluster-7"})
	p.checkReport(t, "cluster-7", p.records[100].Time)
	require.Less(t, p.read, 3*own+10)

	p.read = 0
	p.checkRange(t, replay.Options{From: replay.Position{Sequence: 2500}})
	require.Less(t, p.read, 2000, "a range begins at a snapshot")
}

func TestALongHistoryIsOnePass(t *testing.T) {
	const terms = 2000
	var all []journal.Record
	var want, got []uint64
	for i := range uint64(terms) {
		grant := &journal.Grant{Candidate: "a", Session: strconv.FormatUint(i, 10)}
		e := journal.Event{Source: "candidate/a", Group: "shop", Component: "web", Data: grant}
		all, want = append(all, stored(t, i+1, time.Unix(1e9, 0).Add(time.Duration(len(all))*time.Minute), e)), append(want, terms-i)
	}
	p := newPast(t, all, 900, 0)
	now := &Moment{Read: func(read func(*view.View, time.Time, view.Liveness)) { read(p.now, p.now.Time(), view.Liveness{}) }}
	for cursor, hasMore := uint64(0), true; hasMore; cursor = got[len(got)-1] {
		found, err := p.views.TermsBefore(t.Context(), now, "shop", "web", cursor)
		require.NoError(t, err)
		page := found.List[:min(len(found.List), 70)]
		for _, term := range page {
			got = append(got, term.Granted)
		}
		hasMore = len(page) < len(found.List) || (found.HasOlder && len(page) > 0)
	}
	require.Equal(t, want, got)
	require.Less(t, p.read, terms)
}

func TestManySingleReadsBecomeOneOfTheirBlock(t *testing.T) {
	p := newPast(t, generated(t, generate.Source{Seed: 1, Records: 3000}), 5000, 0)
	singly := 0
	for _, r := range p.records {
		if run, isRun := r.Event.Data.(*journal.Health); r.Event.Data.Kind() != "grant" && (!isRun || run.Status == "pass") {
			continue // a yield cites the runs that have failed
		}
		if got, ok := p.views.RecordOfTerm(t.Context(), r.Sequence); ok {
			require.Equal(t, []any{r.Sequence, r.Time, r.Subject, r.Raw}, []any{got.Sequence, got.Time, got.Subject, got.Raw})
		} else {
			singly++
		}
	}
	require.Less(t, singly, 3*readsPerBlock)
	require.LessOrEqual(t, p.read, len(p.records))
}

// The terms of each component are spread over all blocks, so a cache that can't hold these together reads each again and again.
func TestCachedBlockIsSmallerThanItsRecords(t *testing.T) {
	p := newPast(t, generated(t, generate.Source{Seed: 1, Records: 3000}), 5000, 0)
	plain := 0
	for _, r := range p.records[blockRecords : 2*blockRecords] {
		if mayBeCited(&r) {
			plain += len(r.Subject) + len(r.Raw)
		}
	}
	p.views.readBlock(t.Context(), 1)
	require.Less(t, p.views.cache.entries[0].bytes, plain*2/3)
}

func TestQuestionsAboutManyGroupsExtendTheLiveIndex(t *testing.T) {
	p := newPast(t, generated(t, generate.Source{Seed: 1, Records: 600}), 200, 0)
	indexes := &Timelines{views: p.views, extendLock: make(chan struct{}, 1)}
	indexes.beginLive()
	all := timeline.Range{From: replay.Position{Sequence: 1}}
	for group := range groupsPerStep {
		require.False(t, indexes.Live().Extent().StartsBefore(all.From), "a few groups are read one by one")
		_, err := indexes.ForRange(t.Context(), fmt.Sprint("group-", group), all, time.Now())
		require.NoError(t, err)
	}
	require.True(t, indexes.Live().Extent().StartsBefore(all.From))
}

// unreadableWhole can be read only by subject.
type unreadableWhole struct{ Log }

func (unreadableWhole) Follow(context.Context, uint64, func([]journal.Record) error) error {
	return errors.New("another group's record is damaged")
}

func TestAGroupIsAnsweredIfTheLiveIndexCannotGrow(t *testing.T) {
	p := newPast(t, generated(t, generate.Source{Seed: 1, Records: 600}), 200, 0)
	p.views.Log = unreadableWhole{p}
	indexes := &Timelines{views: p.views, extendLock: make(chan struct{}, 1)}
	indexes.beginLive()
	indexes.groupsRead.Store(groupsPerStep - 1)
	all := timeline.Range{From: replay.Position{Sequence: 1}}
	index, err := indexes.ForRange(t.Context(), "shop", all, time.Now())
	require.NoError(t, err)
	require.True(t, index.Extent().StartsBefore(all.From))
}
