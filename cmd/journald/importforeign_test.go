package main

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/replay/seal"
)

// auditLine returns a line of an audit log: a lease with a holder, or without
// one.
func auditLine(minute int, holder string) string {
	return fmt.Sprintf(`{"kind":"Event","apiVersion":"audit.k8s.io/v1","stage":"ResponseComplete","verb":"update","user":{"username":"sched"},`+
		`"objectRef":{"resource":"leases","namespace":"kube-system","name":"sched"},"responseStatus":{"code":200},"responseObject":{"metadata":{"resourceVersion":"%d"},`+
		`"spec":{"holderIdentity":%q,"leaseDurationSeconds":3600}},"stageTimestamp":"2026-08-01T03:%02d:00.000000Z"}`+"\n", minute+1, holder, minute)
}

const patroniHistoryText = `[[1,2,"no recovery target specified","2026-08-01T03:00:00+00:00","pg-1"],[2,3,"no recovery target specified","2026-08-01T04:00:00+00:00","pg-2"]]`

// All commands can read an imported audit log.
func TestImportAuditLog(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	log, out := filepath.Join(dir, "audit.log"), filepath.Join(dir, "leaders.jsonl")
	require.NoError(t, os.WriteFile(log, []byte("\ufeff"+auditLine(0, "a")+auditLine(10, "")+auditLine(12, "b")), 0o600))
	r := call(t.Context(), "", nil, "import", "--from", "k8s-audit", log, "-f", out)
	require.Zero(t, r.code, r.err)
	require.Contains(t, r.err, "Exported: 7 records. See `journald replay --file "+out+"`.")

	for _, args := range [][]string{{"replay", "--file", log}, {"verify", "--file", log}, {"import", log}} {
		r := call(t.Context(), "", nil, args...)
		require.Equal(t, cli.ExitNegative, r.code, r.err)
		require.Contains(t, r.err, "`journald import --from k8s-audit "+log+" -f leaders.jsonl` makes a journal of it")
	}

	gaps := call(t.Context(), "", nil, "replay", "--file", out, "--gaps", "kube-system/leases/sched")
	require.Equal(t, 1, gaps.code, gaps.err)
	require.Contains(t, gaps.out, "kube-system/leases/sched: no leader for 2m")
	require.Zero(t, call(t.Context(), "", nil, "verify", "--file", out).code)

	// The log may be divided.
	first, second := filepath.Join(dir, "audit-1.log"), filepath.Join(dir, "audit-2.log")
	require.NoError(t, os.WriteFile(first, []byte(auditLine(0, "a")), 0o600))
	require.NoError(t, os.WriteFile(second, []byte(auditLine(10, "")+auditLine(12, "b")), 0o600))
	parts := call(t.Context(), "", nil, "import", "--from", "k8s-audit", second, first, "-f", filepath.Join(dir, "parts.jsonl"))
	require.Zero(t, parts.code, parts.err)
	require.Contains(t, parts.err, "Exported: 7 records.")

	again := call(t.Context(), "", nil, "import", "--from", "k8s-audit", log, "-f", out)
	require.Equal(t, 2, again.code, "a file that is there is not written over")
	data := filepath.Join(dir, "data")
	stored := call(t.Context(), "", nil, "import", "--from", "k8s-audit", log, "--data", data)
	require.Zero(t, stored.code, stored.err)
	s := serve(t, "--data", data)
	require.Contains(t, s.must("get", "leaders", "--at", "2026-08-01T03:05:00Z"), "a")
	require.Contains(t, s.must("history", "kube-system/leases/sched"), "stepped down")
}

func TestImportPatroniHistory(t *testing.T) {
	out := filepath.Join(t.TempDir(), "leaders.jsonl")
	r := call(t.Context(), patroniHistoryText, nil, "import", "--from", "patroni-history", "--group", "pg-main", "-", "-f", out)
	require.Zero(t, r.code, r.err)
	require.Contains(t, r.err, "times without a leader are not in it")
	refused := call(t.Context(), patroniHistoryText, nil, "replay", "--file", "-")
	require.Contains(t, refused.err, "`journald import --from patroni-history - -f leaders.jsonl` makes a journal of it")
	replayed := call(t.Context(), "", nil, "replay", "--file", out, "pg-main/leader")
	require.Contains(t, replayed.out, "pg-2")
	gaps := call(t.Context(), "", nil, "replay", "--file", out, "--gaps")
	key, err := seal.NewKey(rand.Reader, "j-1")
	require.NoError(t, err)
	unsigned := call(t.Context(), "", nil, "verify", "--file", out, "--key", key.Verifier())
	require.Equal(t, cli.ExitNegative, unsigned.code)
	require.Contains(t, unsigned.out, "no key has signed it")
	require.Contains(t, gaps.out, "No known time without a leader", "the history does not say when pg-1 had stopped")
	require.Contains(t, cli.OneLine(gaps.out), "the holder of 1 term had stopped before its end was recorded")
}

