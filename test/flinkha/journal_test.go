package flinkha_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/testenv"
	"github.com/leadership-journal/journald/internal/testenv/journald"
)

// journal is a journald that a cluster reports to.
type journal struct {
	t        *testing.T
	failures <-chan string // of the cluster's processes
	group    string
	url      string
	args     []string
	server   *journald.Process
	client   *journald.Client
}

// staleAfter is how long a JobManager that has yielded waits for an unreachable
// journald.
const staleAfter = 10 * time.Second

func newJournal(c *cluster) *journal {
	c.t.Helper()
	return startJournal(c,
		fmt.Sprintf("groups: [{name: %s, policy: {election: external, health: {staleAfter: %s, period: 3s}}}]\n",
			c.id, staleAfter))
}

func startJournal(c *cluster, config string) *journal {
	t, group := c.t, c.id
	t.Helper()
	dir := t.TempDir()
	file := filepath.Join(dir, "journald.yaml")
	require.NoError(t, os.WriteFile(file, []byte(config), 0o600))
	address := testenv.FreeAddresses(t, 1)[0]
	j := &journal{
		t:        t,
		failures: c.failures,
		group:    group,
		url:      "http://" + address,
		client:   journald.NewClient(),
		args:     []string{"--listen", address, "--data", filepath.Join(dir, "data"), "--config", file},
	}
	j.start()
	return j
}

// start starts or restarts journald, with the same address and data.
func (j *journal) start() {
	j.t.Helper()
	j.server = bin.Start(j.t, j.args...)
}

// reporting returns the options that make a JobManager report to j.
func (j *journal) reporting(candidate string) options {
	return options{"journald.server": j.url, "journald.candidate": candidate}
}

func (j *journal) view() (g api.Group, err error) {
	err = j.client.Get(j.t.Context(), j.url+"/v1/groups/"+j.group, &g)
	return g, err
}

// await waits until the group satisfies the condition, and returns it.
func (j *journal) await(description string, condition func(api.Group) bool) api.Group {
	j.t.Helper()
	poll := time.NewTicker(50 * time.Millisecond)
	defer poll.Stop()
	for deadline := time.After(stepTimeout); ; {
		g, err := j.view()
		if err == nil && condition(g) {
			return g
		}
		select {
		case <-poll.C:
		case reason := <-j.failures:
			require.FailNow(j.t, reason)
		case <-deadline:
			require.FailNow(j.t, "timed out waiting for: "+description,
				"error: %v, seen last: %+v", err, g)
		}
	}
}

// awaitLeader waits until candidate is the confirmed leader of all components.
func (j *journal) awaitLeader(candidate string) {
	j.t.Helper()
	for _, component := range components() {
		j.await(candidate+" leads "+component, func(api.Group) bool {
			var l api.Leader
			err := j.client.Get(j.t.Context(),
				j.url+"/v1/groups/"+j.group+"/components/"+component+"/leader", &l)
			return err == nil && l.Candidate == candidate && l.State == "confirmed"
		})
	}
}

// awaitFit returns when all checks of a candidate pass.
func (j *journal) awaitFit(candidate string) {
	j.t.Helper()
	j.await(candidate+" is fit", func(g api.Group) bool {
		k := g.Candidates[candidate]
		return k != nil && k.Rank == "pass"
	})
}

// requireNoOverlap fails the test if the journal has seen overlapping terms.
func (j *journal) requireNoOverlap() {
	j.t.Helper()
	g, err := j.view()
	require.NoError(j.t, err)
	for name, c := range g.Components {
		for _, a := range c.Alerts {
			require.NotEqual(j.t, "OverlappingTerms", a.Name, "%s: %+v", name, a)
		}
		for _, a := range c.Anomalies {
			require.NotEqual(j.t, "overlapping-terms", a.Name, "%s: %+v", name, a)
		}
	}
}

// order runs a journald command against the server and requires success.
func (j *journal) order(args ...string) {
	j.t.Helper()
	ctx, cancel := context.WithTimeout(j.t.Context(), stepTimeout)
	defer cancel()
	output, err := bin.Command(ctx, append(args, "--server", j.url)...).CombinedOutput()
	require.NoError(j.t, err, "%s", output)
	j.t.Logf("%s", output)
}
