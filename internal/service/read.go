package service

import (
	"context"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/history"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/view"
)

// exportedLog is a journal of which nothing is known after a time.
type exportedLog interface{ EndsAt() time.Time }

// Now returns the time up to which the journal is known.
func (s *Service) Now() time.Time {
	if log, ok := s.opts.Log.(exportedLog); ok {
		return log.EndsAt()
	}
	return time.Now().UTC()
}

// CurrentView returns a reader of the current view.
func (s *Service) CurrentView() *history.Moment {
	if _, ok := s.opts.Log.(exportedLog); ok {
		return &history.Moment{Read: func(read func(*view.View, time.Time, view.Liveness)) {
			s.opts.Projector.Read(func(v *view.View) {
				read(v, slices.MaxFunc([]time.Time{v.Time(), s.Now()}, time.Time.Compare), view.Liveness{})
			})
		}}
	}
	return &history.Moment{Read: s.opts.Projector.ReadLive}
}

// Place makes a position unambiguous, in case the journal's clock has stepped back.
func (s *Service) Place(position replay.Position) replay.Position {
	s.opts.Projector.Read(func(v *view.View) { position = position.In(v) })
	return position
}

func (s *Service) newViews() *history.Views {
	sources := history.Sources{Log: s.paced, Reader: s.paced, Snapshots: s.opts.Snapshots, Logger: s.log, Present: s.opts.Projector.Read}
	if log, ok := s.opts.Log.(replicatedLog); ok {
		sources.LastOn = log.LastOn
	}
	return history.NewViews(sources)
}

// replicatedLog can ask the leader of its replicas for the newest record of a subject.
type replicatedLog interface {
	LastOn(ctx context.Context, subject string) (uint64, error)
}

// Past returns the views of the past, which check no rights.
func (s *Service) Past() *history.Views { return s.historicViews }

// ViewAt returns the view at a time or a sequence in the past. If a group is named, it may lack the
// others. If that group is unknown, it has the one with a similar name, for the error to suggest.
func (s *Service) ViewAt(ctx context.Context, group string, position replay.Position) (*history.Moment, error) {
	reader, err := s.historicViews.At(ctx, group, s.Place(position), time.Now())
	if err == nil && group != allGroups {
		if similar := s.similarGroup(ctx, reader, group); similar != "" {
			reader, err = s.historicViews.At(ctx, similar, s.Place(position), time.Now())
		}
	}
	if err != nil || position.Time.IsZero() {
		return reader, err
	}
	return s.withHindsight(reader), nil
}

// similarGroup returns a present group whose name is like that of one which a past view lacks, or "".
func (s *Service) similarGroup(ctx context.Context, past *history.Moment, group string) (similar string) {
	part, isKnown := PartOf(ctx), false
	past.Read(func(v *view.View, _ time.Time, _ view.Liveness) {
		isKnown = v.Group(group) != nil && part.Overlaps(group, allComponents)
	})
	if !isKnown {
		s.opts.Projector.Read(func(v *view.View) {
			similar = similarName(group, slices.DeleteFunc(slices.Clone(part.Groups(v)), func(name string) bool { return name == group }))
		})
	}
	return similar
}

// Timelines returns the indexes of the terms.
func (s *Service) Timelines() *history.Timelines { return s.timelines }

// withHindsight corrects a historic view with later knowledge. That a leader had
// stopped, or that an election could not be observed, is recorded only afterwards. The correction
// is undone after each read, because the view is shared.
func (s *Service) withHindsight(reader *history.Moment) *history.Moment {
	known := map[string]*view.Hindsight{} // by group, so that all reads of a request agree; the view's lock guards it
	reader.Recorded = reader.Read
	reader.Correct = func(g *view.Group) (undo func()) {
		if known[g.Name] == nil {
			s.opts.Projector.Read(func(v *view.View) { known[g.Name] = v.Hindsight(g.Name, reader.NewestRecord, reader.AsOf) })
		}
		return g.Correct(known[g.Name])
	}
	reader.Read = func(read func(*view.View, time.Time, view.Liveness)) {
		reader.ReadSome(func(v *view.View, now time.Time, live view.Liveness, open func(*view.Group)) {
			for _, g := range v.Groups() {
				open(g)
			}
			read(v, now, live)
		})
	}
	return reader
}
