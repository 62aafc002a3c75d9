//go:build servers

package browser_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/replay/export"
	"github.com/leadership-journal/journald/view"
)

// history makes a journal with past times. The view decides its yields and
// alerts.
type history struct {
	tb      testing.TB
	view    *view.View
	now     time.Time
	records []journal.Record
}

const projector = "projector/journald-1"

func newHistory(tb testing.TB, start time.Time) *history {
	h := &history{tb: tb, view: view.New(), now: start.UTC()}
	h.add(projector, "_", "", &journal.Takeover{Instance: "journald-1", Rules: view.Rules})
	return h
}

func (h *history) next() uint64 { return h.view.Sequence() + 1 }

func (h *history) takeover() uint64 { epoch, _ := h.view.Projector(); return epoch }

func (h *history) add(source, group, component string, data journal.Data) {
	h.store(journal.Event{ID: fmt.Sprint("e", h.next()), Source: source, Group: group, Component: component, Time: h.now, Data: data})
	h.wait(20 * time.Millisecond)
}

func (h *history) store(e journal.Event) {
	raw, err := e.Encode()
	require.NoError(h.tb, err)
	r := journal.NewRecord(h.next(), h.now, journal.Subject(e.Group, e.Component, e.Data.Kind()), raw)
	result := h.view.Apply(&r)
	require.Equal(h.tb, view.Applied, result.Verdict, "%s: %s", raw, result.Reason)
	h.records = append(h.records, r)
}

// wait lets time pass, and stores the decisions that are due then.
func (h *history) wait(d time.Duration) {
	h.now = h.now.Add(d)
	for {
		due := h.view.Decide(h.now, view.Liveness{}, func(string) bool { return false })
		if len(due) == 0 {
			return
		}
		for _, e := range due[0].Events(projector, h.takeover(), h.now) {
			h.store(e)
		}
	}
}

// group adds a group with healthy candidates.
func (h *history) group(name string, candidates, components []string, targets ...journal.Target) {
	p := policy.Default()
	p.Health.StaleAfter = policy.Duration(100 * time.Hour)
	h.add("operator/setup", name, "", &journal.Policy{Policy: p, Targets: &targets, Order: journal.Order{Actor: "setup", Reason: "setup"}})
	for _, k := range candidates {
		h.add("candidate/"+k, name, "", &journal.Join{Candidate: k, Incarnation: "1", Components: components})
		h.health(name, k, "pass", "")
	}
	h.lead(name, candidates[0], components...)
}

// health adds enough runs to change the health of a candidate.
func (h *history) health(group, candidate, status, reason string) {
	for range 3 {
		if status == "fail" {
			h.wait(3 * time.Minute)
		}
		h.add("candidate/"+candidate, group, "", &journal.Health{
			Candidate: candidate, Incarnation: "1", Check: "disk", Status: status, Reason: reason, Run: h.next(),
		})
	}
}

func (h *history) lead(group, candidate string, components ...string) {
	for _, c := range components {
		h.end(group, "shutdown", c)
		session := strconv.FormatUint(h.next(), 10)
		h.add("candidate/"+candidate, group, c, &journal.Grant{Candidate: candidate, Session: session})
		h.add("candidate/"+candidate, group, c, &journal.Confirm{
			Candidate: candidate, Session: session, Address: "http://" + candidate + ":8081", Attempt: 1,
		})
		h.push(group, c)
	}
}

func (h *history) end(group, reason string, components ...string) {
	for _, c := range components {
		if g := h.view.Group(group); g != nil && g.Components[c] != nil && g.Components[c].Term != nil {
			t := g.Components[c].Term
			h.add("candidate/"+t.Candidate, group, c, &journal.Revoke{Session: t.Session, Candidate: t.Candidate, Reason: reason})
		}
	}
}

func (h *history) push(group, component string) {
	g := h.view.Group(group)
	c := g.Components[component]
	for name, t := range c.Targets {
		h.add(projector, group, component, &journal.Push{
			Target: name, Intent: c.Intent.Sequence, Attempt: t.Attempts + 1, Outcome: journal.OK, Revision: h.next(),
			Decision: journal.Decision{Projector: h.takeover(), Basis: g.Version},
		})
	}
}

// imported returns a data directory with the journal.
func (h *history) imported() string {
	file, err := os.Create(filepath.Join(h.tb.TempDir(), "journal.jsonl"))
	require.NoError(h.tb, err)
	w := export.NewWriter(file, export.Options{Last: h.view.Sequence()})
	for part := range slices.Chunk(h.records, 1000) {
		require.NoError(h.tb, w.Write(part))
	}
	require.NoError(h.tb, w.Close())
	require.NoError(h.tb, file.Close())
	data := h.tb.TempDir()
	output, err := program.Command(h.tb.Context(), "import", file.Name(), "--data", data).CombinedOutput()
	require.NoError(h.tb, err, "%s", output)
	return data
}

// dayWithIncidents returns a day of four groups. page.mjs knows its hours.
func dayWithIncidents(tb testing.TB, start time.Time) *history {
	h := newHistory(tb, start)
	hour := func(n float64) { h.wait(start.Add(time.Duration(n * float64(time.Hour))).Sub(h.now)) }
	znodes := func(group string, components ...string) journal.Target {
		return journal.Target{Name: "zookeeper", Kind: "zk", Layout: "json", Path: "/" + group + "/{component}", Components: components}
	}
	flink := []string{"dispatcher", "resourcemanager", "restserver"}
	h.group("batch", []string{"node-1", "node-2", "node-3"}, []string{"scheduler"}, znodes("batch"))
	h.group("druid", []string{"master-1", "master-2"}, []string{"coordinator", "overlord"}, znodes("druid", "overlord"))
	h.group("flink-prod", []string{"jm-1", "jm-2", "jm-3"}, flink, znodes("flink", "restserver"))
	h.group("payments", []string{"pay-1", "pay-2", "pay-3"}, []string{"ledger", "shard-1", "shard-2", "shard-3"})
	hour(3)
	h.lead("payments", "pay-2", "shard-2", "ledger")
	hour(5)
	h.lead("druid", "master-2", "overlord")
	hour(7)
	h.end("flink-prod", "lost", flink...)
	h.wait(time.Minute)
	hour(7.7)
	h.lead("flink-prod", "jm-2", flink...)
	hour(10)
	h.health("batch", "node-1", "fail", "no space left on device")
	h.wait(2 * time.Second)
	h.end("batch", "yielded", "scheduler")
	h.wait(5 * time.Second)
	h.lead("batch", "node-2", "scheduler")
	hour(12)
	h.lead("payments", "pay-3", "shard-1", "shard-3")
	hour(12.6)
	h.add(projector, "_", "", &journal.Takeover{Instance: "journald-1", Rules: view.Rules, LastActive: h.now.Add(-30 * time.Minute)})
	hour(14)
	h.add(projector, "flink-prod", "restserver", &journal.Watch{Target: "zookeeper", Revision: h.next()})
	h.wait(2 * time.Minute)
	hour(15.5)
	h.push("flink-prod", "restserver")
	hour(18)
	h.lead("flink-prod", "jm-3", flink...)
	hour(20)
	h.lead("payments", "pay-1", "shard-2")
	hour(22)
	h.end("payments", "lost", "ledger")
	h.wait(time.Minute)
	hour(23)
	h.health("druid", "master-2", "fail", "read-only file system")
	h.wait(10 * time.Minute)
	return h
}
