package history

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/history/records"
	"github.com/leadership-journal/journald/internal/lib/jsonscan"
	"github.com/leadership-journal/journald/internal/wire/cloudevent"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/words"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/view"
)

// maxReplayedRecords is the maximum number of records that are applied again to
// find the verdicts for a page.
const maxReplayedRecords = 500_000

// pageSize is the number of records that a replay asks for at once.
const pageSize = 1000

// replayedVerdict is the result of applying a record again.
type replayedVerdict struct {
	Verdict view.Verdict
	Reason  string
}

// Verdicts finds the verdicts on records.
//
// A verdict, such as applied or stale, is the result of applying a record to
// the view. It is not stored in the journal, and the projector knows it only
// for the newest records that it has applied itself, not for those in the snapshot
// from which it started. Applying is deterministic, so the missing verdicts can
// be found by restoring an earlier view and applying the records again.
type Verdicts struct {
	Views     *Views
	Reader    Reader
	Projector *projector.Projector
}

// Replay has the verdicts on consecutive records.
type Replay struct {
	verdicts *Verdicts
	view     *view.View // nil while the projector knows the verdicts
}

// Replay returns a replay that can begin at any record.
func (s *Verdicts) Replay() *Replay { return &Replay{verdicts: s} }

// Next returns the verdict on the next record, which the projector has applied.
func (r *Replay) Next(ctx context.Context, record *journal.Record) (_ view.Verdict, reason string, err error) {
	if verdict, reason, ok := r.verdicts.Projector.Verdict(record.Sequence); ok {
		r.view = nil
		return verdict, reason, nil
	}
	if r.view == nil {
		if r.view, err = r.verdicts.Views.borrow(ctx, record.Sequence-1); err != nil {
			return "", "", err
		}
	}
	result := r.view.Apply(record)
	return result.Verdict, result.Reason, nil
}

// verdictsOn returns the verdicts on the records of a page.
func (s *Verdicts) verdictsOn(ctx context.Context, page []journal.Record) (map[uint64]replayedVerdict, error) {
	verdicts, applied := make(map[uint64]replayedVerdict, len(page)), s.Projector.Status().Applied
	for ; len(page) > 0; page = page[:len(page)-1] {
		sequence := page[len(page)-1].Sequence
		verdict, reason, ok := s.Projector.Verdict(sequence)
		if !ok && sequence <= applied {
			break
		}
		verdicts[sequence] = replayedVerdict{verdict, reason}
	}
	if len(page) == 0 {
		return verdicts, nil
	}

	// Start with "unknown" for each verdict. It remains for the records that
	// the replay does not reach within its limit.
	for i := range page {
		verdicts[page[i].Sequence] = replayedVerdict{
			Reason: "the verdict is unknown: too many records are before it; request fewer",
		}
	}

	v, err := s.Views.borrow(ctx, page[0].Sequence-1)
	if errors.Is(err, api.ErrLost) {
		for i := range page {
			verdicts[page[i].Sequence] = replayedVerdict{Reason: "the verdict is unknown: records before it are lost"}
		}
		return verdicts, nil
	}
	if err != nil {
		return nil, err
	}
	last, remaining := page[len(page)-1].Sequence, maxReplayedRecords
	isComplete, err := s.replayRange(ctx, page, func(r *journal.Record) bool {
		result := v.Apply(r)
		if _, isOnPage := verdicts[r.Sequence]; isOnPage {
			verdicts[r.Sequence] = replayedVerdict{result.Verdict, result.Reason}
		}
		remaining--
		return r.Sequence < last && remaining > 0
	})

	// Keep the view for the next page, unless it has skipped records.
	if isComplete && err == nil {
		s.Views.giveBack(v)
	}
	return verdicts, err
}

// replayRange passes to yield every record on which the verdicts of a page
// depend. For a filtered page that includes records between those on the page.
// isComplete reports whether no record was skipped, so that the replayed view
// is valid for all groups.
func (s *Verdicts) replayRange(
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
		subjects := []string{records.Subject(group, "", "")}
		// Takeovers are stored under the group name "_". For that group the two
		// filters would overlap, which NATS refuses.
		if group != "_" {
			subjects = append(subjects, records.Takeovers())
		}
		return false, s.Reader.Each(ctx, records.Query{
			From:     first,
			Page:     pageSize,
			Subjects: subjects,
		}, yield)
	}

	// The page is not limited to one group, so read every record from its first
	// one on.
	err = s.Views.log.Follow(ctx, first, func(batch []journal.Record) error {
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

// Describe returns records with their verdicts.
func (s *Verdicts) Describe(ctx context.Context, found []journal.Record) ([]api.Record, error) {
	verdicts, err := s.verdictsOn(ctx, found)
	if err != nil {
		return nil, err
	}

	described := make([]api.Record, len(found))
	for i := range found {
		verdict := verdicts[found[i].Sequence]
		described[i] = APIRecord(&found[i], verdict.Verdict, verdict.Reason)
	}
	return described, nil
}

// APIRecord converts a record for the API. The journal may hold arbitrary
// bytes, so content that cannot be embedded as JSON is returned as text.
func APIRecord(r *journal.Record, verdict view.Verdict, reason string) api.Record {
	out := api.Record{
		Sequence: r.Sequence,
		Time:     r.Time,
		Subject:  strings.ToValidUTF8(r.Subject, "\uFFFD"),
		Verdict:  verdict,
		Reason:   reason,
	}
	if r.Event.Data != nil {
		out.Kind = r.Event.Data.Kind()
	}
	if r.Err == nil && r.Event.Data != nil {
		out.Says = words.Event(&r.Event, "")
	}
	if r.Err != nil && out.Reason == "" {
		out.Reason = strings.ToValidUTF8(r.Err.Error(), "\uFFFD")
	}
	if advice := cloudevent.Advice(r); advice != "" {
		out.Reason += "; " + advice
	}

	if value := jsontext.Value(r.Raw); !jsonscan.TooDeep(r.Raw) && value.IsValid() {
		out.Event = value
	} else {
		out.RawText = strings.ToValidUTF8(string(r.Raw), "\uFFFD")
	}
	return out
}
