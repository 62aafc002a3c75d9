//go:build long || servers

package foreign_test

import (
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/replay/foreign"
	"github.com/leadership-journal/journald/view"
)

var logStart = time.Date(2026, 8, 1, 3, 0, 0, 0, time.UTC)

// auditLine returns a line of an audit log.
func auditLine(second float64, verb, object, body string) string {
	at := logStart.Add(time.Duration(second * float64(time.Second))).Format("2006-01-02T15:04:05.000000Z07:00")
	resource, name, _ := strings.Cut(object, "/")
	group := map[string]string{"leases": "coordination.k8s.io"}[resource]
	if body != "" {
		body = `,"responseObject":` + body
	}
	return fmt.Sprintf(`{"kind":"Event","apiVersion":"audit.k8s.io/v1","level":"RequestResponse","auditID":"0","stage":"ResponseComplete",`+
		`"requestURI":"/apis/x","verb":%q,"user":{"username":"system:serviceaccount:web:op"},"userAgent":"op/v1",`+
		`"objectRef":{"resource":%q,"namespace":"web","name":%q,"apiGroup":%q,"apiVersion":"v1"},"responseStatus":{"metadata":{},"code":200}%s,`+
		`"requestReceivedTimestamp":%q,"stageTimestamp":%q}`, verb, resource, name, group, body, at, at)
}

func leaseObject(revision int, holder string) string {
	return fmt.Sprintf(`{"kind":"Lease","metadata":{"name":"sched","resourceVersion":"%d"},"spec":{"holderIdentity":%q,"leaseDurationSeconds":15,`+
		`"renewTime":"2026-08-01T03:00:00.000000Z","leaseTransitions":1}}`, revision, holder)
}

func flinkConfigMap(revision int, holder string, entries string) string {
	return fmt.Sprintf(`{"kind":"ConfigMap","metadata":{"name":"prod-cluster-config-map","resourceVersion":"%d","annotations":{`+
		`"control-plane.alpha.kubernetes.io/leader":"{\"holderIdentity\":\"%s\",\"leaseDuration\":\"PT15S\"}"}},"data":{%s}}`, revision, holder, entries)
}

func restEntry(session, address string) string {
	return fmt.Sprintf(`"org.apache.flink.k8s.leader.restserver":"%s,%s"`, session, address)
}

func convertAudit(t *testing.T, lines ...string) *foreign.Log {
	t.Helper()
	l, err := foreign.Audit(strings.NewReader(strings.Join(lines, "\n") + "\n"))
	require.NoError(t, err)
	return l
}

// describeRecords returns one line for each record of a journal.
func describeRecords(t *testing.T, l *foreign.Log) (lines []string) {
	t.Helper()
	v := view.New()
	require.NoError(t, l.Each(t.Context(), 0, func(batch []journal.Record) error {
		for i := range batch {
			r := &batch[i]
			require.NoError(t, r.Err)
			result := v.Apply(r)
			require.Equal(t, view.Applied, result.Verdict, result.Reason)
			line := fmt.Sprintf("%g %s", r.Time.Sub(logStart).Seconds(), r.Event.Data.Kind())
			switch d := r.Event.Data.(type) {
			case *journal.Join:
				line += " " + d.Candidate
			case *journal.Grant:
				line += " " + r.Event.Component + " to " + d.Candidate
			case *journal.Revoke:
				line += " " + r.Event.Component + ": " + d.Reason
			case *journal.Confirm:
				line += " " + r.Event.Component + " at " + d.Address
			case *journal.Withdraw:
				line += " " + r.Event.Component + ": " + d.Reason
			case *journal.Watch:
				if d.Reason != "" {
					continue // requirePeriods shows these
				}
				line += " " + r.Event.Component + " of " + d.Holder
			case *journal.Takeover:
				if d.Instance == "k8s-audit" {
					continue
				}
			}
			lines = append(lines, line)
		}
		return nil
	}))
	return lines
}

