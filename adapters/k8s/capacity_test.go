//go:build servers && !race

package k8s_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// numbered returns a document with n components, whose intents have rising
// sequences. Each address has the given length.
func numbered(n, length int, name string) *projector.Document {
	doc := &projector.Document{Group: "g", Sequence: uint64(n), Projector: 3, Entries: map[string]projector.Entry{}}
	for i := range n {
		l := leader(session1, "jm-1")
		l.Address += strings.Repeat("x", max(length-len(l.Address), 0))
		doc.Entries[fmt.Sprintf(name, n-i)] = projector.Entry{Sequence: uint64(i + 1), Epoch: 1, Leader: l}
	}
	return doc
}

// TestFullConfigMap shows more components than a ConfigMap can hold. The newest
// ones are left out, and all others go on. One object reaches the API server's
// limit, the other one etcd's.
func TestFullConfigMap(t *testing.T) {
	const jobs = "job-%032x"
	w := newWorkspace(t)
	for name, c := range map[string]struct {
		spec          journal.Target
		doc           *projector.Document
		first, newest string
		key           string
	}{
		"values": {w.json(), numbered(20, 60_000, "web-%d"), "web-20", "web-1", "web-20"},
		"keys": {
			with(w.flink(), func(s *journal.Target) { s.Object = "jobs" }), numbered(13_000, 0, jobs),
			fmt.Sprintf(jobs, 13_000), fmt.Sprintf(jobs, 1), flinkPrefix + fmt.Sprintf(jobs, 13_000),
		},
	} {
		t.Run(name, func(t *testing.T) {
			target := connect(t, w.config, c.spec)
			receipt := w.push(target, c.doc)
			require.Contains(t, receipt.Changed, c.first)
			require.ErrorContains(t, receipt.Rejected[c.newest], "the ConfigMap is full")
			require.Len(t, c.doc.Entries, len(receipt.Changed)+len(receipt.Rejected))
			left := len(receipt.Rejected)

			next := c.doc.Entries[c.first]
			next.Leader = leader(session2, "a-much-longer-name-than-before")
			next.Leader.Address += strings.Repeat("y", len(c.doc.Entries[c.first].Leader.Address))
			c.doc.Entries[c.first] = next
			c.doc.Sequence++
			receipt = w.push(target, c.doc)
			require.Equal(t, []string{c.first}, receipt.Changed)
			require.Len(t, receipt.Rejected, left)
			require.Contains(t, w.configMap(c.spec.Object).Data[c.key], next.Leader.Address)

			for component, e := range c.doc.Entries {
				if receipt.Rejected[component] == nil && component != c.first {
					e.Leader = nil
					c.doc.Entries[component] = e
				}
			}
			c.doc.Sequence++
			receipt = w.push(target, c.doc)
			require.Empty(t, receipt.Rejected, "there is room again")
			require.Contains(t, receipt.Changed, c.newest)
		})
	}
}
