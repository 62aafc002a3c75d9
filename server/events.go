package server

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/history/records"
	"github.com/leadership-journal/journald/internal/lib/jsonscan"
	"github.com/leadership-journal/journald/internal/lib/nearest"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/view"
)

// maxNameLength is the maximum length of a group's or component's name, the
// same as in events. With a much longer name, the request to NATS would be too
// long, and the NATS server would close the connection.
const maxNameLength = 128

// An empty name is a wildcard, in record filters and in checks of rights.
const (
	allGroups     = ""
	allComponents = ""
	allKinds      = ""
)

// noComponent is the component of a record or alert about the group itself.
const noComponent = ""

// recordFilter selects records by group, component and kind of event. An empty
// field matches everything.
//
// All three are part of a record's NATS subject. So the filter can be applied
// either by NATS (see subjects) or to records in memory (see matches).
type recordFilter struct{ group, component, kind string }

func parseFilter(query url.Values) (recordFilter, error) {
	f := recordFilter{
		group:     query.Get("group"),
		component: query.Get("component"),
		kind:      query.Get("kind"),
	}
	if f.kind != "" && !slices.Contains(journal.Kinds(), f.kind) {
		return f, badQuery("kind",
			strconv.Quote(f.kind)+" is not a kind of event"+nearest.Choice(f.kind, journal.Kinds()))
	}
	if f.component != "" && f.group == "" {
		return f, badQuery("component", "requires group")
	}
	for key, name := range map[string]string{"group": f.group, "component": f.component} {
		if len(name) > maxNameLength {
			return f, badQuery(key,
				fmt.Sprintf("has %d characters; the limit for names is %d", len(name), maxNameLength))
		}
	}
	return f, nil
}

// subjects returns the filter as NATS subject patterns, or nil if it matches
// everything.
func (f recordFilter) subjects() []string {
	if f == (recordFilter{}) {
		return nil
	}
	return []string{records.Subject(f.group, f.component, f.kind)}
}

// matches reports whether the filter selects a record. It compares the subject,
// so it works for invalid events too.
func (f recordFilter) matches(r *journal.Record) bool {
	if f == (recordFilter{}) {
		return true
	}

	want := strings.Split(records.Subject(f.group, f.component, f.kind), ".")
	got := strings.Split(r.Subject, ".")
	for i := range want {
		if i >= len(got) || (want[i] != "*" && want[i] != got[i]) {
			return false
		}
	}
	return len(want) == len(got)
}

// maxSkippedRecords is the number of others' records after which a page ends, so
// that it takes a bounded time.
const maxSkippedRecords = 100_000

// maxPageBytes is the size of the records at which a page ends before its limit.
const maxPageBytes = 2 << 20

// getEvents serves GET /v1/events. It returns a page of the journal's records,
// the oldest first. Each comes with its verdict, which tells whether the event
// took effect when it was applied to the view.
func (s *Server) getEvents(w http.ResponseWriter, r *http.Request) error {
	query, err := parseQuery(r.URL.RawQuery,
		"group", "component", "kind", "from", "to", "limit", "cursor")
	if err != nil {
		return err
	}
	filter, err := parseFilter(query)
	if err != nil {
		return err
	}
	limit, err := parseLimit(query)
	if err != nil {
		return err
	}
	q, to, err := s.parseRange(query)
	if err != nil {
		return err
	}
	if q.Subjects, err = s.subjectsToRead(r.Context(), filter); err != nil {
		return err
	}
	q.Page = limit + 1 // the extra record becomes the cursor of the next page

	release, err := s.recordPages.await(r.Context())
	if err != nil {
		return err
	}
	defer release()

	var found []journal.Record
	next, size, skipped, part := "", 0, 0, partOf(r.Context())
	err = s.paced.Each(r.Context(), q, func(record *journal.Record) bool {
		switch {
		case to.After(record.Sequence, record.Time):
			return false
		case part != nil && skipped < maxSkippedRecords && (!filter.matches(record) || !s.mayReadRecord(part, record)):
			skipped++
			return true
		case len(found) == limit || skipped == maxSkippedRecords || (len(found) > 0 && size+len(record.Raw) > maxPageBytes):
			next = encodeCursor(strconv.FormatUint(record.Sequence, 10))
			return false
		}
		found = append(found, *record)
		size += len(record.Raw)
		return true
	})
	if err != nil {
		return err
	}

	described, err := s.recordsWithVerdicts(r.Context(), found)
	if err != nil {
		return err
	}
	writeJSON(w, http.StatusOK, &api.Records{Records: described, Next: next})
	return nil
}

// parseRange returns a query that starts at the first requested record, and the
// position at which to stop. A cursor takes precedence over from.
func (s *Server) parseRange(query url.Values) (q records.Query, to replay.Position, err error) {
	from, err := parsePosition("from", query.Get("from"), s.now())
	if err != nil {
		return q, to, err
	}
	if to, err = parsePosition("to", query.Get("to"), s.now()); err != nil {
		return q, to, err
	}

	q.From, q.Since = from.Sequence, from.Time
	cursor, err := sequenceCursor(query)
	if cursor > 0 {
		q.From, q.Since = cursor, time.Time{}
	}
	return q, to, err
}