func TestLeaseHandover(t *testing.T) {
	l := convertAudit(t,
		auditLine(0, "create", "leases/sched", leaseObject(1, "a")),
		auditLine(2, "update", "leases/sched", leaseObject(2, "a")),
		auditLine(4, "update", "leases/sched", leaseObject(3, "")),
		auditLine(4.5, "update", "leases/sched", leaseObject(4, "b")),
	)
	require.Equal(t, []string{
		"0 join a", "0 grant leases/sched to a", "0 confirm leases/sched at a", "4 revoke leases/sched: released",
		"4.5 join b", "4.5 grant leases/sched to b", "4.5 confirm leases/sched at b",
	}, describeRecords(t, l))
	require.Empty(t, l.Notes())
}

// A lease ends when it expires, not when another holder takes it.
func TestLeaseExpires(t *testing.T) {
	require.Equal(t, []string{
		"0 join a", "0 grant leases/sched to a", "0 confirm leases/sched at a", "2 revoke leases/sched: expired",
		"40 join b", "40 grant leases/sched to b", "40 confirm leases/sched at b",
	}, describeRecords(t, convertAudit(t,
		auditLine(0, "create", "leases/sched", leaseObject(1, "a")),
		auditLine(2, "update", "leases/sched", leaseObject(2, "a")),
		auditLine(40, "update", "leases/sched", leaseObject(3, "b")),
	)))
	require.Equal(t, []string{
		"0 join a", "0 grant leases/sched to a", "0 confirm leases/sched at a", "0 revoke leases/sched: expired", "90 watch leases/sched of ",
	}, describeRecords(t, convertAudit(t,
		auditLine(0, "create", "leases/sched", leaseObject(1, "a")),
		auditLine(90, "update", "configmaps/other", flinkConfigMap(7, "", "")),
	)), "no other holder until the end of the log")
	require.Equal(t, []string{
		"0 join a", "0 grant leases/sched to a", "0 confirm leases/sched at a", "0 revoke leases/sched: expired",
		"30 grant leases/sched to a", "30 confirm leases/sched at a",
	}, describeRecords(t, convertAudit(t, auditLine(0, "create", "leases/sched", leaseObject(1, "a")), auditLine(30, "update", "leases/sched", leaseObject(2, "a")))),
		"the same holder renewed too late")
}

// The journal lasts as long as the log, although renewals leave no record. So
// an open gap has its real length.
func TestOpenGapLastsUntilEndOfLog(t *testing.T) {
	lines := []string{auditLine(0, "create", "leases/sched", leaseObject(1, "a"))}
	for second := range 600 {
		lines = append(lines, auditLine(float64(second), "update", "configmaps/prod-cluster-config-map", flinkConfigMap(second+2, "jm-1", restEntry("S1", "x"))))
	}
	l := convertAudit(t, lines...)
	records := describeRecords(t, l)
	require.Equal(t, []string{"0 revoke leases/sched: expired", "599 watch configmaps/prod-cluster-config-map of jm-1"}, records[len(records)-2:])

	timeline := replay.NewTimeline(replay.Options{})
	require.NoError(t, l.Each(t.Context(), 0, func(batch []journal.Record) error {
		for i := range batch {
			require.NoError(t, timeline.Add(&batch[i]))
		}
		return nil
	}))
	summary, err := timeline.End(time.Time{})
	require.NoError(t, err)
	require.Len(t, summary.Components, 2, "an observation adds no component")
	for _, c := range summary.Components {
		require.Zero(t, c.IgnoredTotal())
		require.Equal(t, c.Component == "leases/sched", c.Gaps == 1)
	}
	require.Equal(t, policy.Duration(599*time.Second), summary.Components[1].Leaderless)
}

