//go:build servers

package search

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"encoding/json/v2"

	"github.com/stretchr/testify/require"
)

// TestSearchCanFail breaks the product in one place at a time, and runs the search on the result, as deep as the gate does.
// Each case names the world that finds it soonest.
func TestSearchCanFail(t *testing.T) {
	for _, c := range []struct{ name, file, old, broken, world, finding string }{
		{
			"a late request wins by the revision of a former store", "internal/service/campaign/report_decide.go",
			"(!f.winsByRevision() || f.rivalLives)", "!f.order.IsHigher", "report/crash", "a former leader is back",
		},
		{
			"forget leaves the term of a returning leader open", "projector/outlastingterms.go",
			"case !isSilent && (isManaged || w.wasOvertaken()):", "case isSilent || true:", "report/partition", "the target has not shown",
		},
		{
			"an open page lets an unhealthy replica contend", "view/steering.go",
			"mayWaitForAnother(c *Component) bool {", "mayWaitForAnother(c *Component) bool { return !isAlertActive(c.Alerts, AlertNoLeader);",
			"report/outage", "the unhealthy a has not yielded",
		},
		{
			"the target has no fence", "projector/owner.go",
			"case fence > d.Sequence:", "case false:", "report/takeover", "a former leader is back|has removed the entry|has overwritten",
		},
		{
			"a managed leader works for its whole lease", "candidate/lease.go",
			"return lease / 3 * 2", "return lease", "managed/partition", "at once|has removed the entry",
		},
		{
			"each stall begins the wait for a page anew", "projector/listening.go",
			"case length >= longStallAfter && !c.wasRestarted && c.from+limit > at-length:", "case true:",
			"events/death", "no critical alert says so",
		},
		{
			"a restarted process ends the page", "view/restart.go",
			"\treturn t.notes().Former\n", "\treturn nil\n", "events/death", "an all-clear has come",
		},
		{
			"a write with an unknown outcome is not repeated", "view/push.go",
			"Unclear)\n\t\tt.Due = true", "Unclear)\n\t\tt.Due = false", "managed/backend", "the target has not shown",
		},
		{
			"a new journal elects at once", "view/elections.go",
			"case d.awaitsPredecessor(), ", "case ", "managed/leases", "at once",
		},
		{
			"only the first takeover raises the epochs", "view/epochs.go",
			"epoch != v.EpochOf(sequence) {", "len(v.epochs) == 0 {", "managed/other-journal", "has got the epoch",
		},
		{
			"the epoch of a lock's session falls with the journal", "internal/service/campaign/report_decide.go",
			"return max(f.termEpoch, f.last.sessionEpoch)", "return f.termEpoch", "report/other-journal", "a database has refused",
		},
		{
			"a campaign resumes a term of an old copy", "internal/service/campaign/campaign.go",
			"c.last.told >= c.termEpoch", "c.last.told == c.termEpoch", "campaign/other-journal", "a database has refused|after its successor",
		},
		{
			"a target that lags vouches for the leader of a backup", "internal/lib/feature/feature.go",
			"= 12 // rule BackupLeader\n", "= 99\n", "report/laggard", "a former leader is back",
		},
		{
			"each term begins the count of a second holder anew", "internal/service/campaign/report_decide.go",
			`f.overrunDueFor != "" && f.hasOverrun()`, "false", "report/overrun", "two replicas have claimed",
		},
		{
			"a path is refused only while a participant is there", "projector/documents.go",
			"isElecting(g, w.object),", "true,", "report/mistaken-latch", "into the latch of another election",
		},
		{
			"a participant waits behind journald's entry", "projector/foreign.go",
			"return t != nil && len(t.Participants) > 0", "return false", "report/stray", "has blocked another election",
		},
		{
			"an agent lets an unhealthy program back in", "agent/roleorders.go",
			"(isFit || answer.Needed)", "(isFit || !answer.StandBack)", "role/habits", "is let in again",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			route, story, _ := strings.Cut(c.world, "/")
			search := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-timeout=1h", "-overlay", overlay(t, c.file, c.old, c.broken),
				"-run", "^TestSearch$/^"+route+"$/^"+story+"$", ".")
			search.Env = append(os.Environ(), "JOURNALD_DEPTH=2")
			output, err := search.CombinedOutput()
			require.Error(t, err, "%s", output)
			require.Regexp(t, "BROKEN: .*("+c.finding+")", string(output))
			t.Logf("%s", output)
		})
	}
}

// overlay returns a file for the go command's flag -overlay, which replaces one text in one source file.
func overlay(t *testing.T, file, old, broken string) string {
	t.Helper()
	original, err := filepath.Abs(filepath.Join("..", "..", file))
	require.NoError(t, err)
	source, err := os.ReadFile(original)
	require.NoError(t, err)
	require.Equal(t, 1, strings.Count(string(source), old), "%s has changed, so this case must follow", file)

	changed, list := filepath.Join(t.TempDir(), "broken.go"), filepath.Join(t.TempDir(), "overlay.json")
	require.NoError(t, os.WriteFile(changed, []byte(strings.Replace(string(source), old, broken, 1)), 0o600))
	text, err := json.Marshal(map[string]any{"Replace": map[string]string{original: changed}})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(list, text, 0o600))
	return list
}
