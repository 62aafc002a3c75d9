//go:build servers && !race

package server_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/view"
)

func TestDowntimeOfTermsBeforeTheSnapshot(t *testing.T) {
	const last, path = 3000, "/v1/groups/past/components/web/history?limit=1000"
	h := start(t, options{initialView: func(h *harness) *view.View { return h.journalOf(last, 700, 1101, 2000, last) }})
	oldestLoss := func(page api.History) api.Term { // after a term that was superseded, the downtime is never known
		lost := slices.DeleteFunc(page.Terms, func(term api.Term) bool { return term.Reason != "lost" })
		return lost[len(lost)-1]
	}
	var quick, page api.History
	h.get(path, &quick)
	require.EqualValues(t, last, quick.IndexedFrom)
	require.Nil(t, oldestLoss(quick).Downtime)
	for page.Terms == nil || page.IndexedFrom != 0 {
		page = api.History{}
		h.get(path+"&index=true", &page)
	}
	require.NotNil(t, oldestLoss(page).Downtime)
}

// After a start from a snapshot the timeline equals the history, also beyond
// the terms that a view keeps.
func TestTimelineBeforeTheSnapshot(t *testing.T) {
	const last = 3000
	h := start(t, options{initialView: func(h *harness) *view.View { return h.journalOf(last, 700, 1101, 2000, last) }})
	var history []api.Term
	for next := ""; next != "" || history == nil; {
		var page api.History
		h.get("/v1/groups/past/components/web/history?limit=1000&cursor="+next, &page)
		history, next = append(history, page.Terms...), page.Next
	}
	require.Greater(t, len(history), 300)
	for _, r := range [][2]uint64{{800, 1500}, {10, 1200}, {1600, 1700}, {2500, last + 1}, {1, last + 1}} {
		var page api.Timeline
		for page.Components == nil || page.IsStillIndexing {
			page = api.Timeline{}
			h.get(fmt.Sprintf("/v1/timeline?group=past&component=web&from=seq:%d&to=seq:%d", r[0], r[1]), &page)
		}
		require.Zero(t, page.CompleteFrom)
		var want, got []string
		for _, one := range history {
			if one.Granted <= r[1] && (one.EndSequence == 0 || one.EndSequence >= r[0]) {
				want = append(want, fmt.Sprint(one.Epoch, one.Candidate, one.Since))
			}
		}
		for _, one := range page.Components[0].Terms {
			got = append(got, fmt.Sprint(one.Epoch, one.Candidate, one.Since))
		}
		require.Equal(t, want, got, r)
	}
}
