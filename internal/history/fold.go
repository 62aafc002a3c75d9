package history

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/history/records"
	"github.com/leadership-journal/journald/internal/snapshot"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/view"
)

// AllGroups selects the whole journal.
const AllGroups = ""

// fold is a view that begins at a snapshot, together with the records that it needs from there on.
//
// The fold of one group has only that group. It reads the group's records and the takeovers,
// and gets stand-ins for the few other records that matter; see [view.Tie]. Its group is
// exactly that of the whole view.
type fold struct {
	*Views
	view     *view.View
	group    string
	sequence uint64 // of the newest record that each has passed on
}

// present is what a fold needs of the current view.
type present struct {
	view.Trail
	sequence, takeover uint64
	time               time.Time
	steps              []view.ClockStep
}

func (h *Views) present() (p present) {
	h.Present(func(v *view.View) {
		p = present{Trail: view.Trail{Ties: v.Trail().Ties, Since: v.Trail().Since}, sequence: v.Sequence(), time: v.Time()}
		p.takeover, _ = v.Projector()
		p.steps = slices.Clone(v.ClockSteps())
	})
	return p
}

// begin returns a fold from the newest snapshot that fits. It has all groups if the ties since then are not known.
func (h *Views) begin(ctx context.Context, group string, fits func(snapshot.Snapshot) bool) (*fold, error) {
	if f, err := h.beginGroup(ctx, group, h.present().Since, fits); f != nil || err != nil {
		return f, err
	}
	h.MakeRoom(ctx)
	return h.beginAll(ctx, fits)
}

func (h *Views) beginAll(ctx context.Context, fits func(snapshot.Snapshot) bool) (*fold, error) {
	v, err := h.snapshot(ctx, AllGroups, fits)
	if err != nil {
		return nil, err
	}
	*v.Trail() = view.Trail{Since: v.Sequence()}
	return &fold{Views: h, view: v, sequence: v.Sequence()}, nil
}

// beginGroup returns the fold of one group, or nil if it would have to begin before a sequence.
func (h *Views) beginGroup(ctx context.Context, group string, earliest uint64, fits func(snapshot.Snapshot) bool) (*fold, error) {
	if group == AllGroups || group == "_" {
		return nil, nil
	}
	v, err := h.snapshot(ctx, group, func(s snapshot.Snapshot) bool { return s.Sequence >= earliest && fits(s) })
	if err != nil || v.Sequence() < earliest {
		return nil, err
	}
	v.Narrow(group)
	return &fold{Views: h, view: v, group: group, sequence: v.Sequence()}, nil
}

// snapshot loads the newest one that fits. Snapshots only save time, so it falls back to an empty view if none can be read.
func (h *Views) snapshot(ctx context.Context, group string, fits func(snapshot.Snapshot) bool) (v *view.View, err error) {
	switch store := h.Snapshots.(type) {
	case nil:
		return view.New(), nil
	case groupSnapshots:
		v, err = store.GroupView(ctx, group, fits)
	default:
		v, err = store.View(ctx, fits)
	}
	if err != nil && ctx.Err() == nil {
		h.Logger.ErrorContext(ctx, "can't read a snapshot, replaying from the first record", "error", err)
		return view.New(), nil
	}
	return v, err
}

// upTo accepts the snapshots that are not after a sequence.
func upTo(sequence uint64) func(snapshot.Snapshot) bool {
	return func(s snapshot.Snapshot) bool { return s.Sequence <= sequence }
}

// errStopReading is returned by a callback that has read enough.
var errStopReading = errors.New("stop reading")

// advance applies the records up to a sequence.
func (f *fold) advance(ctx context.Context, end uint64) error {
	return f.each(ctx, end, func(r *journal.Record) error {
		f.view.Apply(r)
		return nil
	})
}

// each passes the next records to apply, up to and including end, or until apply returns an error, which may be
// errStopReading. The current view must have reached end if the fold is of one group. That
// also gets stand-ins for end and for the marks, if they are records of others.
func (f *fold) each(ctx context.Context, end uint64, apply func(*journal.Record) error, marks ...uint64) (err error) {
	pass := func(r *journal.Record) error {
		if r.Sequence > end { // a restore may have skipped end
			return errStopReading
		}
		if r.Sequence <= f.sequence {
			return nil
		}
		f.sequence = r.Sequence
		if err := apply(r); err != nil || r.Sequence < end {
			return err
		}
		return errStopReading
	}
	switch {
	case f.sequence >= end:
	case f.group == AllGroups:
		err = f.follow(ctx, pass)
	default:
		err = f.eachOfGroup(ctx, end, marks, pass)
	}
	if err != nil && !errors.Is(err, errStopReading) {
		return fmt.Errorf("restore a historic view: %w", err)
	}
	return nil
}

func (f *fold) follow(ctx context.Context, pass func(*journal.Record) error) error {
	return f.Log.Follow(ctx, f.sequence+1, func(batch []journal.Record) error {
		for i := range batch {
			if err := pass(&batch[i]); err != nil {
				return err
			}
		}
		return nil
	})
}

