package service

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/history/records"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay"
)

// Replay sends the entries of a replay that the sender may read, and then a
// message named summary, which is null if the journal has no record up to the end
// of the range.
//
// A decision depends on all records of its group. So a reader of some components
// can't fold them itself, and the service folds the whole group for it.
func (s *Service) Replay(ctx context.Context, out Sink, o replay.Options) error {
	o.From, o.To = s.Place(o.From), s.Place(o.To)
	query := records.Query{Subjects: []string{records.Subject(o.Group, allComponents, ""), records.Takeovers()}}
	if o.Group == "" || o.Group == "_" {
		var err error
		if query.Subjects, err = s.subjectsToRead(ctx, RecordFilter{Group: o.Group}); err != nil {
			return err
		}
	}

	part, requestedAt := PartOf(ctx), time.Now()
	var current *journal.Record // nil at the end
	o.Emit = func(e *replay.Entry) error {
		isReadable := part.Has(e.Group, e.Component)
		if !isReadable && e.Component == "" {
			isReadable = current == nil || e.What == replay.Unobserved || s.MayReadRecord(part, current)
		}
		if !isReadable {
			return nil
		}
		return addJSON(out, "", e.Sequence, e)
	}

	timeline, hasRecords, flushedAt := replay.NewTimeline(o), false, requestedAt
	var foldErr error
	err := s.paced.Each(ctx, query, func(r *journal.Record) bool {
		if current = r; s.MayReadRecord(part, r) || (r.Err == nil && part.Overlaps(r.Event.Group, allComponents)) {
			foldErr = timeline.Add(r)
			hasRecords = hasRecords || foldErr == nil
		}
		if foldErr == nil && time.Since(flushedAt) > api.KeepAliveInterval {
			foldErr, flushedAt = s.keepAlive(out), time.Now()
		}
		return foldErr == nil
	})
	hasEnded := errors.Is(foldErr, replay.ErrRangeEnded)
	if err != nil || (foldErr != nil && !hasEnded) {
		return errors.Join(err, foldErr)
	}

	current = nil
	summary, err := timeline.End(replay.EndOfLive(o.To, hasEnded, requestedAt))
	if err != nil {
		return err
	}
	summary.Components = slices.DeleteFunc(summary.Components, func(t replay.Totals) bool {
		return t.Component != "" && !part.Has(t.Group, t.Component)
	})
	if !hasRecords {
		summary = nil
	}
	return cmp.Or(addJSON(out, "summary", timeline.View().Sequence(), summary), out.Flush())
}