// A lock that is taken before it expires has two leaders. The view detects
// that.
func TestTakenLeaseCausesOverlap(t *testing.T) {
	l := convertAudit(t, auditLine(0, "create", "leases/sched", leaseObject(1, "a")), auditLine(3, "update", "leases/sched", leaseObject(2, "b")))
	require.NotContains(t, strings.Join(describeRecords(t, l), "\n"), "revoke")
	v := view.New()
	require.NoError(t, l.Each(t.Context(), 0, func(batch []journal.Record) error {
		for i := range batch {
			v.Apply(&batch[i])
		}
		return nil
	}))
	require.Equal(t, "overlapping-terms", v.Group("web").Components["leases/sched"].Anomalies[0].Name)
}

func TestDeletedLeaseEndsTerm(t *testing.T) {
	require.Contains(t, describeRecords(t, convertAudit(t, auditLine(0, "create", "leases/sched", leaseObject(1, "a")), auditLine(3, "delete", "leases/sched", ""))),
		"3 revoke leases/sched: the object was deleted by system:serviceaccount:web:op")
}

// FLINK-40114 as the API server logs it: the entry is removed, and the lock
// keeps its holder.
func TestFlinkEntryIsRemoved(t *testing.T) {
	require.Equal(t, []string{
		"0 join jm-1", "0 grant configmaps/prod-cluster-config-map/restserver to jm-1",
		"1 confirm configmaps/prod-cluster-config-map/restserver at http://jm-1:8081",
		"5 withdraw configmaps/prod-cluster-config-map/restserver: the entry was taken away by system:serviceaccount:web:op",
		"9 confirm configmaps/prod-cluster-config-map/restserver at http://jm-1:8081",
		"9 revoke configmaps/prod-cluster-config-map/restserver: expired",
		"60 join jm-2", "60 grant configmaps/prod-cluster-config-map/restserver to jm-2",
		"60 confirm configmaps/prod-cluster-config-map/restserver at http://jm-2:8081",
	}, describeRecords(t, convertAudit(t,
		auditLine(0, "create", "configmaps/prod-cluster-config-map", flinkConfigMap(1, "jm-1", "")),
		auditLine(1, "update", "configmaps/prod-cluster-config-map", flinkConfigMap(2, "jm-1", restEntry("S1", "http://jm-1:8081"))),
		auditLine(3, "update", "configmaps/prod-cluster-config-map", flinkConfigMap(3, "jm-1", restEntry("S1", "http://jm-1:8081"))),
		auditLine(5, "patch", "configmaps/prod-cluster-config-map", flinkConfigMap(4, "jm-1", "")),
		auditLine(9, "update", "configmaps/prod-cluster-config-map", flinkConfigMap(5, "jm-1", restEntry("S1", "http://jm-1:8081"))),
		auditLine(60, "update", "configmaps/prod-cluster-config-map", flinkConfigMap(6, "jm-2", restEntry("S2", "http://jm-2:8081"))),
	)))
}

// After a gap in the log, the same holder's entry is still valid.
func TestFlinkLeaderAfterGapInLog(t *testing.T) {
	lines := describeRecords(t, convertAudit(t,
		auditLine(0, "create", "configmaps/prod-cluster-config-map", flinkConfigMap(1, "jm-1", restEntry("S1", "http://jm-1:8081"))),
		auditLine(60, "update", "configmaps/prod-cluster-config-map", flinkConfigMap(9, "jm-1", restEntry("S1", "http://jm-1:8081"))),
	))
	require.Contains(t, lines, "60 grant configmaps/prod-cluster-config-map/restserver to jm-1")
	require.Contains(t, lines, "60 confirm configmaps/prod-cluster-config-map/restserver at http://jm-1:8081")
}

