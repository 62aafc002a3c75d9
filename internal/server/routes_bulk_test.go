//go:build servers && !race

package server_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"encoding/json/v2"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
)

// A large group continues on the next pages. Each candidate, component and
// alert is on one of them.
func TestLargeGroupIsPaged(t *testing.T) {
	t.Parallel()
	const components, candidates = 2100, 30
	h := start(t, options{})
	h.appendAll(`{"kind":"grant","group":"a","component":"c","candidate":"x","session":"S"}`)
	var names []string
	var events []string
	for i := range components {
		names = append(names, fmt.Sprintf("c%04d", i))
		events = append(events, fmt.Sprintf(`{"kind":"grant","group":"b","component":%q,"candidate":"x","session":"S"}`, names[i]))
	}
	for i := range candidates { // their rows name 6,000 components
		events = append(events, fmt.Sprintf(`{"kind":"join","group":"b","candidate":"k%d","incarnation":"1","components":[%s]}`, i,
			`"`+strings.Join(names[:200], `","`)+`"`))
	}
	for part := range slices.Chunk(events, 1000) {
		h.appendAll(part...)
	}
	h.appendAll(`{"kind":"grant","group":"c","component":"c","candidate":"x","session":"S"}`)

	for _, path := range []string{"/v1/groups?limit=1&cursor=", "/v1/groups?group=b&cursor=", "/v1/groups?cursor="} {
		var found []string
		joined, next, pages := 0, "", 0
		for pages == 0 || next != "" {
			a := h.do("GET", path+next, "", "")
			require.Less(t, len(a.body), 400_000, path)
			var page api.Groups
			require.NoError(t, json.Unmarshal([]byte(a.body), &page))
			for _, g := range page.Groups {
				if g.Name != "b" {
					continue
				}
				joined += len(g.Candidates)
				for _, c := range g.Components {
					found = append(found, c.Component)
				}
			}
			next = page.Next
			pages++
		}
		require.Equal(t, names, found, path)
		require.Equal(t, candidates, joined, path)
		require.Less(t, pages, 7, path)
	}

	shown, next := 0, "/"
	for next != "" {
		a := h.do("GET", next, "", "")
		require.Less(t, len(a.body), 400_000)
		shown += strings.Count(a.body, `data-label="Component">b/`)
		_, next, _ = strings.Cut(a.body, `<a href="./?cursor=`)
		if next, _, _ = strings.Cut(next, `"`); next != "" {
			next = "/?cursor=" + next
		}
	}
	require.Equal(t, components, shown)
}

func TestPageEndsByBytes(t *testing.T) {
	t.Parallel()
	h := start(t, options{})
	var events []string
	for i := range 20 {
		events = append(events, fmt.Sprintf(`{"specversion":"1.0","id":"%d","source":"s/x","type":"leadership.leave.v1","subject":"a",`+
			`"data":{"candidate":"x","incarnation":"1"},"pad":"%s"}`, i, strings.Repeat("x", 260_000)))
	}
	acks := h.appendAll(events...)

	var sizes []int
	for cursor, next := "", 0; next == 0 || cursor != ""; {
		var page api.Records
		h.get("/v1/events?group=a&kind=leave&limit=1000&cursor="+cursor, &page)
		for _, r := range page.Records {
			require.Equal(t, acks[next].Sequence, r.Sequence)
			next++
		}
		sizes, cursor = append(sizes, len(page.Records)), page.Next
	}
	require.Equal(t, []int{8, 8, 4}, sizes)
}
