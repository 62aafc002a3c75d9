//go:build servers && linux

package roles_test

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"encoding/json/v2"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/test/testenv/journald"
	"github.com/leadership-journal/journald/test/testenv/wait"
	"github.com/leadership-journal/journald/view"
)

// system is a program that elects by itself.
type system struct {
	file, subject string // in examples/roles, and its component
	start         func(*host) []*exec.Cmd
	initiate      func() bool      // succeeds once, after the first start; may be nil
	serves        func(*host) bool // a client can do its work there; called for several hosts at once
	isReady       func(*host) bool // as a standby or leader; may be nil
	hasSplitBrain bool             // a leader that is cut off goes on
	slowerQuery   time.Duration    // by which its query may exceed queryTime
	prefersFirst  bool             // the first host takes the lead back whenever it may

	// promote stands in for the tool that replaces a leader, if the program elects none. It may be nil.
	promote func(former *host)

	// refuse makes a leader refuse the agent's query. It returns a client that can still work, and may be nil.
	refuse func(*host) (serves func() bool, undo func())
}

// site is a system with an agent on each host, and a journald.
type site struct {
	system
	t        *testing.T
	hosts    []*host
	dir, url string
	journald *journald.Process
	pages    int // that were checked
}

const leaderlessAfter = 20 * time.Second

var slowly = wait.For{AtMost: 2 * time.Minute, Every: 100 * time.Millisecond}

// play runs the episodes of a service's life. Since they follow each other quickly, the policy
// lets a term count as long after two seconds. The agents have the least role.
func play(t *testing.T, hosts []*host, sys system) {
	s := &site{system: sys, t: t, hosts: hosts, dir: t.TempDir()}
	s.startJournald()
	for _, h := range hosts {
		h.programs = s.start(h)
	}
	if s.initiate != nil {
		slowly.Until(t, "the system is set up", s.initiate)
	}
	for _, h := range hosts {
		h.agent = s.startAgent(h)
	}

	leader := s.settle()
	epoch := s.leader().Epoch
	stop(syscall.SIGTERM, leader.agent)
	leader.agent = s.startAgent(leader)

	s.settle()
	require.Equal(t, epoch, s.leader().Epoch, "the restart of an agent is no failover")
	if strings.Contains(s.example(), "onYield") {
		s.failOver("a switchover", noticed, func(*host) { s.command("transfer", s.subject, "--reason", "test") }, func(*host) {})
		s.unfitHost()
	} else {
		s.failOver("a switchover", noticed, func(h *host) { stop(syscall.SIGTERM, h.programs...) }, s.restart)
	}
	if s.refuse != nil {
		s.refusedQuery()
	}
	s.failOver("a crash", noticed, func(h *host) { stop(syscall.SIGKILL, h.programs[0]) }, s.restart)
	s.failOver("a host's death", unnoticed, func(h *host) { h.cutOff(); h.powerOff() }, func(h *host) {
		h.programs, h.agent = s.start(h), s.startAgent(h)
		h.reconnect()
	})
	for _, h := range hosts {
		s.restart(h)
		s.settle()
	}
	s.requirePages("a rolling restart")
	s.splitBrain()
	s.outageAndRetirement()
	s.command("verify")
}

func (s *site) startJournald() {
	var hashes string
	for _, name := range []string{"host-1", "host-2", "host-3", "admin"} {
		token, hash, err := access.NewToken(name)
		require.NoError(s.t, err)
		require.NoError(s.t, os.WriteFile(filepath.Join(s.dir, name), []byte(token), 0o600))
		hashes += hash
	}
	files := &host{t: s.t, dir: s.dir}
	files.write("journald.yaml", fmt.Sprintf(`
insecure: true # the network has no route out
defaults: {policy: {leaderlessAfter: %s, health: {holdDown: 2s}}}
auth: {tokens: %q, rules: [{role: candidate, to: ["token:host-1", "token:host-2", "token:host-3"]}, {role: admin, to: ["token:admin"]}]}`,
		leaderlessAfter, files.write("hashes", hashes)))
	s.serve()
}

func (s *site) serve() {
	s.journald = program.Start(s.t, "--data", s.dir+"/data", "--listen", journaldIP+":8086", "--config", s.dir+"/journald.yaml")
	s.url = s.journald.URL()
}

func (s *site) example() string {
	text, err := os.ReadFile("../../../examples/roles/" + s.file)
	require.NoError(s.t, err)
	return string(text)
}

func (s *site) startAgent(h *host) *exec.Cmd {
	text := strings.NewReplacer("host-1", h.name, "10.0.0.1", h.ip, "/run/", h.dir+"/").Replace(s.example())
	if !strings.Contains(text, "\nchecks: [") {
		text += "checks: []\n"
	}
	const check = `{name: disk, kind: exec, period: 500ms, settings: {command: [test, "!", -e, full]}}`
	file := h.write("agent.yaml", strings.Replace(text, "\nchecks: [", "\nchecks: ["+check+", ", 1))
	return h.start(program.Command(s.t.Context()).Path, "agent", "--config", file, "--server", s.url, "--token-file", filepath.Join(s.dir, h.name))
}