// A session cluster runs more jobs one after the other than a candidate may
// have components. None is waiting for a leader before it starts or after it
// has ended.
func TestFlinkJobsEnd(t *testing.T) {
	var lines []string
	for n := range 1200 {
		job := fmt.Sprintf(`"org.apache.flink.k8s.leader.job-%032x":"S%d,akka://jm-1"`, n, n)
		lines = append(lines, auditLine(float64(n), "update", "configmaps/prod-cluster-config-map", flinkConfigMap(n+1, "jm-1", job)))
	}
	v := view.New()
	require.NoError(t, convertAudit(t, lines...).Each(t.Context(), 0, func(batch []journal.Record) error {
		for i := range batch {
			require.NoError(t, batch[i].Err)
			v.Apply(&batch[i])
		}
		return nil
	}))
	open := 0
	for _, c := range v.Group("web").Components {
		if c.Term != nil {
			open++
		}
	}
	require.LessOrEqual(t, open, 1)
}

// A lock's name may be longer than a component's name.
func TestLongNameIsShortened(t *testing.T) {
	name := strings.Repeat("controller.", 20) + "00-of-01"
	lines := describeRecords(t, convertAudit(t, auditLine(0, "update", "leases/"+name, strings.Replace(leaseObject(1, "a"), "sched", name, 1))))
	require.Contains(t, lines[1], "grant leases/controller.controller.")
}

// Several API servers have a log and a clock each. The revisions show the
// order.
func TestLinesInAnyOrder(t *testing.T) {
	lines := []string{
		auditLine(0, "create", "leases/sched", leaseObject(1, "a")), auditLine(2, "update", "leases/sched", leaseObject(2, "a")),
		auditLine(4, "update", "leases/sched", leaseObject(3, "")), auditLine(3.5, "update", "leases/sched", leaseObject(4, "b")),
		auditLine(9, "update", "leases/sched", leaseObject(5, "")),
	}
	want := describeRecords(t, convertAudit(t, lines...))
	require.Contains(t, want, "4 grant leases/sched to b")
	for _, order := range [][]int{{4, 3, 2, 1, 0}, {2, 0, 4, 1, 3}} {
		var shuffled []string
		for _, i := range order {
			shuffled = append(shuffled, lines[i])
		}
		require.Equal(t, want, describeRecords(t, convertAudit(t, shuffled...)))
	}
}

// Requests that elect no leader, changed nothing or concern other objects add
// no records.
func TestIrrelevantLinesAreSkipped(t *testing.T) {
	l := convertAudit(t,
		strings.Replace(auditLine(0, "update", "leases/sched", leaseObject(1, "a")), `"code":200`, `"code":409`, 1),
		strings.Replace(auditLine(0, "update", "leases/sched", leaseObject(1, "a")), "/apis/x", "/apis/x?dryRun=All", 1),
		strings.Replace(auditLine(0, "update", "leases/sched", leaseObject(1, "a")), "ResponseComplete", "RequestReceived", 1),
		strings.ReplaceAll(auditLine(0, "update", "leases/n1", leaseObject(1, "n1")), `"namespace":"web"`, `"namespace":"kube-node-lease"`),
		strings.Replace(auditLine(0, "update", "leases/x", leaseObject(1, "a")), `"resourceVersion"`, `"labels":{"apiserver.kubernetes.io/identity":"kube-apiserver"},"resourceVersion"`, 1),
		auditLine(0, "get", "leases/sched", leaseObject(1, "a")),
		auditLine(0, "update", "pods/web-1", `{"kind":"Pod"}`),
		"",
	)
	require.Zero(t, l.Last())
	require.Empty(t, l.Notes())
}

func TestNotesOnMissingObjects(t *testing.T) {
	patch := strings.Replace(auditLine(0, "patch", "leases/sched", ""), `"user":`, `"requestObject":{"spec":{}},"user":`, 1)
	notes := strings.Join(convertAudit(t, auditLine(0, "update", "leases/sched", ""), auditLine(0, "create", "leases/sched", ""), patch).Notes(), "\n")
	require.Contains(t, notes, "2 lines name a Lease, a ConfigMap or Endpoints without what was written")
	require.Contains(t, notes, "1 line has a patch without what came of it")
}

