package server

import (
	"github.com/leadership-journal/journald/internal/api"

	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/leadership-journal/journald/internal/wire/cloudevent"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

const (
	// parkedShownFor is the time for which an unreadable record is a warning, as in the alert RecordParked.
	parkedShownFor = 24 * time.Hour

	parkedReadTimeout = time.Second
)

// parkedRecord has those facts about an unreadable record that the view lacks.
type parkedRecord struct {
	sequence uint64
	storedAt time.Time
	advice   string
}

// checkRecords warns of a recent record that this version can't decode. Older
// ones are only counted, since they stay in the journal for ever.
func (s *Server) checkRecords(ctx context.Context) readinessCheck {
	var total, newest uint64
	s.opts.Projector.Read(func(v *view.View) {
		var parked []view.Parked
		if total, parked = v.Parked(); total > 0 {
			newest = parked[len(parked)-1].Sequence
		}
	})
	c := readinessCheck{name: api.FindingRecords, ok: true, isOptional: true, detail: "all can be read"}
	if total == 0 {
		return c
	}

	// The route is public, so it names neither the subject nor the reason.
	c.detail = fmt.Sprintf("%d can't be read and are parked, the newest is %d; /v1/events/%[2]d has the reason", total, newest)
	switch record, err := s.readParked(ctx, newest); {
	case err != nil: // the checks of the log and the archive tell why
		c.detail += "; its age is not known"
	case time.Since(record.storedAt).Abs() < parkedShownFor:
		if record.advice != "" {
			c.detail += "; " + record.advice
		}
		c.ok = false
		c.detail += "; this warning lasts until " + record.storedAt.Add(parkedShownFor).UTC().Format(time.RFC3339)
	}
	return c
}

func (s *Server) readParked(ctx context.Context, sequence uint64) (*parkedRecord, error) {
	if known := s.newestParked.Load(); known != nil && known.sequence == sequence {
		return known, nil
	}
	ctx, cancel := context.WithTimeout(ctx, parkedReadTimeout)
	defer cancel()
	found, err := s.opts.Log.Read(ctx, sequence, 1)
	if len(found) == 0 {
		return nil, cmp.Or(err, journal.ErrHole)
	}
	r := &found[0]
	record := &parkedRecord{sequence: sequence, storedAt: r.Time, advice: cloudevent.Advice(r)}
	s.newestParked.Store(record)
	return record, nil
}
