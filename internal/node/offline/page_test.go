//go:build !race

package offline

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"testing"
	"time"

	"encoding/json/v2"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/test/testenv/scenariotest"
)

func openScenario(t *testing.T, text string) (*Journal, []journal.Record) {
	records := scenariotest.Text(t, "name: x\n"+text)
	return open(t, func(fn func([]journal.Record) error) error { return fn(records) }, nil), records
}

// The standby has frozen too. It finds that it has no lease for its first grant, and gives that back.
func TestOneFreezeIsOneFailover(t *testing.T) {
	j, records := openScenario(t, "policy: {election: managed}\nsteps: [{join: {candidate: a, components: [c]}}, "+
		"{confirm: {component: c, session: S1, address: a}}, {join: {candidate: b, components: [c]}}, {advance: 1m}, "+
		"{silent: a}, {advance: 20s}, {release: {component: c, session: S2, reason: lost}}, {advance: 20s}, "+
		"{confirm: {component: c, session: S3, address: b}}]")
	var list api.Failovers
	require.NoError(t, json.Unmarshal(get(t, j, "/v1/failovers"), &list))
	require.Len(t, list.Failovers, 1)
	f := list.Failovers[0]
	require.Equal(t, []string{"a", "b", "confirm"}, []string{f.Previous, f.Leader, records[f.TookOver-1].Event.Data.Kind()})
}

func TestTimelineHasDelistedComponents(t *testing.T) {
	j, records := openScenario(t, "forgetAfter: 7m\nsteps: [{grant: {component: b, candidate: a, session: S1}}, "+
		"{confirm: {component: b, session: S1, address: a}}, "+
		"{revoke: {component: b, session: S1, reason: shutdown}}, {withdraw: {component: b, session: S1, reason: finished, ends: true}}, "+
		"{grant: {component: a, candidate: a, session: S2}}, {grant: {component: c, candidate: a, session: S3}}, {advance: 20m}]")
	require.NotContains(t, string(get(t, j, "/v1/groups")), `"component":"b"`)
	lanes := func(query string) (names string) {
		for cursor := ""; ; {
			var page api.Timeline
			require.NoError(t, json.Unmarshal(get(t, j, "/v1/timeline?limit=1&"+query+cursor), &page))
			names += fmt.Sprint(page.Components[0].Component, len(page.Components[0].Terms))
			if cursor = "&cursor=" + page.Next; page.Next == "" {
				return names
			}
		}
	}
	require.Equal(t, "a1b1c1", lanes(""))
	require.Equal(t, "b1", lanes("group=g&component=b"))
	require.Equal(t, "a1c1", lanes(fmt.Sprint("from=seq:", len(records))))
}

func TestTablesTakeWhatTheyPrint(t *testing.T) {
	j, records := openScenario(t, "steps: [{advance: 1m}, {grant: {component: c, candidate: first, session: S1}}, "+
		"{grant: {component: other, candidate: x, session: X}}, {advance: 1h}, {grant: {component: c, candidate: second, session: S2}}, "+
		"{advance: 1h}, {grant: {component: c, candidate: third, session: S3}}, {confirm: {component: c, session: S3, address: 'host-3:80'}}]")
	after := func(d time.Duration) string { return records[0].Time.Add(d).Format(time.RFC3339) }
	holders := func(query string) (names []string) {
		for _, found := range regexp.MustCompile(`<th scope="row">(\w+)</th>`).FindAllSubmatch(get(t, j, "/?view=timeline&"+query), -1) {
			names = append(names, string(found[1]))
		}
		return names
	}
	require.Equal(t, []string{"third", "second", "first", "x"}, holders(""))
	require.Equal(t, []string{"third", "second", "first"}, holders("q=HOST-3"))
	require.Equal(t, []string{"second"}, holders("q=second&from="+after(80*time.Minute)+"&to="+after(90*time.Minute)))
	require.Contains(t, string(get(t, j, "/?view=timeline&q=nobody")), "Nothing matches")
	require.Contains(t, string(get(t, j, "/?group=g&component=c&q=nobody")), "host-3:80")
	require.Contains(t, string(get(t, j, "/?at=teatime")), "can't be shown")
	for _, name := range []string{"report", "status", "help"} {
		require.Regexp(t, `needs JavaScript.*href="./v1/report\?format=csv&amp;from=-1d&amp;q=c"`, string(get(t, j, "/?q=c&from=-1d&view="+name)))
	}

	printed := regexp.MustCompile(`>(\d{4}-[^<]+Z)<`).FindSubmatch(get(t, j, "/?view=timeline"))[1]
	response, err := j.RoundTrip(httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/?at="+url.QueryEscape(string(printed)), nil))
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	require.Equal(t, "./?at="+url.QueryEscape(after(121*time.Minute)), response.Header.Get("Location"))
}