func TestInvalidLines(t *testing.T) {
	good := auditLine(0, "create", "leases/sched", leaseObject(1, "a"))
	for text, want := range map[string]string{
		"{\n" + good[1:len(good)-40]: "line 2: it is not an audit event",
		"{{{":                        "line 2: it is not an audit event",
		strings.Replace(good, `"audit.k8s.io/v1"`, `"v1"`, 1):                                  `line 2: it is a "Event" of "v1"`,
		strings.Replace(good, `"stageTimestamp"`, `"x"`, 1):                                    "line 2: it has no stageTimestamp",
		strings.ReplaceAll(good, `"namespace":"web"`, `"namespace":"a namespace with blanks"`): "is not valid in a journal",
	} {
		_, err := foreign.Audit(strings.NewReader(good + "\n" + text))
		require.ErrorIs(t, err, foreign.ErrUnreadable, text)
		require.ErrorContains(t, err, want)
	}
}

func annotatedObject(revision int, annotations string) string {
	return fmt.Sprintf(`{"metadata":{"resourceVersion":"%d","annotations":{%s}}}`, revision, annotations)
}

func TestUnreadableLockIsLeftOut(t *testing.T) {
	for _, object := range []string{
		annotatedObject(2, `"control-plane.alpha.kubernetes.io/leader":"jm-1"`),
		annotatedObject(2, `"control-plane.alpha.kubernetes.io/leader":"{\"leaseDurationSeconds\":\"x\"}"`),
		annotatedObject(2, `"leader":"pg-0","renewTime":"2026-08-01T03:00:00Z","ttl":"long"`),
		`{"data":7}`,
	} {
		l := convertAudit(t,
			auditLine(0, "create", "configmaps/odd", flinkConfigMap(1, "jm-1", "")),
			auditLine(1, "update", "configmaps/odd", object),
			auditLine(2, "create", "leases/sched", leaseObject(3, "a")))
		require.Equal(t, []string{"2 join a", "2 grant leases/sched to a", "2 confirm leases/sched at a"}, describeRecords(t, l))
		require.Len(t, l.Notes(), 1)
		require.Contains(t, l.Notes()[0], "The lock web/configmaps/odd is left out: its write at 2026-08-01T03:00:01Z can't be read")
	}
}

func TestLockOfPatroni(t *testing.T) {
	const times = `"ttl":"30","transitions":"0","acquireTime":"2026-08-01T03:00:00+00:00","renewTime":"2026-08-01T03:00:00+00:00"`
	require.Equal(t, []string{
		"0 join pg-0", "0 grant endpoints/pg to pg-0", "0 confirm endpoints/pg at pg-0", "10 revoke endpoints/pg: released",
		"12 join pg-1", "12 grant endpoints/pg to pg-1", "12 confirm endpoints/pg at pg-1",
		"12 revoke endpoints/pg: expired", "60 watch endpoints/pg of ",
	}, describeRecords(t, convertAudit(t,
		auditLine(0, "patch", "endpoints/pg", annotatedObject(1, `"leader":"pg-0",`+times)),
		auditLine(10, "patch", "endpoints/pg", annotatedObject(2, times)),
		auditLine(12, "patch", "endpoints/pg", annotatedObject(3, `"leader":"pg-1",`+times)),
		auditLine(60, "patch", "endpoints/pg-sync", annotatedObject(4, `"leader":"pg-1"`)),
	)))
}

// Names of holders may have any length and any characters.
func TestHolderNamesAreConverted(t *testing.T) {
	long := strings.Repeat("x", 200)
	l := convertAudit(t,
		auditLine(0, "create", "leases/sched", leaseObject(1, long+"1")), auditLine(1, "update", "leases/sched", leaseObject(2, long+"2")),
		auditLine(2, "update", "leases/sched", leaseObject(3, "zürich")),
	)
	text := strings.Join(describeRecords(t, l), "\n")
	require.Contains(t, text, "grant leases/sched to z%C3%BCrich")
	require.Equal(t, 3, strings.Count(text, "join "), "long names stay different")
}

