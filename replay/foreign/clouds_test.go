//go:build long || servers

package foreign_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/replay/verify"
)

// requirePeriods compares the totals of the one election in a log.
func requirePeriods(t *testing.T, want string, lines ...string) (notes string) {
	t.Helper()
	l, timeline := convertAudit(t, lines...), replay.NewTimeline(replay.Options{Hindsight: true})
	require.NoError(t, l.Each(t.Context(), 0, func(batch []journal.Record) error {
		for i := range batch {
			require.NoError(t, timeline.Add(&batch[i]))
		}
		return nil
	}))
	summary, err := timeline.End(time.Time{})
	require.NoError(t, err)
	require.Len(t, summary.Components, 1)
	c := summary.Components[0]
	require.Equal(t, want, fmt.Sprintf("%d terms, %g led, %g down, %g unknown", c.Terms,
		time.Duration(c.Led).Seconds(), time.Duration(c.Leaderless).Seconds(), time.Duration(c.Unobserved).Seconds()))
	return strings.Join(l.Notes(), "\n")
}

func TestMissingTimeIsNotKnown(t *testing.T) {
	a, b := leaseSpec{"a", 0, 0}, leaseSpec{"b", 400, 1}
	start, end := leaseUpdate(0, 1, 2, a)+leaseUpdate(10, 2, 3, a), auditLine(900, "get", "pods/x", "")
	release := leaseUpdate(10, 3, 4, leaseSpec{})
	for want, rest := range map[string]string{
		"1 terms, 10 led, 0 down, 590 unknown":   leaseUpdate(600, 8, 9, a),
		"2 terms, 10 led, 0 down, 890 unknown":   leaseUpdate(600, 8, 9, b) + end,
		"2 terms, 10 led, 390 down, 200 unknown": release + leaseUpdate(600, 8, 9, b),
		"2 terms, 10 led, 0 down, 590 unknown":   release + leaseUpdate(600, 8, 9, leaseSpec{"b", 400, 3}),
		"2 terms, 10 led, 390 down, 300 unknown": leaseUpdate(400, 3, 4, b) + leaseUpdate(700, 8, 9, b),
		"1 terms, 10 led, 0 down, 890 unknown":   leaseUpdate(20, 3, 4, a)[:400] + "\n" + end,
	} {
		requirePeriods(t, want, start, rest)
	}
	tooBig := azureRow(t, auditLine(20, "update", "leases/sched", `"skipped-too-big-size-object"`), quoted)
	requirePeriods(t, "1 terms, 10 led, 0 down, 890 unknown", start, tooBig, end)

	asRequests := strings.NewReplacer("responseObject", "requestObject").Replace
	notes := requirePeriods(t, "2 terms, 10 led, 0 down, 390 unknown", asRequests(leaseUpdate(0, 1, 1, a)+leaseUpdate(10, 2, 2, a)+leaseUpdate(400, 3, 3, b)))
	require.Regexp(t, "^3 writes have no response", notes)
	requirePeriods(t, "1 terms, 0 led, 0 down, 900 unknown", asRequests(auditLine(0, "update", "configmaps/m", flinkConfigMap(1, "a", restEntry("S1", "x")))), end)
}

// podWrites returns a pod's writes of a Lease at level Metadata.
func podWrites(pod string, first, last, every float64) (lines []string) {
	r := strings.NewReplacer("RequestResponse", "Metadata", `"user":{`, `"user":{"extra":{"authentication.kubernetes.io/pod-name":["`+pod+`"]},`)
	for second := first; second <= last; second += every {
		lines = append(lines, r.Replace(auditLine(second, "update", "leases/sched", "")))
	}
	return lines
}

