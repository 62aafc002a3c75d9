package server

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/timeline"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/why"
	"github.com/leadership-journal/journald/view"
)

// Limits of the tables. They are small because browsers with JavaScript wait
// for the tables too.
const (
	maxPageGroups  = 200
	maxTableLanes  = 10
	maxTableTerms  = 5   // of each lane
	maxOwnTerms    = 20  // on the page of a component
	minSearchMatch = 100 // a search reads pages until it has so many rows
)

// pageData is the input of the templates.
type pageData struct {
	Query    url.Values // without empty parameters
	Scripts  []string
	Title    string
	Sequence uint64
	Stale    string // reason for which the page may be out of date
	Problem  string // reason for which the tables are missing
	Empty    string // reason for which there are no rows

	Groups     []api.GroupRow // those with remarks
	Rows       []api.Row
	Candidates []api.CandidateRow
	Why        *why.Answer
	Lanes      []termsTable
	Record     *api.Record
	Next       string // cursor of the next page; empty: this is the last one
}

// termsTable has the newest terms of a component.
type termsTable struct {
	Group, Component string
	Terms            []api.Term
	HasOlder         bool
}

// Keep returns some parameters of the request.
func (d *pageData) Keep(names ...string) url.Values {
	kept := maps.Clone(d.Query)
	maps.DeleteFunc(kept, func(name string, _ []string) bool { return !slices.Contains(names, name) })
	return kept
}

// Link returns the address of another view at the same moment.
func (d *pageData) Link(namesAndValues ...string) string {
	query := d.Keep("at")
	for pair := range slices.Chunk(namesAndValues, 2) {
		query.Set(pair[0], pair[1])
	}
	return "/?" + query.Encode()
}

// Change returns the address of this view with one parameter changed.
func (d *pageData) Change(name, value string) string {
	query := maps.Clone(d.Query)
	query.Set(name, value)
	return "/?" + query.Encode()
}

// fillTables adds the tables of the view that the query selects.
func (s *Server) fillTables(r *http.Request, m *viewReader, sc groupsScope, d *pageData) error {
	m.read(func(v *view.View, _ time.Time, _ view.Liveness) { d.Sequence = v.Sequence() })
	switch {
	case d.Query.Has("record"):
		return s.fillRecord(r, d)
	case sc.group != "" && sc.component != "":
		return s.fillComponent(r.Context(), m, sc, d)
	case d.Query.Get("view") == "timeline":
		return s.fillTimeline(r.Context(), m, sc, d)
	}
	return s.fillOverview(m, sc, d)
}

func (s *Server) fillOverview(m *viewReader, sc groupsScope, d *pageData) (err error) {
	f := rowFilter{strings.Fields(strings.ToLower(d.Query.Get("q"))), d.Query.Get("state")}
	for {
		page, unknown := s.listGroups(m, sc)
		if unknown != nil {
			return unknown
		}
		for _, g := range page.Groups {
			d.addGroup(g, f)
		}
		if d.Next = page.Next; d.Next == "" || f.isEmpty() || len(d.Rows)+len(d.Candidates) >= minSearchMatch {
			break
		}
		if sc.after, err = parseGroupsPlace(url.Values{"cursor": {d.Next}}); err != nil {
			return err
		}
	}
	slices.SortStableFunc(d.Rows, func(a, b api.Row) int { return cmp.Compare(urgencyOf(&b), urgencyOf(&a)) })
	switch {
	case len(d.Rows)+len(d.Candidates) > 0 || d.Next != "":
	case f.isEmpty():
		d.Empty = "The journal has no components yet. Try: journald publish grant demo/web candidate=web-1 session=S1"
	default:
		d.Empty = "Nothing matches the search."
	}
	return nil
}

func (d *pageData) addGroup(g api.GroupRow, f rowFilter) {
	for _, row := range g.Components {
		if f.selects(&row) {
			d.Rows = append(d.Rows, row)
		}
	}
	for _, k := range g.Candidates {
		if f.state == "" && f.matches(k.Group+"/"+k.Name+" "+k.Address) {
			d.Candidates = append(d.Candidates, k)
		}
	}
	if len(g.Remarks()) > 0 && f.matches(g.Name) {
		d.Groups = append(d.Groups, g)
	}
}

// rowFilter is the search of the page.
type rowFilter struct {
	words []string
	state string
}

func (f rowFilter) isEmpty() bool { return len(f.words) == 0 && f.state == "" }

func (f rowFilter) matches(text string) bool {
	text = strings.ToLower(text)
	return !slices.ContainsFunc(f.words, func(word string) bool { return !strings.Contains(text, word) })
}