// getEvent serves GET /v1/events/{sequence}.
func (s *Server) getEvent(w http.ResponseWriter, r *http.Request) error {
	if _, err := parseQuery(r.URL.RawQuery); err != nil {
		return err
	}
	found, err := s.readOwnRecord(r)
	if err != nil {
		return err
	}
	described, err := s.recordsWithVerdicts(r.Context(), []journal.Record{*found})
	if err != nil {
		return err
	}
	writeJSON(w, http.StatusOK, &described[0])
	return nil
}

// readOwnRecord is readRecord for a record in the sender's part.
func (s *Server) readOwnRecord(r *http.Request) (*journal.Record, error) {
	record, err := s.readRecord(r)
	if err == nil && !s.mayReadRecord(partOf(r.Context()), record) {
		return nil, newProblem(http.StatusNotFound, "no-record", fmt.Sprintf("record %d is not one that you may read", record.Sequence))
	}
	return record, err
}

// readRecord reads the record with the sequence in the request's path. It asks
// the leader of the NATS stream, since a replica may not have the record yet.
func (s *Server) readRecord(r *http.Request) (*journal.Record, error) {
	sequence, err := strconv.ParseUint(r.PathValue("sequence"), 10, 64)
	if err != nil || sequence == 0 {
		return nil, newProblem(http.StatusBadRequest, "bad-sequence",
			"the sequence of a record is a number from 1")
	}

	release, err := s.recordReads.await(r.Context())
	if err != nil {
		return nil, err
	}
	defer release()
	found, err := s.paced.Read(r.Context(), sequence, 1)
	if err != nil {
		return nil, err
	}
	if len(found) == 0 || found[0].Sequence != sequence {
		return nil, newProblem(http.StatusNotFound, "no-record",
			"the journal has no record "+strconv.FormatUint(sequence, 10))
	}
	return &found[0], nil
}

// recordsWithVerdicts returns records with their verdicts. For records from
// before the start of this instance, it applies the records again to find the
// verdicts.
func (s *Server) recordsWithVerdicts(ctx context.Context, found []journal.Record) ([]api.Record, error) {
	verdicts, err := s.replayVerdicts(ctx, found)
	if err != nil {
		return nil, err
	}

	described := make([]api.Record, len(found))
	for i := range found {
		verdict, ok := verdicts[found[i].Sequence]
		if !ok {
			verdict.Verdict, verdict.Reason, _ = s.opts.Projector.Verdict(found[i].Sequence)
		}
		described[i] = apiRecord(&found[i], verdict.Verdict, verdict.Reason)
	}
	return described, nil
}

// apiRecord converts a record for the API. The journal may hold arbitrary
// bytes, so content that cannot be embedded as JSON is returned as text.
func apiRecord(r *journal.Record, verdict view.Verdict, reason string) api.Record {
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
	if r.Err != nil && out.Reason == "" {
		out.Reason = strings.ToValidUTF8(r.Err.Error(), "\uFFFD")
	}

	if value := jsontext.Value(r.Raw); !jsonscan.TooDeep(r.Raw) && value.IsValid() {
		out.Event = value
	} else {
		out.RawText = strings.ToValidUTF8(string(r.Raw), "\uFFFD")
	}
	return out
}

// sequenceAt returns the first sequence at or after a time. If there is none,
// it returns the sequence of the next record.
func (s *Server) sequenceAt(ctx context.Context, at time.Time) (uint64, error) {
	sequence := uint64(0)
	err := s.paced.Each(ctx, records.Query{Since: at, Page: 1}, func(r *journal.Record) bool {
		sequence = r.Sequence
		return false
	})
	if err != nil {
		return sequence, err
	}
	if sequence > 0 {
		return sequence, nil
	}

	last, err := s.opts.Log.Last(ctx)
	return last + 1, err
}

// maxParallelRecordReads is the number of records that a request reads at the
// same time.
const maxParallelRecordReads = 8

// readRecordsBySequence reads the records with the given sequences
// concurrently, and returns them by sequence. It skips duplicates, and also 0,
// which the view uses for "no such record".
func (s *Server) readRecordsBySequence(ctx context.Context, sequences []uint64) (map[uint64]journal.Record, error) {
	wanted := slices.Compact(slices.Sorted(slices.Values(sequences)))
	if len(wanted) > 0 && wanted[0] == 0 {
		wanted = wanted[1:]
	}
	if len(wanted) == 0 {
		return nil, nil
	}

	release, err := s.recordReads.await(ctx)
	if err != nil {
		return nil, err
	}
	defer release()

	// Each worker writes only its own elements, so no lock is needed.
	batches := make([][]journal.Record, len(wanted))
	errs := make([]error, maxParallelRecordReads)
	var wg sync.WaitGroup
	for worker := range maxParallelRecordReads {
		wg.Go(func() {
			for n := worker; n < len(wanted) && errs[worker] == nil; n += maxParallelRecordReads {
				batches[n], errs[worker] = s.paced.Read(ctx, wanted[n], 1)
			}
		})
	}
	wg.Wait()

	found := make(map[uint64]journal.Record, len(wanted))
	for _, batch := range batches {
		for _, r := range batch {
			found[r.Sequence] = r
		}
	}
	return found, errors.Join(errs...)
}