func TestImportPatroniHistoryWithoutALeader(t *testing.T) {
	t.Parallel()
	for entry, since := range map[string]string{
		`[5,2,"r","2026-03-02T00:00:00Z"]`:    "2026-03-02T00:00:00Z",
		`[5,2,"r","2026-03-02T00:00:00Z",""]`: "2026-03-02T00:00:00Z",
		`[5,2,"r"]`:                           "2026-03-01T00:00:00Z",
	} {
		out := filepath.Join(t.TempDir(), "leaders.jsonl")
		history := `[[4,1,"r","2026-03-01T00:00:00Z","pg-a"],` + entry + `,[6,3,"r","2026-03-09T00:00:00Z","pg-a"]]`
		r := call(t.Context(), history, nil, "import", "--from", "patroni-history", "--group", "pg", "-", "-f", out)
		require.Zero(t, r.code, r.err)
		ask := func(args ...string) string {
			return cli.OneLine(call(t.Context(), "", nil, append(args, "--file", out)...).out)
		}

		during := ask("why", "pg/leader", "--at", "2026-03-05T00:00:00Z")
		require.Contains(t, during, "has not been observed since "+strings.NewReplacer("T", " ", "Z", " UTC").Replace(since))
		require.NotContains(t, during, "pg-a has led")
		require.Regexp(t, "^pg-a has led", ask("why", "pg/leader"))
		require.NotContains(t, ask("replay", "--gaps", "-o", "jsonl"), `"kind":"gap"`)
		verified := call(t.Context(), "", nil, "verify", "--file", out)
		require.Zero(t, verified.code, verified.out)
	}
}

func TestImportInvalidLogs(t *testing.T) {
	dir := t.TempDir()
	broken := filepath.Join(dir, "audit.log")
	require.NoError(t, os.WriteFile(broken, []byte(auditLine(0, "a")+"{{{"), 0o600))
	for want, args := range map[string][]string{
		"1 line 2: it is not an audit event":    {"--from", "k8s-audit", broken, "-f", filepath.Join(dir, "x")},
		"1 has no entries about leaders":        {"--from", "k8s-audit", os.DevNull, "-f", filepath.Join(dir, "y")},
		"1 not what Patroni answers":            {"--from", "patroni-history", broken, "-f", filepath.Join(dir, "z")},
		"2 is not one of journald, k8s-audit":   {"--from", "etcd", broken},
		"2 several files need --from k8s-audit": {broken, broken},
		"2 -f needs --from":                     {broken, "-f", filepath.Join(dir, "x")},
		"2 --group is only for --from":          {"--from", "k8s-audit", "--group", "g", broken},
		"2 open the log":                        {"--from", "k8s-audit", filepath.Join(dir, "nowhere")},
	} {
		r := call(t.Context(), "", nil, append([]string{"import"}, args...)...)
		require.Equal(t, want[:1], fmt.Sprint(r.code), "%s: %s", want, r.err)
		require.Contains(t, r.err, want[2:])
	}
	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Len(t, left, 1, "nothing half written stays")
}

func TestHoleInAnAuditLogIsNotKnown(t *testing.T) {
	file := filepath.Join(t.TempDir(), "leaders.jsonl")
	afterHole := strings.Replace(auditLine(12, "b"), `"name":"sched"`, `"name":"sched","resourceVersion":"12"`, 1)
	require.Zero(t, call(t.Context(), auditLine(0, "a")+auditLine(2, "a")+afterHole, nil, "import", "--from", "k8s-audit", "-", "-f", file).code)
	ask := func(args ...string) result { return call(t.Context(), "", nil, append(args, "--file", file)...) }
	require.Contains(t, ask("report", "-o", "csv").out, ",120.000,0.000,600.000,")
	require.Contains(t, ask("get", "leaders", "--at", "2026-08-01T03:05:00Z").out, "unknown")
	require.Equal(t, cli.ExitUnknown, ask("replay", "--gaps").code)
	require.Zero(t, ask("verify").code)
}

func TestHistoryOfAnUnseenEnd(t *testing.T) {
	var log strings.Builder
	for _, write := range [][2]string{{"a", "00:00"}, {"a", "00:02"}, {"a", "00:04"}, {"b", "02:00"}, {"b", "02:02"}, {"b", "02:04"}} {
		fmt.Fprintf(&log, `{"kind":"Event","apiVersion":"audit.k8s.io/v1","level":"Metadata","stage":"ResponseComplete","verb":"update",`+
			`"user":{"extra":{"authentication.kubernetes.io/pod-name":[%q]}},"objectRef":{"resource":"leases","namespace":"n","name":"l"},`+
			`"responseStatus":{"code":200},"stageTimestamp":"2026-08-01T03:%s.000000Z"}`+"\n", write[0], write[1])
	}
	file := filepath.Join(t.TempDir(), "leaders.jsonl")
	r := call(t.Context(), log.String(), nil, "import", "--from", "k8s-audit", "-", "-f", file)
	require.Zero(t, r.code, r.err)
	r = call(t.Context(), "", nil, "history", "n/leases/l", "--file", file)
	require.Regexp(t, `<2m0s .*lost leadership: the log does not show when or why`, r.out, r.err)
}

func TestImportedHistoryWithAnUnknownPeriodHasNoUpgradeToFinish(t *testing.T) {
	t.Parallel()
	const history = `[[1,2,"r","2026-08-01T03:00:00Z","pg-1"],[2,3,"r"],[3,4,"r","2026-08-01T04:00:00Z","pg-2"]]`
	data := filepath.Join(t.TempDir(), "data")
	r := call(t.Context(), history, nil, "import", "--from", "patroni-history", "--group", "pg", "-", "--data", data)
	require.Zero(t, r.code, r.err)
	requireExit(t, serve(t, "--data", data).run("finish-upgrade", "--dry-run"), 0, "no upgrade to finish")
}
