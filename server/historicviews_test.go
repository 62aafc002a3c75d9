package server_test

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
	"github.com/leadership-journal/journald/view/standing"
)

// turns returns events of a component whose leader changes with every ninth
// event. Some have no effect.
func turns(first, n int) []journal.Event {
	all := make([]journal.Event, 0, n)
	for i := first; i < first+n; i++ {
		term := i / 9
		session := fmt.Sprintf("S%d", term)
		e := journal.Event{
			ID: fmt.Sprintf("turn-%d", i), Source: "candidate/test", Group: "past", Component: "web", Time: time.Now().UTC(),
		}
		holder := fmt.Sprintf("web-%d", term%2)
		switch i % 9 {
		case 0:
			e.Data = &journal.Grant{Candidate: holder, Session: session}
		case 1:
			e.Data = &journal.Confirm{Candidate: holder, Session: session, Attempt: 1, Address: "http://" + session}
		case 2:
			e.Data = &journal.Confirm{Candidate: holder, Session: session, Attempt: 1, Address: "http://" + session} // a repeated attempt
		case 3:
			e.Data = &journal.Ready{Session: "of nobody", Ready: true}
		case 4:
			e.Group, e.Component, e.Data = "other", "db", &journal.Grant{Candidate: "db-0", Session: session}
		case 5:
			if e.Data = (&journal.Ready{Session: session, Ready: true}); term%5 == 0 { // the next grant supersedes this term
				e.Data = &journal.Revoke{Session: session, Reason: "lost"}
			}
		default:
			e.Group, e.Component, e.Data = fmt.Sprintf("g%d", i%5), "db", &journal.Grant{Candidate: "db-1", Session: session}
		}
		all = append(all, e)
	}
	return all
}

// journalOf appends n events, and takes snapshots at some sequences.
func (h *harness) journalOf(n int, snapshots ...uint64) *view.View {
	h.tb.Helper()
	for first := 0; first < n; first += 500 {
		_, err := h.log.Append(h.tb.Context(), turns(first, min(500, n-first))...)
		require.NoError(h.tb, err)
	}
	v := view.New()
	for _, at := range snapshots {
		h.goOn(v, at)
		_, err := h.archive.Save(h.tb.Context(), v)
		require.NoError(h.tb, err)
	}
	return v
}

func (h *harness) goOn(v *view.View, sequence uint64) {
	h.tb.Helper()
	for v.Sequence() < sequence {
		batch, err := h.log.Read(h.tb.Context(), v.Sequence()+1, int(sequence-v.Sequence()))
		require.NoError(h.tb, err)
		for i := range batch {
			v.Apply(&batch[i])
		}
	}
}

const longAgo = 700

// restarted returns a server whose projector started from a snapshot.
func restarted(t *testing.T) *harness {
	t.Helper()
	return start(t, options{initialView: func(h *harness) *view.View { return h.journalOf(longAgo, 200, 450, 650) }})
}

// The records concern all groups, and are not consecutive.
func TestRecordsOfAllGroupsBeforeASnapshot(t *testing.T) {
	h := start(t, options{initialView: func(h *harness) *view.View {
		var events []journal.Event
		for i := range 3 {
			instance := fmt.Sprint("journald-", i)
			events = append(events, journal.Event{
				ID: instance, Source: "projector/" + instance, Group: "_", Data: &journal.Takeover{Instance: instance, Rules: view.Rules},
			}, turns(i, 1)[0])
		}
		_, err := h.log.Append(h.tb.Context(), events...)
		require.NoError(h.tb, err)
		v := view.New()
		h.goOn(v, uint64(len(events)))
		return v
	}})
	var page api.Records
	h.get("/v1/events?kind=takeover&to=seq:6", &page)
	require.Len(t, page.Records, 3)
	for _, r := range page.Records {
		require.Equal(t, view.Applied, r.Verdict)
	}
}

func at(path, when string) string { return path + "?at=" + url.QueryEscape(when) }