func (f rowFilter) selects(row *api.Row) bool {
	switch {
	case f.state == "look" && urgencyOf(row) == rowFine,
		f.state == "leaderless" && urgencyOf(row) != rowLeaderless,
		f.state == "unknown" && row.UnobservedSince.IsZero():
		return false
	}
	text := row.Group + "/" + row.Component + " " + row.Candidate
	if row.Leader != nil {
		text += " " + row.Leader.Address
	}
	return f.matches(text)
}

// Results of urgencyOf.
const (
	rowFine = iota
	rowNeedsLook
	rowLeaderless
)

func urgencyOf(row *api.Row) int {
	switch state := row.DisplayState(); {
	case state == "vacant", state == "released", state == "lapsed":
		return rowLeaderless
	case state == "unknown", len(row.Remarks()) > 0:
		return rowNeedsLook
	}
	return rowFine
}

func (s *Server) fillComponent(ctx context.Context, m *viewReader, sc groupsScope, d *pageData) (err error) {
	d.Title = sc.group + "/" + sc.component
	if err := s.fillOverview(m, sc, d); err != nil || d.Stale != "" {
		return err
	}
	m.read(func(v *view.View, now time.Time, live view.Liveness) {
		g := v.Group(sc.group)
		d.Candidates = componentState(g, g.Components[sc.component], now, live).Candidates
	})
	of := componentKey{sc.group, sc.component}
	if d.Why, err = s.explain(ctx, m, of, ""); err != nil {
		return err
	}
	return s.addTerms(ctx, m, of, maxOwnTerms, d)
}

func (s *Server) fillTimeline(ctx context.Context, m *viewReader, sc groupsScope, d *pageData) (err error) {
	d.Title = "Timeline"
	q := &timelineQuery{group: sc.group, afterGroup: sc.after.group, afterComponent: sc.after.component, limit: maxTableLanes}
	var lanes []api.Lane
	m.read(func(v *view.View, _ time.Time, _ view.Liveness) { lanes, err = s.emptyLanes(v, q) })
	if err != nil || d.Stale != "" {
		return err
	}
	if len(lanes) > maxTableLanes {
		lanes = lanes[:maxTableLanes]
		last := lanes[maxTableLanes-1]
		d.Next = groupsPlace{group: last.Group, continues: true, component: last.Component}.cursor()
	}
	for _, lane := range lanes {
		if err := s.addTerms(ctx, m, componentKey{lane.Group, lane.Component}, maxTableTerms, d); err != nil {
			return err
		}
	}
	return nil
}

func (s *Server) addTerms(ctx context.Context, m *viewReader, of componentKey, limit int, d *pageData) (err error) {
	all, hasOlder := m.rememberedTerms(&api.Leader{Group: of.group, Component: of.component}, 0)
	table := termsTable{Group: of.group, Component: of.component, HasOlder: hasOlder || len(all) > limit}
	shown := all[:min(len(all), limit)]
	if table.Terms = s.indexedTerms(of, shown); table.Terms == nil {
		table.Terms, err = s.describeTerms(ctx, shown)
	}
	d.Lanes = append(d.Lanes, table)
	return err
}

// indexedTerms describes consecutive terms without reading records. It returns
// nil if the index lacks one.
func (s *Server) indexedTerms(of componentKey, terms []view.Session) (out []api.Term) {
	if len(terms) == 0 {
		return nil
	}
	var r timeline.Range
	r.From.Sequence, r.To.Sequence = terms[len(terms)-1].Epoch, terms[0].Epoch
	lane := api.Lane{Group: of.group, Component: of.component}
	if s.timelines.live.FillLane(&lane, r); len(lane.Terms) < len(terms) {
		return nil
	}
	for i, t := range lane.Terms[:len(terms)] {
		out = append(out, api.Term{Epoch: t.Epoch, Candidate: t.Candidate, Since: t.Since})
		if terms[i].Ended != 0 { // at the requested moment
			out[i].Ended, out[i].EndSequence, out[i].Reason = t.Ended, t.EndSequence, t.Reason
		}
	}
	return out
}

func (s *Server) fillRecord(r *http.Request, d *pageData) error {
	d.Title = "Record " + d.Query.Get("record")
	r.SetPathValue("sequence", d.Query.Get("record"))
	found, err := s.readRecord(r)
	if err != nil {
		return err
	}
	shown, err := s.recordsWithVerdicts(r.Context(), []journal.Record{*found})
	if err == nil {
		d.Record = &shown[0]
	}
	return err
}