func (s *site) restart(h *host) {
	stop(syscall.SIGTERM, h.programs...)
	h.programs = s.start(h)
}

func (s *site) command(args ...string) []byte {
	s.t.Helper()
	cmd := program.Command(s.t.Context(), append(args, "--server", s.url, "--token-file", filepath.Join(s.dir, "admin"))...)
	var complaint strings.Builder
	cmd.Stderr = &complaint
	output, err := cmd.Output()
	require.NoError(s.t, err, "%s: %s%s", args, output, &complaint)
	return output
}

// get leaves the answer alone if there is no such component yet.
func (s *site) get(path string, answer any) {
	token, err := os.ReadFile(filepath.Join(s.dir, "admin"))
	require.NoError(s.t, err)
	request, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, s.url+path, http.NoBody)
	require.NoError(s.t, err)
	request.Header.Set("Authorization", "Bearer "+string(token))
	response, err := http.DefaultClient.Do(request)
	require.NoError(s.t, err)
	defer response.Body.Close()
	if response.StatusCode != http.StatusNotFound {
		require.NoError(s.t, json.UnmarshalRead(response.Body, answer))
	}
}

func (s *site) path() string {
	return "/v1/groups/" + strings.Replace(s.subject, "/", "/components/", 1)
}

func (s *site) leader() (l api.Leader) {
	s.get(s.path()+"/leader", &l)
	return l
}

// settle waits until all hosts are healthy, and a client can work with the leader that journald shows, for three seconds in a row.
func (s *site) settle() (leader *host) {
	s.t.Helper()
	var state string
	since := time.Now()
	wait.For{AtMost: slowly.AtMost, Every: time.Second}.Until(s.t, "the system has settled", func() bool {
		var c api.Component
		s.get(s.path(), &c)
		healthy := slices.DeleteFunc(c.Candidates, func(k api.CandidateRow) bool { return k.Health != "pass" || k.CheckFailures > 0 })
		i := slices.IndexFunc(s.hosts, func(h *host) bool { return c.Availability == view.Led && h.name == c.Term.Candidate })
		state = fmt.Sprintf("%s, with %d healthy hosts and the alerts %v", c.Availability, len(healthy), c.Alerts)
		isUnready := func(h *host) bool { return s.isReady != nil && !s.isReady(h) }
		if len(healthy) < len(s.hosts) || i < 0 || (s.prefersFirst && i > 0) || !s.serves(s.hosts[i]) || slices.ContainsFunc(s.hosts, isUnready) {
			since = time.Now()
			return false
		}
		leader = s.hosts[i]
		return time.Since(since) > 3*time.Second
	}, wait.Last(&state))
	return leader
}

func (s *site) splitBrain() {
	former := s.settle()
	s.awaitSuccessor(former, former.cutOff)
	var pages []string
	if s.hasSplitBrain {
		pages = append(pages, "TwoHolders")
		s.awaitPages(1)
	}
	former.reconnect()
	s.restart(former) // Spark's master has exited
	s.settle()
	s.requirePages("a split brain", pages...)
	s.awaitPages(0)
}

func (s *site) outageAndRetirement() {
	for _, h := range s.hosts {
		stop(syscall.SIGTERM, h.programs...)
	}
	s.awaitPages(1)
	for _, h := range s.hosts {
		h.programs = s.start(h)
	}
	s.settle()
	s.awaitPages(0)
	s.requirePages("an outage", "NoLeader")

	for _, h := range s.hosts {
		stop(syscall.SIGTERM, h.programs...)
	}
	slowly.Until(s.t, "nobody leads", func() bool { return s.leader().State == "vacant" })
	stopped := time.Now()
	s.command("forget", s.subject)
	slowly.Until(s.t, "a page would be due", func() bool { return time.Since(stopped) > leaderlessAfter+3*time.Second })
	s.requirePages("a retirement")
}

func (s *site) awaitPages(open int) {
	s.t.Helper()
	var c api.Component
	slowly.Until(s.t, fmt.Sprint(open, " pages are open"), func() bool {
		c = api.Component{}
		s.get(s.path(), &c)
		return len(slices.DeleteFunc(slices.Clone(c.Alerts), func(a view.Alert) bool { return !view.IsCritical(a.Name) })) == open
	}, wait.Last(&c.Alerts))
}

// requirePages checks the critical alerts that were raised since the last call.
func (s *site) requirePages(episode string, want ...string) {
	s.t.Helper()
	var pages []string
	alerts := s.command("get", "events", "--kind", "alert", "-o", "jsonl")
	for _, match := range regexp.MustCompile(`"name":"(\w+)"`).FindAllSubmatch(alerts, -1) {
		if name := string(match[1]); view.IsCritical(name) {
			pages = append(pages, name)
		}
	}
	require.ElementsMatch(s.t, want, pages[s.pages:], "the pages for %s, in:\n%s", episode, s.command("replay"))
	s.pages = len(pages)
}
