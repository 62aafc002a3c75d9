package server

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/history"
	"github.com/leadership-journal/journald/internal/history/timeline"
	"github.com/leadership-journal/journald/internal/tracker"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/words"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/view"
)

// getHistory serves GET …/components/{component}/history. It lists the terms of
// leadership of a component, the newest first. The cursor is the sequence of the
// grant of the last term listed.
//
// A view remembers which records began, confirmed and ended each term, and those are read.
func (s *Server) getHistory(w http.ResponseWriter, r *http.Request) error {
	query, err := parseQuery(r.URL.RawQuery, "limit", "cursor", "at", "index")
	if err != nil {
		return err
	}
	limit, err := parseLimit(query)
	if err != nil {
		return err
	}
	before, err := sequenceCursor(query)
	if err != nil {
		return err
	}

	readsBack, err := parseBool(query, "index")
	if err != nil {
		return err
	}

	reader, err := s.requestedView(r.Context(), r.PathValue("group"), query)
	if err != nil {
		return err
	}
	leader, err := requestedLeader(reader, r) // fails if the component doesn't exist
	if err != nil {
		return err
	}
	page := &api.History{
		Sequence:  reader.NewestRecord,
		AsOf:      reader.AsOf,
		Group:     leader.Group,
		Component: leader.Component,
	}
	reader.Read(func(v *view.View, _ time.Time, _ view.Liveness) {
		if g, c, err := findComponent(v, r); err == nil {
			page.UnobservedPeriods = g.UnobservedPeriods(c)
		}
	})

	found, err := s.service.Past().TermsBefore(r.Context(), reader, leader.Group, leader.Component, before)
	terms, hasMore := found.List, found.HasOlder
	if page.OlderLost = errors.Is(err, api.ErrLost); err != nil && !page.OlderLost {
		return err
	}
	if len(terms) > limit {
		terms, hasMore = terms[:limit], true
	}
	if hasMore && len(terms) > 0 {
		page.Next = encodeCursor(strconv.FormatUint(terms[len(terms)-1].Granted, 10))
	}

	unfollowed := sync.OnceValue(func() map[uint64]bool { return s.unfollowed(r.Context(), page, terms[len(terms)-1].Granted) })
	if page.Terms, err = s.describeTerms(r.Context(), terms, unfollowed); err != nil {
		return err
	}
	if err := s.addIndexed(r.Context(), page, terms, readsBack); err != nil {
		return err
	}
	writeJSON(w, http.StatusOK, page)
	return nil
}

// addIndexed adds to the terms of a page what no record of theirs tells, and the index of the report does.
// Reading further back than the index reaches takes up to a second, so it is done only on request.
func (s *Server) addIndexed(ctx context.Context, page *api.History, terms []history.Term, readsBack bool) (err error) {
	if len(terms) == 0 {
		return nil
	}
	byGrant := make(map[uint64]*api.Term, len(terms))
	for i, t := range terms {
		byGrant[t.Granted] = &page.Terms[i]
	}
	index, from := s.service.Timelines().Live(), replay.Position{Sequence: slices.Min(slices.Collect(maps.Keys(byGrant)))}
	if readsBack {
		index, err = s.service.Timelines().ForRange(ctx, page.Group, timeline.Range{From: from}, time.Now())
	}
	if err != nil && (index == nil || !errors.Is(err, api.ErrLost)) {
		return err
	}
	if extent := index.Extent(); !extent.StartsBefore(from) { // first, since the index may be growing
		page.IndexedFrom = extent.Start
	}
	index.FillTerms(page.Group, page.Component, cmp.Or(page.AsOf, time.Now()), byGrant)
	return nil
}

// unfollowed returns the grants of the terms after which nobody led although somebody was expected to.
// It asks the index of the report, since a view does not remember that.
func (s *Server) unfollowed(ctx context.Context, page *api.History, oldest uint64) map[uint64]bool {
	// If older records can't be read, the causes are those that the terms' own records show.
	index, _ := s.service.Timelines().ForRange(ctx, page.Group, timeline.Range{From: replay.Position{Sequence: oldest}}, time.Now())
	if index == nil {
		return nil
	}
	return index.Unfollowed(page.Group, page.Component, cmp.Or(page.AsOf, time.Now()))
}

// describeTerms reads the records of the terms to find their times, addresses
// and senders, and the reasons for which they ended.
func (s *Server) describeTerms(ctx context.Context, terms []history.Term, unfollowed func() map[uint64]bool) ([]api.Term, error) {
	// The records of a whole page could have a gigabyte.
	const termsAtOnce = 8
	described := make([]api.Term, 0, len(terms))
	for some := range slices.Chunk(terms, termsAtOnce) {
		more, err := s.describeSomeTerms(ctx, some, unfollowed)
		if err != nil {
			return nil, err
		}
		described = append(described, more...)
	}
	return described, nil
}

// describeSomeTerms tries until it lacks no record, since each may cite others.
func (s *Server) describeSomeTerms(ctx context.Context, terms []history.Term, unfollowed func() map[uint64]bool) ([]api.Term, error) {
	var missing []uint64
	known, described := map[uint64]*journal.Record{0: {}}, make([]api.Term, len(terms))
	find := func(sequence uint64) *journal.Record {
		if known[sequence] == nil {
			known[sequence], missing = known[0], append(missing, sequence)
		}
		return known[sequence]
	}
	for ; ; missing = nil {
		for i, t := range terms {
			term := t.ConfirmedTerm(find)
			term.Ending.IsUnfollowed = term.Ending.Cause().Kind == words.Handover && t.MayBeUnfollowed(find) && unfollowed()[t.Granted]
			described[i] = describeTerm(term, find)
			described[i].Epoch, described[i].TwoHolders = s.epochOf(described[i].Granted), t.Disputes
		}
		if len(missing) == 0 {
			return described, nil
		}
		found, err := s.service.ReadKeptRecords(ctx, missing)
		if err != nil {
			return nil, err
		}
		for sequence, r := range found {
			known[sequence] = &r
		}
	}
}

func describeTerm(t tracker.Term, find func(uint64) *journal.Record) api.Term {
	out := api.Term{
		Granted: t.Granted, Candidate: t.Candidate, Session: t.Session, Since: t.Since, ConfirmedAt: t.ConfirmedAt, EndSequence: t.EndedBy,
		Address: publishedAddress(find(t.AddressBy).Event.Data),
		Sender:  cmp.Or(find(t.Granted).Event.Sender(), find(t.ConfirmedBy).Event.Sender()),
	}
	out.IsConfirmLost = t.ConfirmedBy != 0 && find(t.ConfirmedBy).Event.Data == nil
	if t.IsLate {
		out.Granted, out.IsLate = 0, true
	}
	if t.Ending.IsOver {
		out.Cause = new(t.Ending.Cause())
	}
	switch {
	case t.EndedBy == 0:
		out.Stopped = t.Until
	case find(t.EndedBy).Event.Data == nil:
		out.Ended, out.Reason, out.Cause = t.Until, "not known: the record is lost", nil
	default:
		out.Ended, out.Reason = t.Until, t.Ending.Reason
	}
	return out
}

// publishedAddress returns the leader's address: from its confirm, or from an
// observation of its own election.
func publishedAddress(data journal.Data) string {
	switch d := data.(type) {
	case *journal.Confirm:
		return d.Address
	case *journal.Watch:
		return d.Entry.Address
	}
	return ""
}