func TestHistoricGroups(t *testing.T) {
	h := restarted(t)
	v := view.New()
	for _, n := range []uint64{1, 2, 6, 199, 200, 201, 333, 449, 650, 651, longAgo} {
		h.goOn(v, n)
		where := fmt.Sprintf("seq:%d", n)
		var component api.Component
		h.get(at("/v1/groups/past/components/web", where), &component)
		require.Equal(t, n, component.Sequence)
		require.True(t, v.Time().Equal(component.AsOf))
		c := v.Group("past").Components["web"]
		require.Equal(t, c.Phase(), component.Phase)
		require.Equal(t, c.Epoch, component.Epoch)
		require.Equal(t, c.Term == nil, component.Term == nil)
		var group api.Group
		h.get(at("/v1/groups/past", where), &group)
		require.Equal(t, v.Group("past").Version, group.Version)
		require.Equal(t, component.AsOf, group.AsOf)
		var groups api.Groups
		h.get(at("/v1/groups", where), &groups)
		require.Len(t, groups.Groups, len(v.Groups()))
		require.Equal(t, n, groups.Sequence)
		var leader api.Leader
		a := h.do("GET", at("/v1/groups/past/components/web/leader", where), "", "")
		require.NoError(t, json.Unmarshal([]byte(a.body), &leader))
		require.Equal(t, n, leader.Sequence)
		require.Equal(t, map[bool]int{true: http.StatusOK, false: http.StatusServiceUnavailable}[c.Phase() == "confirmed"], a.status)
		var candidate standing.Candidate
		h.get(at("/v1/groups/past/candidates/web-0", where), &candidate)
		require.Equal(t, standing.StateOf(v, "past", "web-0"), candidate)
	}
	var now api.Component
	h.get("/v1/groups/past/components/web", &now)
	require.True(t, now.AsOf.IsZero(), "the present view has no time")
}

// A time selects all records up to it, including those with the same time.
func TestHistoricViewByTime(t *testing.T) {
	h := restarted(t)
	records, err := h.log.Read(t.Context(), 1, longAgo)
	require.NoError(t, err)
	last := map[int64]uint64{} // last sequence with each time
	v := view.New()
	for i := range records {
		v.Apply(&records[i])
		last[v.Time().UnixNano()] = v.Sequence()
	}
	for _, n := range []int{0, 1, 199, 200, 449, 450, 651, longAgo - 2} {
		when := records[n].Time
		var groups api.Groups
		h.get(at("/v1/groups", when.Format(time.RFC3339Nano)), &groups)
		require.Equal(t, last[when.UnixNano()], groups.Sequence)
		require.True(t, when.Equal(groups.AsOf))
		next := when.Add(1)
		h.get(at("/v1/groups", next.Format(time.RFC3339Nano)), &groups)
		require.True(t, next.Equal(groups.AsOf), "ages count from the requested time")
	}
	var recent api.Groups
	h.get(at("/v1/groups", "-1ms"), &recent)
	require.Greater(t, recent.Sequence, uint64(longAgo-1))
}

func TestInvalidPositions(t *testing.T) {
	h := restarted(t)
	for when, want := range map[string]string{
		"seq:100000": "there is no record 100000 yet; the newest record is seq:7",
		time.Now().Add(time.Hour).UTC().Format(time.RFC3339): "is in the future; the newest record is seq:",
		"":                     "is empty",
		"seq:0":                "is not a sequence",
		"2001-01-01T00:00:00Z": "is before the first record, of 20",
		"yesterday":            "is not a time",
	} {
		for _, path := range []string{
			"/v1/groups", "/v1/groups/past", "/v1/groups/past/components/web", "/v1/groups/past/components/web/leader",
			"/v1/groups/past/components/web/history", "/v1/groups/past/components/web/why", "/v1/groups/past/candidates/web-0",
		} {
			a := h.do("GET", at(path, when), "", "")
			require.Equal(t, http.StatusBadRequest, a.status, a.body)
			require.Contains(t, problemOf(t, a).Detail, want)
		}
	}
	later := h.do("GET", at("/v1/groups/other", "seq:3"), "", "")
	require.Equal(t, http.StatusNotFound, later.status)
	require.Contains(t, problemOf(t, later).Detail, "as of seq:3: ", "the term began later")
}

