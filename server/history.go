package server

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/history"
	"github.com/leadership-journal/journald/internal/history/timeline"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/words"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/view"
)

// getHistory serves GET …/components/{component}/history. It lists the terms of
// leadership of a component, the newest first. The cursor is the epoch of the
// last term listed, which is the sequence of its grant.
//
// The journal is not scanned. The view remembers which records began, confirmed
// and ended each recent term, and only those are read. When a client pages past
// the oldest term that the view remembers, an older view is restored.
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

	reader, err := s.requestedView(r.Context(), query)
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

	notes := causeRecords{}
	terms, hasMore, err := s.termsBefore(r.Context(), reader, leader, before, notes)
	if page.OlderLost = errors.Is(err, api.ErrLost); err != nil && !page.OlderLost {
		return err
	}
	if len(terms) > limit {
		terms, hasMore = terms[:limit], true
	}
	if hasMore && len(terms) > 0 {
		page.Next = encodeCursor(strconv.FormatUint(terms[len(terms)-1].Epoch, 10))
	}

	if page.Terms, err = s.describeTerms(r.Context(), terms, notes); err != nil {
		return err
	}
	writeJSON(w, http.StatusOK, page)
	return nil
}

// causeRecords has the records with the causes of terms, by epoch.
type causeRecords map[uint64]uint64

// termsBefore returns the newest terms with an epoch below before, or the
// newest of all if before is 0. leader only identifies the component. hasOlder
// reports whether there may be more. It adds their causes to notes.
func (s *Server) termsBefore(
	ctx context.Context, reader *history.Moment, leader *api.Leader, before uint64, notes causeRecords,
) (terms []view.Session, hasOlder bool, err error) {
	terms, hasOlder = rememberedTerms(reader, leader, before, notes)
	if len(terms) > 0 || !hasOlder || before <= 1 {
		return terms, hasOlder, nil
	}

	// This view has forgotten the requested terms. Restore the one from just
	// before the grant at the cursor, in which they are the newest.
	older, err := s.service.ViewAt(ctx, replay.Position{Sequence: before - 1})
	if err != nil {
		return nil, false, err
	}
	terms, hasOlder = rememberedTerms(older, leader, before, notes)
	if len(terms) > 0 && terms[0].Ended == 0 {
		// The newest term of the older view was still open, so the grant at the
		// cursor has ended it.
		terms[0].Ended = before
	}
	return terms, hasOlder, nil
}

// rememberedTerms is like termsBefore, but is limited to the terms that this
// view remembers.
func rememberedTerms(
	vr *history.Moment, leader *api.Leader, before uint64, notes causeRecords,
) (terms []view.Session, hasOlder bool) {
	vr.Read(func(v *view.View, _ time.Time, _ view.Liveness) {
		g := v.Group(leader.Group)
		if g == nil || g.Components[leader.Component] == nil {
			return
		}
		terms, hasOlder = g.Components[leader.Component].TermHistory()
		if h := g.Components[leader.Component].Handover; h != nil {
			for _, cause := range h.Causes {
				notes[cause.Epoch] = cause.Sequence
			}
		}
	})
	for before > 0 && len(terms) > 0 && terms[0].Epoch >= before {
		terms = terms[1:]
	}
	return terms, hasOlder
}

// describeTerms reads the records of the terms to find their times, addresses
// and senders, and the reasons for which they ended.
func (s *Server) describeTerms(ctx context.Context, terms []view.Session, notes causeRecords) ([]api.Term, error) {
	// The records of a whole page could have a gigabyte.
	const termsAtOnce = 8
	described := make([]api.Term, 0, len(terms))
	for some := range slices.Chunk(terms, termsAtOnce) {
		more, err := s.describeSomeTerms(ctx, some, notes)
		if err != nil {
			return nil, err
		}
		described = append(described, more...)
	}
	return described, nil
}

func (s *Server) describeSomeTerms(ctx context.Context, terms []view.Session, notes causeRecords) ([]api.Term, error) {
	var wanted []uint64
	for _, t := range terms {
		wanted = append(wanted, t.Epoch, t.Confirmed, t.Intent, t.Ended, notes[t.Epoch])
	}
	found, err := s.service.ReadKeptRecords(ctx, wanted)
	if err != nil {
		return nil, err
	}

	causes, err := s.readCauses(ctx, terms, found)
	if err != nil {
		return nil, err
	}

	// A step that has not happened has the sequence 0. It maps to the zero
	// record, and so to the zero time.
	timeOf := func(sequence uint64) time.Time {
		r := found[sequence]
		return view.OccurredAt(&r)
	}

	described := make([]api.Term, len(terms))
	for i, t := range terms {
		described[i] = api.Term{
			Epoch:       t.Epoch,
			Candidate:   t.Candidate,
			Session:     t.ID,
			Since:       timeOf(t.Epoch),
			ConfirmedAt: timeOf(t.Confirmed),
			Address:     publishedAddress(found[t.Intent].Event.Data),
			Ended:       timeOf(t.Ended),
			EndSequence: t.Ended,
		}
		if p := t.Period(); !p.Since.IsZero() {
			described[i].Since, described[i].Ended = p.Since, p.Until
			if t.Confirmed != 0 && p.Since.Before(timeOf(t.Epoch)) { // both were reported late
				described[i].ConfirmedAt = p.Since.Add(max(found[t.Confirmed].Event.Time.Sub(found[t.Epoch].Event.Time), 0))
			}
		}
		if t.Ended == 0 {
			described[i].Ended, described[i].Stopped = time.Time{}, described[i].Ended
		}
		grant, confirm := found[t.Epoch].Event, found[t.Confirmed].Event
		described[i].Sender = cmp.Or(grant.Sender(), confirm.Sender())
		if _, isKept := found[t.Ended]; t.Ended != 0 && !isKept {
			described[i].Reason = "not known: the record is lost"
		} else if t.Ended != 0 {
			described[i].Reason = timeline.EndReason(found[t.Ended].Event.Data)
			var ending words.Ending
			ending.AddEnd(found[t.Ended].Event.Data, func(sequence uint64) journal.Data { return causes[sequence].Event.Data })
			ending.Add(found[notes[t.Epoch]].Event.Data)
			described[i].Cause = new(ending.Cause())
		}
	}
	return described, nil
}

// readCauses reads the records that led to the ends of terms, and those that led
// to them.
func (s *Server) readCauses(
	ctx context.Context, terms []view.Session, found map[uint64]journal.Record,
) (map[uint64]journal.Record, error) {
	var wanted []uint64
	for _, t := range terms {
		if d := journal.RevokeOf(found[t.Ended].Event.Data); d != nil && d.Decision != nil {
			wanted = append(wanted, d.Cause...)
		}
	}
	causes, err := s.service.ReadKeptRecords(ctx, wanted)
	if err != nil {
		return nil, err
	}
	wanted = nil
	for _, r := range causes {
		if d, ok := r.Event.Data.(*journal.Yield); ok {
			wanted = append(wanted, d.Cause...)
		}
	}
	orders, err := s.service.ReadKeptRecords(ctx, wanted)
	maps.Copy(causes, orders)
	return causes, err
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
