package server_test

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/api/findings"
)

func TestAListHasTheCandidatesThatAreAskedFor(t *testing.T) {
	h := start(t, options{})
	for i, name := range []string{"gone", "excluded", "moved", "standby"} {
		who := fmt.Sprintf(`"group":"g","candidate":%q,"incarnation":"1"`, name)
		h.appendAll(fmt.Sprintf(`{"kind":"join",%s,"components":["web"],"labels":{"host":"Node-%d"}}`, who, i))
		if name != "standby" {
			h.appendAll(`{"kind":"leave",` + who + `,"reason":"shutdown"}`)
		}
	}
	h.appendAll(`{"kind":"exclude","group":"g","candidate":"excluded","actor":"ops","reason":"test"}`)

	list := func(query string) (names []string, g api.GroupRow) {
		var page api.Groups
		h.get("/v1/groups?"+query, &page)
		for _, k := range page.Groups[0].Candidates {
			names = append(names, k.Name)
		}
		return names, page.Groups[0]
	}
	_, whole := list("")
	for query, want := range map[string]struct {
		names    []string
		departed int
	}{
		"":                                  {[]string{"excluded", "gone", "moved", "standby"}, 0},
		"candidates=none":                   {nil, 0},
		"candidates=living":                 {[]string{"excluded", "standby"}, 2},
		"candidates=living&departed=gon":    {[]string{"excluded", "gone", "standby"}, 1},
		"candidates=living&departed=nODE-2": {[]string{"excluded", "moved", "standby"}, 1},
	} {
		names, g := list(query)
		require.Equal(t, want.names, names, query)
		require.Equal(t, want.departed, g.Departed, query)
		require.Equal(t, whole.Components, g.Components, query)
	}
	living, _ := api.Living(whole.Candidates)
	_, g := list("candidates=living")
	require.Equal(t, living, g.Candidates)

	for _, query := range []string{"candidates=some", "departed=gone"} {
		require.Equal(t, http.StatusBadRequest, h.do("GET", "/v1/groups?"+query, "", "").status, query)
	}
}

func TestFindingsCountTheComponentsAndCanBeListedWhole(t *testing.T) {
	h := start(t, options{})
	for _, group := range []string{"a", "b", "c"} {
		h.appendAll(fmt.Sprintf(`{"kind":"grant","group":%q,"component":"web","candidate":"k","session":"S"}`, group),
			fmt.Sprintf(`{"kind":"pause","group":%q,"actor":"ops","reason":"test"}`, group))
	}
	h.appendAll(`{"kind":"confirm","group":"a","component":"web","candidate":"k","session":"S","address":"k:80"}`)
	var first, all findings.List
	h.get("/v1/findings?limit=1", &first)
	h.get("/v1/findings?limit=1&all=true", &all)
	require.Positive(t, first.More)
	require.Len(t, all.Findings, 1+first.More)
	require.Equal(t, []int{0, 3, 1}, []int{all.More, all.Components, all.Led})
}
