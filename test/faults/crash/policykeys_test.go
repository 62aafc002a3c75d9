//go:build faults

package crash_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv"
	"github.com/leadership-journal/journald/internal/testenv/journald"
	"github.com/leadership-journal/journald/internal/testenv/policykeys"
	"github.com/leadership-journal/journald/internal/testenv/wait"
	"github.com/leadership-journal/journald/policy"
)

// A released agent over NATS folds its group itself, without the keys that it does not know. The file gets, changes and
// loses a key, and each time a failover must start a standby that has run meanwhile (rule ConfiguredPolicy).
//
// Each key has a journal of its own, since after `balance: even` a group decides in batches, which need no common version.
func TestReleasedAgentsHearOfAFailoverAfterEachPolicyKey(t *testing.T) {
	base := policy.Default()
	base.Election, base.Lease.Duration = policy.Managed, policy.Duration(time.Minute)
	for _, release := range journald.Releases(t) {
		for _, key := range policykeys.All(t, base) {
			t.Run(release.Commit+"/"+key.Name, func(t *testing.T) {
				s := newAgentPair(t, release, base)
				for _, p := range append(key.Policies, base) {
					if s.reload(p); p.Election == policy.Managed {
						s.failOver()
					}
				}
				s.verifyWith(&bin)
				if release.HasPresentRules() {
					s.goBack()
				}
			})
		}
	}
}

// agentPair is a journald with a leader and a standby, which are agents of a release.
type agentPair struct {
	t       *testing.T
	release journald.Release
	client  *journald.Client
	dir     string
	args    []string // of the server
	nats    string
	server  *journald.Process
	agents  []*journald.Process // the last is the standby, and the one before it leads
}

func newAgentPair(t *testing.T, release journald.Release, p policy.Policy) *agentPair {
	s := &agentPair{t: t, release: release, client: journald.NewClient(), dir: t.TempDir(), nats: testenv.FreeAddresses(t, 1)[0]}
	s.args = []string{"--data", t.TempDir(), "--nats-listen", s.nats, "--config", s.writeFile(p)}
	s.server = bin.Start(t, s.args...)
	s.startAgent()
	s.awaitHook()
	s.startAgent()
	return s
}

func (s *agentPair) writeFile(p policy.Policy) string {
	text, err := json.Marshal(p)
	require.NoError(s.t, err)
	file := filepath.Join(s.dir, "journald.yaml")
	require.NoError(s.t, os.WriteFile(file, fmt.Appendf(nil, "{nats: {maxStore: 256MiB}, groups: [{name: shop, policy: %s}]}", text), 0o600))
	return file
}

func (s *agentPair) reload(p policy.Policy) {
	s.writeFile(p)
	_, err := s.client.Do(s.t.Context(), http.MethodPost, s.server.URL()+"/-/reload", nil)
	require.NoError(s.t, err)
	wait.Until(s.t, "the group has the policy", func() bool {
		var group struct {
			Policy policy.Policy `json:"policy"`
		}
		require.NoError(s.t, s.client.Get(s.t.Context(), s.server.URL()+"/v1/groups/shop", &group))
		return reflect.DeepEqual(p, group.Policy)
	})
}

func (s *agentPair) startAgent() {
	name := fmt.Sprint("web-", len(s.agents)+1)
	s.agents = append(s.agents, s.release.Program().Agent(s.t, "--server", "nats://"+s.nats, writeConfig(s.t,
		`{group: shop, candidate: %s, components: [web], address: web, election: managed, probe: {off: true},
  hooks: {onGranted: {command: [/bin/sh, -c, ": >%s"]}, onRevoked: {command: [/bin/sh, -c, ":"]}}}`, name, filepath.Join(s.dir, name))))
	wait.Until(s.t, name+" has joined", func() bool {
		var candidate struct {
			Joined bool `json:"joined"`
		}
		err := s.client.Get(s.t.Context(), s.server.URL()+"/v1/groups/shop/candidates/"+name, &candidate)
		return err == nil && candidate.Joined
	})
}

// awaitHook waits until the newest agent is told to lead.
func (s *agentPair) awaitHook() {
	name := fmt.Sprint("web-", len(s.agents))
	wait.Until(s.t, "the hook of "+name+" has run", func() bool {
		_, err := os.Stat(filepath.Join(s.dir, name))
		return err == nil
	})
}

func (s *agentPair) failOver() {
	s.agents[len(s.agents)-2].Terminate(stepTimeout)
	s.awaitHook()
	s.startAgent()
}

// goBack lets the release verify and serve what this version has written.
func (s *agentPair) goBack() {
	s.verifyWith(s.release.Program())
	s.server.Terminate(stepTimeout)
	s.server = s.release.Program().Start(s.t, s.args...)
	s.failOver()
	s.verifyWith(s.release.Program())
}

func (s *agentPair) verifyWith(p *journald.Program) {
	output, err := p.Command(s.t.Context(), "verify", "--server", s.server.URL()).CombinedOutput()
	require.NoError(s.t, err, "%s", output)
}
