package server

import (
	"bufio"
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/history/timeline"
	"github.com/leadership-journal/journald/internal/service"
	"github.com/leadership-journal/journald/internal/tracker"
	"github.com/leadership-journal/journald/view"
)

// maxTimelineEntries is the number of terms, target states and events at which
// a page of the timeline ends. The last component of a page may exceed it.
const maxTimelineEntries = 20_000

// getTimeline serves GET /v1/timeline, the data for a chart of leadership over
// time. Each component is a lane, with its terms of leadership, the contents of
// its targets (spans), and notable events such as alerts (marks).
//
// The current view has the components, and an index in memory has their history and the
// delisted ones. If the index does not reach back far enough yet, the
// response is partial and says so. Without the index a busy day would take seconds to read,
// and a stored one would be one more format to migrate and to verify.
func (s *Server) getTimeline(w http.ResponseWriter, r *http.Request) error {
	query, err := parseQuery(r.URL.RawQuery, "group", "component", "from", "to", "limit", "cursor")
	if err != nil {
		return err
	}
	ctx := r.Context()
	q, err := s.parseTimelineQuery(query)
	if err != nil {
		return err
	}
	q.part = service.PartOf(ctx)
	if err := s.service.AwaitCurrentView(ctx); err != nil {
		return err
	}

	page := &api.Timeline{JournalBegan: s.service.BeganAfter(ctx, q.From, q.To)}
	var unknown error
	var delists bool
	s.opts.Projector.ReadLive(func(v *view.View, now time.Time, live view.Liveness) {
		page.Sequence, delists = v.Sequence(), v.DelistAfter() != 0
		page.Components, unknown = s.emptyTimelineRows(v, q)
		for i := range page.Components {
			lane := &page.Components[i]
			present := tracker.PresentOf(v.Group(lane.Group), v.Component(lane.Group, lane.Component), live, now)
			lane.UnobservedSince = cmp.Or(lane.UnobservedSince, present.UnknownSince)
		}
	})
	if unknown != nil && !delists {
		return unknown
	}

	index, err := s.service.Timelines().ForRange(ctx, q.group, q.Range, time.Now())
	if err != nil {
		return err
	}
	if extent := index.Extent(); !extent.StartsBefore(q.From) {
		page.CompleteFrom = extent.StartTime
		page.IsStillIndexing = !extent.IsFull
	}
	if delists {
		page.Components = q.withDelisted(page.Components, index)
	}
	if unknown != nil && len(page.Components) == 0 && !page.IsStillIndexing {
		return unknown
	}

	q.fillPage(page, index)
	s.addEpochs(page.Components)
	page.Outages = index.Outages(q.Range)
	if q.part != nil {
		s.opts.Projector.Read(func(v *view.View) {
			page.Marks = slices.DeleteFunc(page.Marks, func(m api.TimelineMark) bool {
				if m.Kind == "alert" && !q.part.Has(m.Group, m.Component) {
					return !service.NamesNobody(m.Name)
				}
				return m.Candidate != "" && !q.part.HasCandidate(v.Group(m.Group), m.Candidate)
			})
		})
	}
	streamJSON(w, page)
	return nil
}

// streamJSON is like writeJSON for an answer of megabytes: the client receives
// it while it is encoded.
func streamJSON(w http.ResponseWriter, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	out := bufio.NewWriterSize(w, 128<<10)
	if json.MarshalWrite(out, body, jsontext.AllowInvalidUTF8(true)) != nil || out.Flush() != nil {
		panic(http.ErrAbortHandler) // the status is sent, so close the connection
	}
}

// timelineQuery selects a part of the timeline.
type timelineQuery struct {
	timeline.Range
	part                       *service.Part
	group, component           string // if empty, all are selected
	afterGroup, afterComponent string // the last component of the previous page
	limit                      int    // number of components
}

func (s *Server) parseTimelineQuery(query url.Values) (q *timelineQuery, err error) {
	q = &timelineQuery{group: query.Get("group"), component: query.Get("component")}
	if q.component != "" && q.group == "" {
		return nil, api.BadQuery("component", "requires group")
	}
	if q.limit, err = parseLimit(query); err != nil {
		return nil, err
	}

	cursor, err := decodeCursor(query)
	if err != nil {
		return nil, err
	}
	var hasCursor bool
	q.afterGroup, q.afterComponent, hasCursor = strings.Cut(cursor, "\x00")
	if cursor != "" && !hasCursor {
		return nil, badCursor()
	}
	if q.group != "" && hasCursor && q.afterGroup != q.group {
		return nil, api.BadQuery("cursor", "is from a list of another group")
	}

	if q.From, err = parsePosition("from", query.Get("from"), time.Now()); err != nil {
		return nil, err
	}
	if q.To, err = parsePosition("to", query.Get("to"), time.Now()); err != nil {
		return nil, err
	}
	if q.isReversed() {
		return nil, api.BadQuery("to", "is before from")
	}
	return q, nil
}

