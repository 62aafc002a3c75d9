package flinkha_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/testenv"
	"github.com/leadership-journal/journald/internal/testenv/journald"
)

// journal is a journald that a cluster reports to, with TLS. Each JobManager has
// a token of its name, with the role candidate.
type journal struct {
	t        *testing.T
	failures <-chan string // of the cluster's processes
	group    string
	url      string
	args     []string
	server   *journald.Process
	client   *http.Client
	dir      string // has the tokens
	ca       string // the file with the authority of its certificate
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

const holdDown = time.Second

// newObservingJournal also watches the cluster's ConfigMap, if it has one. Its
// policy allows one transfer after the other.
func newObservingJournal(c *cluster) *journal {
	c.t.Helper()
	config := fmt.Sprintf(
		"groups: [{name: %s, policy: {election: external, flapping: 100, health: {holdDown: %s}}}]\n", c.id, holdDown)
	if c.maps != nil {
		config += fmt.Sprintf("kubernetes: {kubeconfig: %s}\nobserve: {kubernetes: {namespaces: [%s]}}\n",
			testenv.Kubeconfig(c.t, kube.Config(c.t)), c.options["kubernetes.namespace"])
	}
	return startJournal(c, config)
}

func startJournal(c *cluster, config string) *journal {
	t := c.t
	t.Helper()
	dir := t.TempDir()
	authority := testenv.NewAuthority(t)
	certificate, key := authority.Issue("journald", testenv.ForLoopback)
	config += fmt.Sprintf(`
tls: {cert: %s, key: %s}
auth:
  tokens: %s
  rules:
  - {role: admin, to: ["token:operator"]}
  - {role: candidate, to: ["token:jm*"], groups: [%s]}
`, certificate, key, filepath.Join(dir, "tokens"), c.id)
	file := filepath.Join(dir, "journald.yaml")
	require.NoError(t, os.WriteFile(file, []byte(config), 0o600))

	pem, err := os.ReadFile(authority.File)
	require.NoError(t, err)
	trusted := x509.NewCertPool()
	require.True(t, trusted.AppendCertsFromPEM(pem))
	address := testenv.FreeAddresses(t, 1)[0]
	j := &journal{
		t:        t,
		failures: c.failures,
		group:    c.id,
		url:      "https://" + address,
		client:   &http.Client{Timeout: stepTimeout, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: trusted}}},
		args:     []string{"--listen", address, "--data", filepath.Join(dir, "data"), "--config", file},
		dir:      dir,
		ca:       authority.File,
	}
	j.createToken("operator")
	j.start()
	return j
}

// createToken returns the file with a new token.
func (j *journal) createToken(name string) string {
	j.t.Helper()
	token, err := bin.Command(j.t.Context(), "token", "create", name, "--file", filepath.Join(j.dir, "tokens")).Output()
	require.NoError(j.t, err)
	file := filepath.Join(j.dir, name)
	require.NoError(j.t, os.WriteFile(file, token, 0o600))
	return file
}

// environment returns the variables for an operator's commands.
func (j *journal) environment() []string {
	return []string{
		"JOURNALD_SERVER=" + j.url, "JOURNALD_CA_FILE=" + j.ca,
		"JOURNALD_TOKEN_FILE=" + filepath.Join(j.dir, "operator"),
	}
}

// start starts or restarts journald, with the same address and data.
func (j *journal) start() {
	j.t.Helper()
	j.server = bin.Start(j.t, j.args...)
}

// reporting returns the options that make a JobManager report to j.
func (j *journal) reporting(candidate string) options {
	return options{
		"journald.server":     j.url,
		"journald.candidate":  candidate,
		"journald.ca-file":    j.ca,
		"journald.token-file": j.createToken(candidate),
	}
}

// get reads a path below the group.
func (j *journal) get(path string, answer any) error {
	token, err := os.ReadFile(filepath.Join(j.dir, "operator"))
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(j.t.Context(), http.MethodGet, j.url+"/v1/groups/"+j.group+path, http.NoBody)
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
	response, err := j.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("reading %s: %s", request.URL, response.Status)
	}
	return json.UnmarshalRead(response.Body, answer)
}

func (j *journal) view() (g api.Group, err error) {
	err = j.get("", &g)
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
			err := j.get("/components/"+component+"/leader", &l)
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

// awaitHoldDowns returns when a candidate that has yielded may be named again.
func (j *journal) awaitHoldDowns() {
	j.t.Helper()
	j.await("no candidate is held down", func(g api.Group) bool {
		for _, k := range g.Candidates {
			if k.HeldDown != nil && time.Since(k.HeldDown.Since) <= holdDown {
				return false
			}
		}
		return true
	})
}

// awaitEnd returns when all elections of the group have ended.
func (j *journal) awaitEnd() {
	j.t.Helper()
	j.await("all elections have ended", func(g api.Group) bool {
		for _, c := range g.Components {
			if !c.HasEnded() || len(c.Alerts) > 0 {
				return false
			}
		}
		return true
	})
}

// order runs a journald command against the server and requires success.
func (j *journal) order(args ...string) {
	j.t.Helper()
	ctx, cancel := context.WithTimeout(j.t.Context(), stepTimeout)
	defer cancel()
	cmd := bin.Command(ctx, append(args, "--timeout", stepTimeout.String())...)
	cmd.Env = j.environment()
	output, err := cmd.CombinedOutput()
	require.NoError(j.t, err, "%s", output)
	j.t.Logf("%s", output)
}
