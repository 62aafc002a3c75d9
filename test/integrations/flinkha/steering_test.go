//go:build servers

package flinkha_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
)

// orders steers an application with Flink's default leases, and compares
// journald's history with the logs.
func orders(t *testing.T, c *cluster) *application {
	t.Helper()
	a := startApplication(c, release(t, newest).withPlugin(t), 1, nil)
	a.awaitStart()
	a.transfers(10)
	a.requireSameTerms()
	return a
}

func ordersOnKubernetes(t *testing.T) {
	a := orders(t, newCluster(t))
	excluded := a.exclusion()
	a.requireSameTerms()

	// A killed leader ends no term, and its lock has to lapse.
	next, took := a.move(a.managers[a.leader()].kill)
	require.NotEqual(t, excluded, next)
	t.Logf("FIGURE %s: the job worked again %s after kill -9", t.Name(), took.Round(100*time.Millisecond))
	a.journal.requireNoOverlap()

	next, took = a.move(a.managers[next].terminate)
	require.Equal(t, excluded, next, "an excluded leader is better than none")
	t.Logf("FIGURE %s: the job worked again on the excluded one %s after SIGTERM of the last other one",
		t.Name(), took.Round(100*time.Millisecond))
	a.requireNoPause()
	a.finish()
	require.Empty(t, a.managers[excluded].log.Containing("was excluded when it was granted"), "nobody else can lead")
}

func ordersOnZooKeeper(t *testing.T) {
	c, _ := newZooKeeperCluster(t)
	a := orders(t, c)
	a.exclusion()
	a.requireSameTerms()
	a.finish()
}

// threeMembers reports to a cluster of journald, and moves the job while each of
// the members is dead.
func threeMembers(t *testing.T) {
	a := startApplication(newCluster(t), release(t, newest).withPlugin(t), 3, nil)
	a.awaitStart()
	a.journal.WithoutEachMember(func() { a.transfers(1) })
	a.requireSameTerms()
	a.finish()
}

// exclusion excludes a standby, and returns it. It must win none of the
// elections that follow.
func (a *application) exclusion() (excluded int) {
	a.t.Helper()
	const elections = 10
	leader := a.leader()
	excluded = (leader + 1) % len(a.managers)
	mark := a.managers[excluded].mark()
	a.journal.order("exclude", a.id, a.managers[excluded].name, "--reason", "test")
	a.managers[excluded].await("journald orders to stand back", mark)
	for range elections {
		former := a.managers[leader]
		yielded := former.mark()
		leader, _ = a.move(func() { a.journal.order("transfer", a.id+"/dispatcher", "--reason", "test", "--wait") })
		require.NotEqual(a.t, excluded, leader)
		former.await("The process contends again", yielded)
	}
	lines, _ := a.managers[excluded].log.From(mark)
	for _, l := range lines {
		require.NotContains(a.t, l.Text, "Granting leadership")
	}
	return excluded
}

// loggedTerms returns the terms of a component by the JobManagers' logs, the
// newest first. They begin when the process has won. A job's begins when its
// JobMaster has started.
func (a *application) loggedTerms(component string) (terms []api.Term) {
	isJob := !slices.Contains(components(), component)
	session := regexp.MustCompile(`Granting leadership .* component 'dispatcher' with session ID (\S+)\.`)
	if isJob {
		session = regexp.MustCompile(`component '` + component + `' is confirmed with session ID (\S+) `)
	}
	for _, m := range a.managers {
		lines, _ := m.log.From(0)
		var won time.Time
		for _, l := range lines {
			match := session.FindStringSubmatch(l.Text)
			if won.IsZero() && strings.Contains(l.Text, acquired) || isJob && match != nil {
				won = l.At
			}
			if match != nil {
				terms = append(terms, api.Term{Candidate: m.name, Session: match[1], Since: won})
			}
			if strings.Contains(l.Text, revoked) {
				terms[len(terms)-1].Ended, won = l.At, time.Time{}
			}
		}
	}
	slices.SortFunc(terms, func(a, b api.Term) int { return b.Since.Compare(a.Since) })
	return terms
}

// requireSameTerms compares journald's history with the JobManagers' logs.
func (a *application) requireSameTerms() {
	a.t.Helper()
	var compared int
	var worst time.Duration
	for _, component := range append(components(), a.job()) {
		var history api.History
		require.NoError(a.t, a.journal.get("/components/"+component+"/history", &history))
		logged := a.loggedTerms(component)
		require.Len(a.t, history.Terms, len(logged), "%s, logged: %+v", component, logged)
		for i, want := range logged {
			got := history.Terms[i]
			require.Equal(a.t, want.Candidate+" "+want.Session, got.Candidate+" "+got.Session, component)
			off := max(got.Since.Sub(want.Since).Abs(), got.Ended.Sub(want.Ended).Abs())
			require.LessOrEqual(a.t, off, time.Second, "%s: logged %+v, journald has %+v", component, want, got)
			compared, worst = compared+1, max(worst, off)
		}
	}
	a.t.Logf("FIGURE %s: %d terms as in the logs, off by at most %s", a.t.Name(), compared, worst.Round(time.Millisecond))
}