// isReversed reports whether the range ends before it begins. It does not
// compare a time with a sequence.
func (q *timelineQuery) isReversed() bool {
	if q.To.Sequence > 0 {
		return q.To.Sequence < q.From.Sequence
	}
	return !q.To.Time.IsZero() && q.To.Time.Before(q.From.Time)
}

// emptyTimelineRows returns an empty row of the timeline (a lane) for each
// component on the page, ordered by group and name. If more components follow,
// it returns one lane beyond q.limit.
func (s *Server) emptyTimelineRows(v *view.View, q *timelineQuery) (lanes []api.ComponentTimeline, err error) {
	groups := []string{q.group}
	if q.group == "" {
		groups = q.part.Groups(v)
	} else if g, notFound := q.part.Find(v, q.group, q.component); notFound != nil {
		return nil, notFound
	} else if q.component != "" {
		return []api.ComponentTimeline{emptyTimelineRow(g, q.component)}, nil
	}

	first, _ := slices.BinarySearch(groups, q.afterGroup)
	for _, group := range groups[first:] {
		g := v.Group(group)
		names := q.part.Components(group, s.componentNames.components(g))
		if group == q.afterGroup {
			names = namesAfter(names, q.afterComponent)
		}
		for _, name := range names {
			lanes = append(lanes, emptyTimelineRow(g, name))
			if len(lanes) > q.limit {
				return lanes, nil
			}
		}
	}
	return lanes, nil
}

func emptyTimelineRow(g *view.Group, component string) api.ComponentTimeline {
	c := g.Components[component]
	return api.ComponentTimeline{
		Group:           g.Name,
		Component:       c.Name,
		IsOnlyObserved:  g.IsOnlyObserved(c),
		UnobservedSince: g.UnobservedSince(c),
	}
}

// withDelisted merges the lanes of the view with the delisted ones that follow the cursor.
func (q *timelineQuery) withDelisted(lanes []api.ComponentTimeline, index *timeline.Index) []api.ComponentTimeline {
	compare := func(a, b api.ComponentTimeline) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Component, b.Component))
	}
	cursor := api.ComponentTimeline{Group: q.afterGroup, Component: q.afterComponent}
	for _, lane := range index.DelistedLanes(q.group, q.component, q.Range) {
		if q.part.Has(lane.Group, lane.Component) && compare(lane, cursor) > 0 {
			lanes = append(lanes, lane)
		}
	}
	slices.SortStableFunc(lanes, compare)
	// The index of an older range does not know that a name has returned.
	return slices.CompactFunc(lanes, func(a, b api.ComponentTimeline) bool { return compare(a, b) == 0 })
}

// fillPage adds the history of each component to a page of the timeline. When
// the page is full, it drops the remaining components and sets the cursor. The
// first component always fits.
func (q *timelineQuery) fillPage(page *api.Timeline, index *timeline.Index) {
	entries := 0
	for i := range page.Components {
		lane := &page.Components[i]
		if i == q.limit || entries+len(page.Marks) >= maxTimelineEntries {
			last := page.Components[i-1]
			page.Components = page.Components[:i]
			page.Next = encodeCursor(last.Group + "\x00" + last.Component)
			break
		}

		// Add the events and unobserved periods of the group itself once, with
		// its first component.
		if i == 0 || page.Components[i-1].Group != lane.Group {
			page.Marks = append(page.Marks, index.Marks(lane.Group, noComponent, q.Range)...)
			page.Unobserved = append(page.Unobserved, index.Unobserved(lane.Group, noComponent, q.Range)...)
		}
		page.Marks = append(page.Marks, index.Marks(lane.Group, lane.Component, q.Range)...)
		page.Unobserved = append(page.Unobserved, index.Unobserved(lane.Group, lane.Component, q.Range)...)
		entries += index.FillLane(lane, q.Range)
	}
	slices.SortFunc(page.Marks, func(a, b api.TimelineMark) int { return cmp.Compare(a.Sequence, b.Sequence) })
}