func TestLevelMetadata(t *testing.T) {
	for want, lines := range map[string][]string{
		"2 terms, 480 led, 0 down, 120 unknown": slices.Concat(podWrites("b", 420, 600, 2), podWrites("a", 0, 300, 2)),
		"2 terms, 20 led, 0 down, 2 unknown":    slices.Concat(podWrites("a", 0, 10, 2), podWrites("b", 12, 22, 2)),
		"1 terms, 80 led, 0 down, 20 unknown":   slices.Concat(podWrites("a", 0, 40, 2), podWrites("a", 60, 100, 2)),
		"1 terms, 520 led, 0 down, 140 unknown": slices.Concat(podWrites("slow", 0, 260, 26), podWrites("slow", 400, 660, 26)),
		"1 terms, 600 led, 0 down, 0 unknown":   slices.Concat(podWrites("a", 0, 600, 2), podWrites("labeler", 51, 51, 1)),
		"1 terms, 10 led, 0 down, 90 unknown":   append(podWrites("a", 0, 10, 2), auditLine(100, "get", "pods/x", "")),
	} {
		require.Contains(t, requirePeriods(t, want, lines...), "Why a term ended is not known")
	}
}

// An entry is cut at each byte, in the middle of a log and at its end.
func TestTruncatedEntries(t *testing.T) {
	node := auditLine(1, "update", "nodes/n", `{"images":[{"names":["a\"b"]},{"size":12}]}`)
	for name, form := range map[string]struct {
		head, tail string
		wrap       func(string) string
	}{
		"plain":    {"", "", strings.Clone},
		"CRI":      {"2026-08-01T03:00:00Z stderr F a message", "", func(e string) string { return "2026-08-01T03:00:00Z stdout F " + e }},
		"AKS":      {"", "", func(e string) string { return `{"category":"kube-audit","properties":{"log":` + quoted(e) + `}}` }},
		"EKS":      {`{"events":[`, `{}]}`, func(e string) string { return `  {"message": ` + quoted(e) + `},` }},
		"EKS tail": {"", "", func(e string) string { return "2026-08-01T03:00:00Z kube-apiserver-audit-0a " + e }},
	} {
		t.Run(name, func(t *testing.T) {
			for n := len(`{"kind":"Event","apiVersion":"audit.k8s.io`); n < len(node); n++ {
				notes := requirePeriods(t, "1 terms, 10 led, 0 down, 0 unknown", form.head,
					form.wrap(leaseUpdate(0, 1, 2, leaseSpec{"a", 0, 0})), form.wrap(node[:n]),
					form.wrap(leaseUpdate(10, 2, 3, leaseSpec{"a", 0, 0})), form.wrap(node[:n]+"[Truncated...]"), form.tail)
				require.Equal(t, "Skipped 2 truncated entries: line 3; line 5.", notes, node[:n])
			}
		})
	}
}

// Allocations stand for the work, since they don't depend on the machine.
func TestWorkGrowsWithTheLog(t *testing.T) {
	work := func(terms int) float64 {
		var lines []string
		for i := range terms {
			writes := podWrites(fmt.Sprint("pod-", i), float64(60*i), float64(60*i+4), 2)
			lines = append(append(lines, writes...), writes[0][:100])
		}
		return testing.AllocsPerRun(1, func() {
			summary, err := verify.Run(t.Context(), convertAudit(t, lines...), verify.Options{Report: func(v verify.Violation) { t.Error(v) }})
			require.NoError(t, err)
			require.Greater(t, summary.Records, uint64(terms))
		})
	}
	require.Less(t, work(1000), 12*work(100))
}

// azureRow returns an event as a row of AKSAuditAdmin, whose objects pass through dynamic.
func azureRow(tb testing.TB, event string, dynamic func(string) string) string {
	var members map[string]jsontext.Value
	require.NoError(tb, json.Unmarshal([]byte(event), &members))
	row := `{"Type":"AKSAuditAdmin","RequestObject":null,"RequestUri":"/apis/x","StageReceivedTime":` + string(members["stageTimestamp"])
	for _, name := range []string{"level", "stage", "verb", "user", "objectRef", "responseStatus", "responseObject"} {
		value := string(members[name])
		if value[0] == '{' {
			value = dynamic(value)
		}
		row += fmt.Sprintf(",%q:%s", strings.ToUpper(name[:1])+name[1:], value)
	}
	return row + "}\n"
}
