package server

import (
	"cmp"
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/timeline"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/view"
)

// getHistory serves GET …/components/{component}/history. It lists the terms of
// a component, newest first.
//
// The view has the sequences of the records of each term, so the time to answer
// doesn't depend on the size of the journal. The view keeps only the newest
// terms: a page ends with the last one that it has, and the next page uses an
// older view.
func (s *Server) getHistory(w http.ResponseWriter, r *http.Request) error {
	query, err := parseQuery(r.URL.RawQuery, "limit", "cursor", "at")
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
	m, err := s.requestedView(r.Context(), query)
	if err != nil {
		return err
	}
	leader, err := m.leader(r) // fails if the component doesn't exist
	if err != nil {
		return err
	}
	page := &api.History{Sequence: m.newestRecord, AsOf: m.asOf, Group: leader.Group, Component: leader.Component}
	m.read(func(v *view.View, _ time.Time, _ view.Liveness) {
		if g, c, err := findComponent(v, r); err == nil {
			page.Unknown = g.UnknownPeriods(c)
		}
	})
	terms, hasMore, err := s.termsBefore(r.Context(), m, leader, before)
	if err != nil {
		return err
	}
	if len(terms) > limit {
		terms, hasMore = terms[:limit], true
	}
	if hasMore && len(terms) > 0 {
		page.Next = encodeCursor(strconv.FormatUint(terms[len(terms)-1].Epoch, 10))
	}
	if page.Terms, err = s.describeTerms(r.Context(), terms); err != nil {
		return err
	}
	writeJSON(w, http.StatusOK, page)
	return nil
}

// termsBefore returns the newest terms of a component before an epoch, 0 for
// all. hasOlder reports whether there may be more.
func (s *Server) termsBefore(
	ctx context.Context, m *viewReader, c *api.Leader, before uint64,
) (terms []view.Session, hasOlder bool, err error) {
	terms, hasOlder = m.rememberedTerms(c, before)
	if len(terms) > 0 || !hasOlder || before <= 1 {
		return terms, hasOlder, nil
	}
	b, err := s.historicViews.at(ctx, replay.Position{Sequence: before - 1}, s.now())
	if err != nil {
		return nil, false, err
	}
	terms, hasOlder = b.reader(b.time).rememberedTerms(c, before)
	if len(terms) > 0 && terms[0].Ended == 0 {
		terms[0].Ended = before // the grant of the next term
	}
	return terms, hasOlder, nil
}

// rememberedTerms returns the terms before an epoch that the view has, 0 for
// all.
func (m *viewReader) rememberedTerms(of *api.Leader, before uint64) (terms []view.Session, hasOlder bool) {
	m.read(func(v *view.View, _ time.Time, _ view.Liveness) {
		g := v.Group(of.Group)
		if g == nil || g.Components[of.Component] == nil {
			return
		}
		terms, hasOlder = g.Components[of.Component].TermHistory()
	})
	for before > 0 && len(terms) > 0 && terms[0].Epoch >= before {
		terms = terms[1:]
	}
	return terms, hasOlder
}

// describeTerms adds the contents of the terms' records.
func (s *Server) describeTerms(ctx context.Context, terms []view.Session) ([]api.Term, error) {
	var wanted []uint64
	for _, t := range terms {
		wanted = append(wanted, t.Epoch, t.Confirmed, t.Intent, t.Ended)
	}
	found, err := s.readMany(ctx, wanted)
	if err != nil {
		return nil, err
	}
	timeOf := func(sequence uint64) time.Time {
		r := found[sequence]
		return view.OccurredAt(&r)
	}
	all := make([]api.Term, len(terms))
	for i, t := range terms {
		all[i] = api.Term{
			Epoch: t.Epoch, Candidate: t.Candidate, Session: t.ID, Since: timeOf(t.Epoch), ConfirmedAt: timeOf(t.Confirmed),
			Address: publishedAddress(found[t.Intent].Event.Data), Ended: timeOf(t.Ended), EndSequence: t.Ended,
		}
		grant, confirm := found[t.Epoch].Event, found[t.Confirmed].Event
		all[i].Sender = cmp.Or(grant.Sender(), confirm.Sender())
		if t.Ended != 0 {
			all[i].Reason = timeline.EndReason(found[t.Ended].Event.Data)
		}
	}
	return all, nil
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