func FuzzAudit(f *testing.F) {
	f.Add(auditLine(0, "create", "leases/sched", leaseObject(1, "a")))
	f.Add(auditLine(0, "update", "configmaps/m", flinkConfigMap(1, "a", restEntry("S1", "x"))))
	f.Add(strings.Join(podWrites("a", 0, 60, 20), "\n") + "\n" + `{"log":"{\"kind\":\"Event\",\"apiVersion\":\"audit.k8s.io/v1"}`)
	f.Add(azureRow(f, leaseUpdate(0, 1, 2, leaseSpec{"a", 0, 0}), quoted) + leaseUpdate(90, 5, 6, leaseSpec{"b", 50, 1}))
	f.Fuzz(func(t *testing.T, text string) {
		l, err := foreign.Audit(strings.NewReader(text))
		if err != nil {
			require.ErrorIs(t, err, foreign.ErrUnreadable)
			return
		}
		require.NoError(t, l.Each(t.Context(), 1, func(batch []journal.Record) error {
			for i := range batch {
				require.NoError(t, batch[i].Err)
			}
			return nil
		}))
	})
}

func TestPatroni(t *testing.T) {
	text, err := os.ReadFile("testdata/patroni-history.json")
	require.NoError(t, err)
	l, err := foreign.Patroni(strings.NewReader(string(text)), "pg-main")
	require.NoError(t, err)
	require.Len(t, l.Notes(), 2)
	require.Contains(t, l.Notes()[0], "1 entry does not say when")
	require.Equal(t, []string{
		"0 join pg-1", "0 grant leader to pg-1", "0 confirm leader at pg-1",
		"3600.5 revoke leader: timeline 3 ended", "3600.5 join pg-2", "3600.5 grant leader to pg-2", "3600.5 confirm leader at pg-2",
		"7200 revoke leader: timeline 4 ended", "7200 grant leader to pg-1", "7200 confirm leader at pg-1",
	}, describeRecords(t, l))
}

func TestInvalidPatroniHistory(t *testing.T) {
	for text, want := range map[string]string{
		`{"a":1}`:                  "not what Patroni answers",
		`[[1,2]]`:                  "entry 1: it has 2 fields",
		`[["x",2,"r"]]`:            `entry 1: its timeline "x" is not valid`,
		`[[1,2,"r","today","pg"]]`: `entry 1: its time "today" is not in RFC 3339 format`,
	} {
		_, err := foreign.Patroni(strings.NewReader(text), "pg")
		require.ErrorIs(t, err, foreign.ErrUnreadable, text)
		require.ErrorContains(t, err, want)
	}
	l, err := foreign.Patroni(strings.NewReader("[]"), "pg")
	require.NoError(t, err)
	require.Zero(t, l.Last())
}

// Patroni's history as other tools print it, and with the times of two hosts.
func TestFormsOfPatroniHistory(t *testing.T) {
	for text, note := range map[string]string{
		`[{"TL":1,"LSN":2,"Reason":"r","Timestamp":"2026-08-01T03:00:00Z","New Leader":"a"},` +
			`{"TL":2,"LSN":3,"Reason":"r","Timestamp":"2026-08-01T03:00:00Z","New Leader":"b"}]`: "",
		"/service/pg/history\n" + `[[1,2,"r","2026-08-01T03:00:00Z","a"],[2,3,"r","2026-08-01T03:00:00Z","b"]]`: "",
		`[[1,2,"r","2026-08-01T03:00:00Z","a"],[2,3,"r","2026-08-01T02:59:59Z","b"]]`:                           "1 entry is earlier than the one before",
	} {
		l, err := foreign.Patroni(strings.NewReader(text), "pg")
		require.NoError(t, err, text)
		require.Equal(t, []string{
			"0 join a", "0 grant leader to a", "0 confirm leader at a",
			"0 revoke leader: timeline 2 ended: r", "0 join b", "0 grant leader to b", "0 confirm leader at b",
		}, describeRecords(t, l), text)
		require.Contains(t, strings.Join(l.Notes(), "\n"), note)
		require.Equal(t, "patroni-history", foreign.Kind([]byte(text)), text)
	}
	for _, text := range []string{"", "{}", "[]", `{"journald":"export/v1","about":"audit.k8s.io"}`, "\x1f\x8b"} {
		require.Empty(t, foreign.Kind([]byte(text)), text)
	}
}

