package server_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
)

func (h *harness) candidates() map[string]*api.CandidateRow {
	h.tb.Helper()
	var page api.Groups
	h.get("/v1/groups", &page)
	all := map[string]*api.CandidateRow{}
	for _, k := range page.Groups[0].Candidates {
		all[k.Name] = &k
	}
	return all
}

// TestCandidateRemarks checks every state that prevents an election.
func TestCandidateRemarks(t *testing.T) {
	t.Parallel()
	h := startWithCandidates(t)
	all := h.candidates()
	require.Equal(t, []string{"rest"}, all["jm-1"].LedComponents)
	require.Empty(t, all["jm-1"].Remarks())
	require.Equal(t, "pass", all["jm-1"].Health)
	k := all["jm-4"]
	require.Equal(t, "unknown (1 failed)", k.HealthSummary())
	require.Equal(t, []string{"disk: full"}, k.Remarks())
	require.WithinDuration(t, time.Now(), k.LastHealthRun, time.Minute)

	h.appendAll(`{"kind":"exclude","group":"flink","candidate":"jm-2","until":"2100-01-01T00:00:00Z",` + byAlice + `}`)
	k = h.candidates()["jm-2"]
	require.Equal(t, []string{"excluded until 2100-01-01T00:00:00Z"}, k.Remarks())

	h.appendAll(`{"kind":"transfer","group":"flink","component":"rest",` + byAlice + `}`)
	h.until("the yield is decided", func() bool { return h.component().Term.Yield != nil })
	k = h.candidates()["jm-1"]
	require.Equal(t, []string{"told to step down in rest"}, k.Remarks())
	var page api.Groups
	h.get("/v1/groups", &page)
	require.Equal(t, "jm-3", page.Groups[0].Components[0].Yield.To)
	require.Contains(t, page.Groups[0].Components[0].Remarks(), "told to step down for jm-3: upgrade")

	h.appendAll(`{"kind":"grant","group":"flink","component":"rest","candidate":"jm-3","session":"S3"}`)
	k = h.candidates()["jm-1"]
	require.Contains(t, k.Remarks(), "has not reported that it stopped rest")
	require.True(t, k.HeldDown)
	require.False(t, k.HeldDownUntil.IsZero(), "after an order the hold-down ends by time")

	c := h.component()
	require.Equal(t, "jm-4", c.Candidates[len(c.Candidates)-1].Name)
	obstacles := map[string][]string{}
	for _, chance := range c.Eligibility {
		for _, o := range chance.Obstacles {
			obstacles[chance.Candidate] = append(obstacles[chance.Candidate], o.Name)
		}
	}
	require.Equal(t, map[string][]string{
		"jm-1": {"stopping", "held-down"}, "jm-2": {"excluded"}, "jm-3": {"leads"}, "jm-4": {"unknown"},
	}, obstacles)
}
