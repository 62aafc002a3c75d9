package servicelife

import (
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"encoding/json/v2"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/test/testenv/journald"
	"github.com/leadership-journal/journald/test/testenv/secured"
	"github.com/leadership-journal/journald/test/testenv/wait"
)

const (
	replicaPrefix = "pod-"
	warning       = "warning"
	critical      = "critical"

	// A service must replace a killed leader within staleAfter.
	configuration = `
notifications: {receivers: [{name: pager, kind: webhook, url: %q}]}
groups:
  - name: %s
    policy: {election: external, flapping: 100, health: {staleAfter: 18s, holdDown: 5s}}
`
	stepTimeout = 4 * time.Minute // more than ten times staleAfter
	poll        = 500 * time.Millisecond

	// tolerance is for the led time of an episode: two intervals of heartbeats,
	// and the time that a new process needs for its first answer.
	tolerance = 15 * time.Second
)

// Life is a journald with a webhook, and what has happened to one service.
type Life struct {
	*secured.Journal
	tb               testing.TB
	group, component string
	receiver         receiver
	service          Service
	running          []string
	started          int
	served           atomic.Int64 // nanoseconds in which the client found a leader
	episodes         []episode
}

type episode struct {
	name     string
	from, to time.Time
	served   time.Duration
	mayPage  bool
}

// New starts journald. The component is the one that serves the client.
func New(tb testing.TB, program *journald.Program, group, component string) *Life {
	tb.Helper()
	l := &Life{tb: tb, group: group, component: component}
	webhook := httptest.NewServer(&l.receiver)
	tb.Cleanup(webhook.Close)
	l.Journal = secured.Start(tb, program, secured.Setup{
		Members: 1, Group: group, Candidates: replicaPrefix + "*", Config: fmt.Sprintf(configuration, webhook.URL, group),
	})
	l.await("the journal has begun", func() bool { // a report on an earlier time fails
		records, err := l.Try("export")
		return err == nil && strings.Contains(records, "leadership.takeover")
	})
	return l
}

func (l *Life) watchAsClient() {
	var client sync.WaitGroup
	l.tb.Cleanup(client.Wait)
	last := time.Now()
	client.Go(func() {
		wait.For{Every: poll}.HoldsDuring(l.tb.Context(), func() bool {
			if l.service.Leader() != "" {
				l.served.Add(int64(time.Since(last)))
			}
			last = time.Now()
			return false
		})
	})
}

// Episode plays a part of ordinary life, which must page nobody.
func (l *Life) Episode(name string, play func()) {
	from, served, heard := time.Now(), l.served.Load(), len(l.receiver.received())
	l.tb.Logf("%s %s", from.UTC().Format(time.TimeOnly), name)
	defer func() {
		for _, n := range l.receiver.received()[heard:] {
			l.tb.Logf("  %s %s %s %s %s: %s", n.Time.Format(time.TimeOnly), n.Kind, n.Severity, n.Alert, n.Component, n.Text)
		}
		l.exportIfFailed()
	}()
	play()
	l.episodes = append(l.episodes, episode{name: name, from: from, to: time.Now(), served: time.Duration(l.served.Load() - served)})
}

func (l *Life) outage(name string, play func()) {
	l.Episode(name, play)
	l.episodes[len(l.episodes)-1].mayPage = true
}

func (l *Life) exportIfFailed() {
	if l.tb.Failed() {
		l.tb.Log("the journal:\n" + l.Run("export"))
	}
}

func (l *Life) await(name string, holds func() bool) {
	if !(wait.For{AtMost: stepTimeout, Every: poll}).Holds(holds) {
		require.FailNow(l.tb, "timed out waiting until "+name, "check: %+v", l.check())
	}
}

type checkResult struct {
	State    string `json:"state"`
	Concerns []struct {
		State string `json:"state"`
		About string `json:"about"`
		Says  string `json:"says"`
	} `json:"concerns"`
}

func (l *Life) check() (result checkResult) {
	output, err := l.Try("check", l.group, "-o", "json") // a finding is an exit code too
	require.NoError(l.tb, json.Unmarshal([]byte(output), &result), "%v", err)
	return result
}

// AwaitWell waits until the webhook knows the client's leader, and nothing is amiss.
func (l *Life) AwaitWell() {
	l.await("the webhook knows the leader", func() bool { return l.receiver.leader(l.component) == l.leader() })
	l.awaitNoFindings()
}

func (l *Life) awaitNoFindings() {
	l.await("no finding is left", func() bool { return len(l.receiver.firing()) == 0 && l.check().State == "ok" })
}

func (l *Life) awaitAlert(severity, name string) {
	l.await("the webhook and check have "+name, func() bool {
		return slices.ContainsFunc(l.receiver.firing(), func(n notification) bool {
			return n.Alert == name && n.Severity == severity && (n.Component == l.component || n.Component == "")
		}) && l.check().State == severity
	})
}

// Report returns what `report` says of a component. It is zero if no leader was wanted.
func (l *Life) Report(component string, flags ...string) api.ComponentReport {
	var report api.Report
	output := l.Run(append([]string{"report", l.group + "/" + component, "-o", "json"}, flags...)...)
	require.NoError(l.tb, json.Unmarshal([]byte(output), &report))
	if len(report.Components) == 0 {
		return api.ComponentReport{}
	}
	return report.Components[0]
}

// judge names all faults, because a life takes too long to find them one by one.
func (l *Life) judge() {
	defer l.exportIfFailed()
	l.tb.Log("\n" + l.Run("report", "-o", "wide"))
	for _, e := range l.episodes {
		for _, n := range l.receiver.received() {
			if !e.mayPage && n.Kind == "alert" && n.Severity == critical && n.Time.After(e.from) && n.Time.Before(e.to) {
				l.tb.Errorf("%s has paged: %s", e.name, n.Text)
			}
		}
		r := l.Report(l.component, "--from", e.from.Format(time.RFC3339Nano), "--to", e.to.Format(time.RFC3339Nano))
		l.tb.Logf("%s, %.1f s: served %.1f, led %.1f, down %.1f, unknown %.1f, ends %v",
			e.name, e.to.Sub(e.from).Seconds(), e.served.Seconds(), r.Led, r.Downtime, r.Unobserved, r.Causes)
		if led := time.Duration(r.Led * float64(time.Second)); (led - e.served).Abs() > tolerance {
			l.tb.Errorf("%s: led for %s, but served for %s", e.name, led, e.served)
		}
		if e.mayPage && r.Downtime+r.Unobserved == 0 {
			l.tb.Errorf("%s: the report lacks the outage", e.name)
		}
		if !e.mayPage && r.Unclear > 0 {
			l.tb.Errorf("%s: the report has an unclear end", e.name)
		}
	}
}
