//go:build long || servers

package foreign_test

import (
	"bytes"
	"compress/gzip"
	"io"
	"strings"
	"testing"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"github.com/leadership-journal/journald/replay/foreign"
)

func quoted(text string) string {
	b, err := json.Marshal(text)
	if err != nil {
		panic(err)
	}
	return string(b)
}

// Audit logs come in the entries of other logs, and in other forms of JSON.
func TestWrappedLogs(t *testing.T) {
	lines := []string{
		auditLine(0, "create", "leases/sched", leaseObject(1, "a")), auditLine(2, "update", "leases/sched", leaseObject(2, "a")),
		auditLine(4, "update", "leases/sched", leaseObject(3, "")), auditLine(5, "update", "leases/sched", leaseObject(4, "b")),
	}
	plain := strings.Join(lines, "\n") + "\n"
	want := describeRecords(t, convertAudit(t, lines...))
	each := func(format func(line string) string) string {
		var b strings.Builder
		for _, line := range lines {
			b.WriteString(format(line))
		}
		return b.String()
	}
	pretty := each(func(line string) string {
		value := jsontext.Value(line)
		require.NoError(t, value.Indent())
		return string(value) + "\n"
	})
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(plain)
	require.NoError(t, err)
	var zipped bytes.Buffer
	w := gzip.NewWriter(&zipped)
	_, err = io.WriteString(w, plain)
	require.NoError(t, err)
	require.NoError(t, w.Close())
	for name, text := range map[string]string{
		"array":        "[" + strings.Join(lines, ",") + "]",
		"pretty":       pretty,
		"pretty array": "[\n" + strings.ReplaceAll(pretty, "\n}\n{", "\n},\n{") + "]\n",
		"EventList": `{"kind":"EventList","apiVersion":"audit.k8s.io/v1","metadata":{},"items":[` +
			strings.ReplaceAll(strings.Join(lines, ","), `"kind":"Event","apiVersion":"audit.k8s.io/v1",`, "") + "]}",
		"CRLF":   strings.ReplaceAll(plain, "\n", "\r\n"),
		"BOM":    "\ufeff" + plain,
		"UTF-16": utf16,
		"gzip":   zipped.String(),
		"AKS": each(func(line string) string {
			return `{"category":"kube-audit","properties":{"log":` + quoted(line) + `,"stream":"stdout"}}` + "\n"
		}),
		"AKSAuditAdmin":              each(func(line string) string { return azureRow(t, line, strings.Clone) }),
		"AKSAuditAdmin with strings": each(func(line string) string { return azureRow(t, line, quoted) }),
		"EKS": `{"events":[` + strings.TrimSuffix(each(func(line string) string {
			return `{"timestamp":1,"message":` + quoted(line) + `},`
		}), ",") + "]}",
		"EKS tail": each(func(line string) string { return "2026-08-01T03:00:00+00:00 kube-apiserver-audit-0a " + line + "\n" }),
		"Docker": each(func(line string) string {
			return `{"log":` + quoted(line[:300]) + `,"stream":"stdout"}` + "\n" + `{"log":"I0801 a message\n","stream":"stderr"}` + "\n" +
				`{"log":` + quoted(line[300:]+"\n") + `,"stream":"stdout"}` + "\n"
		}),
		"CRI": each(func(line string) string {
			return "2026-08-01T03:00:00.1Z stdout P " + line[:300] + "\n2026-08-01T03:00:00.1Z stderr F I0801 a {message\n" +
				"2026-08-01T03:00:00.1Z stdout F " + line[300:] + "\n"
		}),
		"oc": each(func(line string) string { return "master-0.example.com " + line + "\n" }),
		"kubectl logs": each(func(line string) string {
			return "I0801 03:00:00 1 trace.go:1] {a message\nI0801 {b}\n[pod/api-0/api] " + line + "\n"
		}),
	} {
		l, err := foreign.Audit(strings.NewReader(text))
		require.NoError(t, err, name)
		require.Equal(t, want, describeRecords(t, l), name)
		require.Equal(t, "k8s-audit", foreign.Kind([]byte(text)), name)
	}
	l, err := foreign.AuditFiles(strings.NewReader(lines[2]+"\n"+lines[3]), strings.NewReader(lines[0]+"\n"+lines[1]))
	require.NoError(t, err)
	require.Equal(t, want, describeRecords(t, l), "two files")
}

func TestOtherLogsAreNamed(t *testing.T) {
	for text, want := range map[string]string{
		`{"protoPayload":{"methodName":"io.k8s.coordination.v1.leases.update"}}`: "entries of Google Cloud Logging (GKE)",
		"name,leader\nsched,a\n": "text of another kind",
		strings.Repeat(`{"a":`, 100) + quoted("audit.k8s.io") + strings.Repeat("}", 100): "wrapped more than 8 times",
		`{"TimeGenerated":"x","AuditId":"y"}`:                                            "JSON objects with the fields AuditId, TimeGenerated",
		`{"apiVersion":"v1","kind":"List","items":[]}`:                                   `it is a "List" of "v1"`,
	} {
		_, err := foreign.Audit(strings.NewReader(text))
		require.ErrorIs(t, err, foreign.ErrUnreadable, text)
		require.ErrorContains(t, err, want)
	}
}