func (f *fold) eachOfGroup(ctx context.Context, end uint64, marks []uint64, pass func(*journal.Record) error) error {
	now := f.present()
	f.view.Expect(now.TiesAfter(f.sequence))
	others, err := f.recordsOfOthers(ctx, &now, end, marks)
	if err != nil {
		return err
	}
	passOthers := func(before uint64) (err error) {
		for ; err == nil && len(others) > 0 && others[0].Sequence < before; others = others[1:] {
			err = pass(&others[0])
		}
		return err
	}

	err = f.eachOn(ctx, records.Subject(f.group, "", ""), end, func(r *journal.Record) error {
		if err := passOthers(r.Sequence); err != nil {
			return err
		}
		return pass(r)
	})
	if err == nil {
		err = passOthers(end + 1)
	}
	if err != nil {
		return err
	}
	last, err := f.tick(ctx, &now, now.existing(end))
	if err != nil {
		return err
	}
	return pass(&last)
}

// recordsOfOthers returns the takeovers, and the stand-ins for the ties and the marks.
// Of several with one sequence, the first is the most exact.
func (f *fold) recordsOfOthers(ctx context.Context, now *present, end uint64, marks []uint64) (others []journal.Record, err error) {
	if now.takeover > f.sequence {
		err = f.eachOn(ctx, records.Takeovers(), end, func(r *journal.Record) error {
			others = append(others, *r)
			return nil
		})
	}
	for _, tie := range now.TiesAfter(f.sequence) {
		before, own := tie.Ticks()
		others = append(others, before, own)
	}
	for _, mark := range marks {
		if err == nil && mark > f.sequence && mark < end {
			var tick journal.Record
			if tick, err = f.tick(ctx, now, mark); mark < now.Since && errors.Is(err, journal.ErrHole) {
				err = nil // a restore before the known ties has skipped it
			}
			others = append(others, tick)
		}
	}
	slices.SortStableFunc(others, func(a, b journal.Record) int { return cmp.Compare(a.Sequence, b.Sequence) })
	return others, err
}

// tick returns a stand-in for a record. If the fold has passed it, that has no time.
func (f *fold) tick(ctx context.Context, now *present, sequence uint64) (journal.Record, error) {
	if sequence <= f.sequence {
		return view.Tick(sequence, time.Time{}), nil
	}
	if sequence == now.sequence {
		return view.Tick(sequence, now.time), nil
	}
	found, err := f.Log.Read(ctx, sequence, 1)
	if err != nil {
		return journal.Record{}, err
	}
	if len(found) == 0 {
		return journal.Record{}, fmt.Errorf("%w: it ends before record %d", journal.ErrHole, sequence)
	}
	return view.Tick(found[0].Sequence, found[0].Time), nil
}

// eachOn passes the records of a subject after those of the fold, up to end.
//
// Any replica may answer a read by subject, and one that lags just ends early. So unless
// it has reached end, the stream's leader is asked whether that was all.
//
// NATS reads each of its files of 8 MiB that has one of the records, so a few that lie far apart are slow.
func (f *fold) eachOn(ctx context.Context, subject string, end uint64, yield func(*journal.Record) error) error {
	seen := f.sequence
	var yieldErr error
	visit := func(r *journal.Record) bool {
		if seen = r.Sequence; seen <= end {
			yieldErr = yield(r)
		}
		return seen < end && yieldErr == nil
	}
	err := f.Reader.Each(ctx, records.Query{From: seen + 1, Subjects: []string{subject}}, visit)
	if err != nil || yieldErr != nil || seen >= end || f.LastOn == nil {
		return cmp.Or(err, yieldErr)
	}

	newest, err := f.LastOn(ctx, subject)
	if err != nil || newest <= seen {
		return err
	}
	err = f.Log.Follow(ctx, seen+1, func(batch []journal.Record) error {
		for i := range batch {
			if r := &batch[i]; (records.Matches(subject, r.Subject) && !visit(r)) || r.Sequence >= min(newest, end) {
				return errStopReading
			}
		}
		return nil
	})
	if errors.Is(err, errStopReading) {
		return yieldErr
	}
	return err
}

// existing returns a sequence, or the one before it if a restore has skipped it.
func (p *present) existing(sequence uint64) uint64 {
	if ties := p.TiesAfter(sequence); len(ties) > 0 {
		return min(sequence, ties[0].Previous)
	}
	return sequence
}

// hasClockGoneBack reports whether one of the records after from, up to and including to, is dated before an earlier one.
func (p *present) hasClockGoneBack(from, to uint64) bool {
	return slices.ContainsFunc(p.TiesAfter(from), func(t view.Tie) bool { return t.Sequence <= to && t.Time.Before(t.Clock) })
}

// firstFrom returns the first record at or after a time, or an empty one.
func (h *Views) firstFrom(ctx context.Context, p replay.Position) (first journal.Record, _ error) {
	err := h.Reader.Each(ctx, records.Query{Since: p.Time, Floor: p.Floor, Ceiling: p.Ceiling, Page: 1}, func(r *journal.Record) bool {
		first = *r
		return false
	})
	return first, err
}

// firstAfter returns the first record after a time, or an empty one.
func (h *Views) firstAfter(ctx context.Context, p replay.Position) (journal.Record, error) {
	p.Time = p.Time.Add(time.Nanosecond)
	return h.firstFrom(ctx, p)
}