func FuzzPatroni(f *testing.F) {
	f.Add(`[[1,2,"r","2026-08-01T03:00:00Z","a"],[2,3,"r"]]`)
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := foreign.Patroni(strings.NewReader(text), "pg"); err != nil {
			require.ErrorIs(t, err, foreign.ErrUnreadable)
		}
	})
}

// renewalLog is a log in which a lease is renewed every other second.
type renewalLog struct {
	line      int
	heapAfter map[int]uint64 // heap size in bytes after so many lines
	pending   []byte
}

func (r *renewalLog) Read(p []byte) (int, error) {
	if _, wanted := r.heapAfter[r.line]; wanted && len(r.pending) == 0 {
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		r.heapAfter[r.line] = m.HeapAlloc
		if r.line == slices.Max(slices.Collect(maps.Keys(r.heapAfter))) {
			return 0, io.EOF
		}
	}
	if len(r.pending) == 0 {
		r.line++
		r.pending = []byte(auditLine(float64(2*r.line), "update", "leases/sched", leaseObject(r.line, "a")) + "\n")
	}
	n := copy(p, r.pending)
	r.pending = r.pending[n:]
	return n, nil
}

// Memory doesn't grow with the number of renewals.
func TestRenewalsNeedNoMemory(t *testing.T) {
	const few, many = 2_000, 20_000
	r := &renewalLog{heapAfter: map[int]uint64{few: 0, many: 0}}
	l, err := foreign.Audit(r)
	require.NoError(t, err)
	require.EqualValues(t, 4, l.Last(), "join, grant, confirm, and an observation at the end")
	require.Less(t, r.heapAfter[many], r.heapAfter[few]+1<<20, "in bytes")
}

// Changes among many renewals are found, wherever their lines are.
func TestChangesAmongManyRenewals(t *testing.T) {
	var lines []string
	for i := range 900 {
		switch at := float64(2 * i); {
		case i == 300:
			// The lease expires after 15 s, and the next holder
			// comes after 18.
		case i > 300 && i < 308:
		case i == 600:
			lines = append(lines, auditLine(at, "update", "leases/sched", leaseObject(i+1, "b")))
		default:
			lines = append(lines, auditLine(at, "update", "leases/sched", leaseObject(i+1, "a")))
		}
	}
	want := []string{
		"0 join a", "0 grant leases/sched to a", "0 confirm leases/sched at a", "598 revoke leases/sched: expired",
		"616 grant leases/sched to a", "616 confirm leases/sched at a",
		"1200 join b", "1200 grant leases/sched to b", "1200 confirm leases/sched at b",
		"1202 grant leases/sched to a", "1202 confirm leases/sched at a", "1798 watch leases/sched of a",
	}
	require.Equal(t, want, describeRecords(t, convertAudit(t, lines...)))
	random := rand.New(rand.NewPCG(1, 2))
	for range 20 { // like the logs of several API servers
		i := random.IntN(len(lines) - 50)
		random.Shuffle(50, func(x, y int) { lines[i+x], lines[i+y] = lines[i+y], lines[i+x] })
	}
	require.Equal(t, want, describeRecords(t, convertAudit(t, lines...)))

	takeover := slices.IndexFunc(lines, func(line string) bool { return strings.Contains(line, `"b"`) })
	lines = append(slices.Delete(slices.Clone(lines), takeover, takeover+1), lines[takeover])
	want[9], want[10] = "1200 grant leases/sched to a", "1200 confirm leases/sched at a"
	require.Equal(t, want, describeRecords(t, convertAudit(t, lines...)), "with the log of another server at the end")
}