func TestHistoricHistory(t *testing.T) {
	h := restarted(t)
	var all, then api.History
	h.get("/v1/groups/past/components/web/history?limit=1000", &all)
	h.get(at("/v1/groups/past/components/web/history", "seq:30"), &then)
	require.EqualValues(t, 30, then.Sequence)
	require.Len(t, then.Terms, 4)
	require.True(t, then.Terms[0].Ended.IsZero(), "the term ended later")
	n := len(all.Terms)
	require.Equal(t, all.Terms[n-3:], then.Terms[1:])
}

// History pages beyond the terms that a view keeps equal those of a complete
// replay, also with at.
func TestHistoryPages(t *testing.T) {
	const last = 4000 // 445 terms
	h := start(t, options{initialView: func(h *harness) *view.View { return h.journalOf(last, 1100, last) }})
	records, err := h.log.Read(t.Context(), 1, last)
	require.NoError(t, err)
	for _, c := range []struct {
		end   int
		limit int
	}{{last, 1000}, {last, 100}, {3000, 1000}, {2, 10}} {
		var got []api.Term
		for next, pages := "", 0; ; pages++ {
			require.Less(t, pages, 20)
			var page api.History
			h.get(at("/v1/groups/past/components/web/history", fmt.Sprintf("seq:%d", c.end))+fmt.Sprintf("&limit=%d&cursor=%s", c.limit, next), &page)
			got = append(got, page.Terms...)
			if next = page.Next; next == "" {
				break
			}
		}
		for i := range got {
			require.Equal(t, got[i].EndSequence != 0, got[i].Cause != nil)
			got[i].Cause = nil
		}
		require.Equal(t, termsOf(records[:c.end]), got, "up to %d", c.end)
	}
}

// termsOf returns the terms of past/web from a complete replay, newest first.
func termsOf(records []journal.Record) (terms []api.Term) {
	v, open := view.New(), (*view.Term)(nil)
	for i := range records {
		r := &records[i]
		v.Apply(r)
		if v.Group("past") == nil {
			continue
		}
		c := v.Group("past").Components["web"]
		if open != nil && c.Term != open {
			terms[0].Ended, terms[0].EndSequence, terms[0].Reason = r.Time, r.Sequence, "superseded"
			if d, ok := r.Event.Data.(*journal.Revoke); ok {
				terms[0].Reason = d.Reason
			}
		}
		if c.Term != nil && c.Term != open {
			t := api.Term{Epoch: r.Sequence, Candidate: c.Term.Candidate, Session: c.Term.Session, Since: r.Time, Sender: "claimed by " + r.Event.Source}
			terms = append([]api.Term{t}, terms...)
		}
		if open = c.Term; open != nil && open.Confirmed && terms[0].ConfirmedAt.IsZero() {
			terms[0].ConfirmedAt, terms[0].Address = r.Time, c.Leader().Address
		}
	}
	return terms
}

// Records have their verdicts, whether this instance applied them or a former
// one did.
func TestVerdictsOfOlderRecords(t *testing.T) {
	h := restarted(t)
	want := map[uint64]view.Result{}
	records, err := h.log.Read(t.Context(), 1, longAgo)
	require.NoError(t, err)
	v := view.New()
	for i := range records {
		want[records[i].Sequence] = v.Apply(&records[i])
	}
	seen := 0
	check := func(r api.Record) {
		t.Helper()
		if r.Sequence > longAgo {
			return
		}
		seen++
		require.Equal(t, want[r.Sequence].Verdict, r.Verdict, "record %d", r.Sequence)
		require.Equal(t, want[r.Sequence].Reason, r.Reason, "record %d", r.Sequence)
	}
	for path, atLeast := range map[string]int{
		"/v1/events?limit=64": longAgo, "/v1/events?limit=1000": longAgo, "/v1/events?group=past&limit=50": longAgo / 2,
		"/v1/events?kind=ready&limit=50": longAgo / 10, "/v1/events?group=other&from=seq:300": longAgo / 20,
		"/v1/events?from=seq:600": longAgo - 600,
	} {
		seen = 0
		for next := ""; ; {
			var page api.Records
			h.get(path+"&cursor="+next, &page)
			for _, r := range page.Records {
				check(r)
			}
			if next = page.Next; next == "" {
				break
			}
		}
		require.GreaterOrEqual(t, seen, atLeast, path)
	}
	for _, n := range []int{1, 3, 200, 201, 650, 651, longAgo} {
		var r api.Record
		h.get("/v1/events/"+strconv.Itoa(n), &r)
		check(r)
	}
	seen = 0
	h.watched("/v1/watch?from=seq:190", longAgo-189, check)
	h.watched("/v1/watch?from=seq:600&group=past", 50, check)
	require.Equal(t, longAgo-189+50, seen)
}

