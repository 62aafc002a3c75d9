package server

import (
	"context"
	"errors"
	"fmt"

	"github.com/leadership-journal/journald/internal/history/records"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// maxReplayedRecords is the maximum number of records that are applied again to
// find the verdicts for a page.
const maxReplayedRecords = 500_000

// replayedVerdict is the result of applying a record again.
type replayedVerdict struct {
	Verdict view.Verdict
	Reason  string
}

// verdictReplay recomputes the verdicts of old records.
//
// A verdict, such as applied or stale, is the result of applying a record to
// the view. It is not stored in the journal, and the projector knows it only
// for the records that it has applied itself, not for those in the snapshot
// from which it started. Applying is deterministic, so the missing verdicts can
// be found by restoring an earlier view and applying the records again.
type verdictReplay struct {
	view         *view.View
	lastSequence uint64 // the projector knows the verdicts on later records
}

// apply returns the verdict on the next record. It returns false if the
// projector knows the verdict itself, and if the receiver is nil.
func (vr *verdictReplay) apply(r *journal.Record) (replayedVerdict, bool) {
	if vr == nil || r.Sequence > vr.lastSequence {
		return replayedVerdict{}, false
	}
	result := vr.view.Apply(r)
	return replayedVerdict{Verdict: result.Verdict, Reason: result.Reason}, true
}

// lastSequenceWithoutVerdict returns the newest record that was applied before
// this instance started.
func (s *Server) lastSequenceWithoutVerdict() uint64 { return s.opts.Projector.InitialSequence() }

// newVerdictReplay returns a replay that begins at a sequence. If the projector
// knows all verdicts from there on, it returns nil.
func (s *Server) newVerdictReplay(ctx context.Context, from uint64) (*verdictReplay, error) {
	lastUnknown := s.lastSequenceWithoutVerdict()
	if from > lastUnknown {
		return nil, nil
	}
	v, err := s.historicViews.borrow(ctx, max(from, 1)-1)
	if err != nil {
		return nil, err
	}
	return &verdictReplay{view: v, lastSequence: lastUnknown}, nil
}

// replayVerdicts returns the verdicts on those records of a page that the
// projector doesn't know.
func (s *Server) replayVerdicts(
	ctx context.Context, page []journal.Record,
) (map[uint64]replayedVerdict, error) {
	lastUnknown := s.lastSequenceWithoutVerdict()
	for len(page) > 0 && page[len(page)-1].Sequence > lastUnknown {
		page = page[:len(page)-1]
	}
	if len(page) == 0 {
		return nil, nil
	}

	// Start with "unknown" for each verdict. It remains for the records that
	// the replay does not reach within its limit.
	verdicts := make(map[uint64]replayedVerdict, len(page))
	for i := range page {
		verdicts[page[i].Sequence] = replayedVerdict{
			Reason: "the verdict is unknown: too many records are before it; request fewer",
		}
	}

	replay, err := s.newVerdictReplay(ctx, page[0].Sequence)
	if err != nil {
		return nil, err
	}
	last, remaining := page[len(page)-1].Sequence, maxReplayedRecords
	isComplete, err := s.replayRange(ctx, page, func(r *journal.Record) bool {
		verdict, _ := replay.apply(r)
		if _, isOnPage := verdicts[r.Sequence]; isOnPage {
			verdicts[r.Sequence] = verdict
		}
		remaining--
		return r.Sequence < last && remaining > 0
	})

	// Keep the view for the next page, unless it has skipped records.
	if isComplete && err == nil {
		s.historicViews.giveBack(replay.view)
	}
	return verdicts, err
}

// replayRange passes to yield every record on which the verdicts of a page
// depend. For a filtered page that includes records between those on the page.
// isComplete reports whether no record was skipped, so that the replayed view
// is valid for all groups.
func (s *Server) replayRange(
	ctx context.Context, page []journal.Record, yield func(*journal.Record) bool,
) (isComplete bool, err error) {
	first, last := page[0].Sequence, page[len(page)-1].Sequence

	// A page of consecutive records needs no reads.
	if last-first+1 == uint64(len(page)) {
		for i := range page {
			if !yield(&page[i]) {
				return true, nil
			}
		}
		return true, nil
	}

	// Groups are independent, so one group needs only its own records and the
	// takeovers, which change the active instance.
	if group := commonGroup(page); group != "" {
		subjects := []string{records.Subject(group, allComponents, allKinds)}
		// Takeovers are stored under the group name "_". For that group the two
		// filters would overlap, which NATS refuses.
		if group != "_" {
			subjects = append(subjects, takeoverSubject())
		}
		return false, s.paced.Each(ctx, records.Query{
			From:     first,
			Page:     maxPageSize,
			Subjects: subjects,
		}, yield)
	}

	// The page is not limited to one group, so read every record from its first
	// one on.
	err = s.paced.Follow(ctx, first, func(batch []journal.Record) error {
		for i := range batch {
			if !yield(&batch[i]) {
				return errStopReading
			}
		}
		return nil
	})
	if !errors.Is(err, errStopReading) {
		return false, fmt.Errorf("restore a historic view: %w", err)
	}
	return true, nil
}

// commonGroup returns the group of all records on a page. If they are of
// several groups, or one of them is not a valid event, it is empty.
func commonGroup(page []journal.Record) string {
	group := page[0].Event.Group
	for i := range page {
		if page[i].Event.Group != group || page[i].Err != nil {
			return ""
		}
	}
	return group
}