// watched reads n records from a stream.
func (h *harness) watched(path string, n int, each func(api.Record)) {
	h.tb.Helper()
	stream := h.watch(path, "")
	for range n {
		_, r := stream.next()
		each(r)
	}
}

func TestSnapshots(t *testing.T) {
	h := restarted(t)
	var list api.Snapshots
	h.get("/v1/snapshots", &list)
	require.Len(t, list.Snapshots, 3)
	v := view.New()
	for i, n := range []uint64{200, 450, 650} {
		h.goOn(v, n)
		s := list.Snapshots[i]
		require.Equal(t, n, s.Sequence)
		require.Equal(t, v.Hash(), s.ViewHash)
		require.True(t, v.Time().Equal(s.Time))
		require.Positive(t, s.Bytes)
		a := h.do("GET", fmt.Sprintf("/v1/snapshots/%d", n), "", "")
		require.Equal(t, http.StatusOK, a.status)
		require.Equal(t, v.Hash(), a.header.Get("Journald-View-Hash"))
		var text bytes.Buffer
		require.NoError(t, v.Snapshot(&text))
		require.Equal(t, text.String(), a.body, "the stored bytes")
		require.Equal(t, http.StatusOK, h.do("GET", fmt.Sprintf("/v1/snapshots/%d?viewHash=%s", n, s.ViewHash), "", "").status)
	}
	for _, path := range []string{"/v1/snapshots/1", "/v1/snapshots/x", "/v1/snapshots/200?viewHash=none"} {
		require.Equal(t, http.StatusNotFound, h.do("GET", path, "", "").status, path)
	}
	objects, err := h.log.JetStream().ObjectStore(t.Context(), "snapshots")
	require.NoError(t, err)
	infos, err := objects.List(t.Context())
	require.NoError(t, err)
	_, err = objects.PutBytes(t.Context(), infos[0].Name, []byte("nonsense"))
	require.NoError(t, err)
	a := h.do("GET", "/v1/snapshots/200", "", "")
	require.Equal(t, http.StatusInternalServerError, a.status)
	require.Contains(t, problemOf(t, a).Type, "damaged-snapshot")
}

// Requests that are canceled stop their replay, and others get their answer.
func TestConcurrentHistoricViews(t *testing.T) {
	h := restarted(t)
	var all sync.WaitGroup
	for i := range 40 {
		all.Go(func() {
			n := 1 + i*17%longAgo
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			request, err := http.NewRequestWithContext(ctx, http.MethodGet, h.url+at("/v1/groups", fmt.Sprintf("seq:%d", n)), nil)
			if err != nil {
				t.Error(err)
				return
			}
			if i%4 == 0 {
				time.AfterFunc(time.Millisecond, cancel)
			}
			response, err := http.DefaultClient.Do(request)
			// On a slow machine a request waits too long for the others.
			for retries := 5; err == nil && response.Header.Get("Retry-After") != "" && retries > 0; retries-- {
				response.Body.Close()
				response, err = http.DefaultClient.Do(request)
			}
			if err != nil {
				if ctx.Err() == nil {
					t.Error(err)
				}
				return
			}
			defer response.Body.Close()
			var groups api.Groups
			if err := json.UnmarshalRead(response.Body, &groups); err == nil && groups.Sequence != uint64(n) {
				t.Errorf("asked for %d, got %d", n, groups.Sequence)
			}
		})
	}
	all.Wait()
}
