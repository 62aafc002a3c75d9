//go:build faults

package crash_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv/journald"
	"github.com/leadership-journal/journald/internal/testenv/wait"
	"github.com/leadership-journal/journald/policy"
)

// A released agent over NATS can't read a mute, and takes journald's notes for something else. If it counted another
// version of its group for that, it would ignore the next grant (rules Facts and Mute).
func TestReleasedAgentsHearOfAFailoverAfterMutesAndNotes(t *testing.T) {
	p := policy.Default()
	p.Election, p.LeaderlessAfter, p.Health.StaleAfter = policy.Managed, policy.Duration(5*time.Second), policy.Duration(4*time.Second)
	p.Lease.Duration, p.Lease.RenewEvery, p.Health.Period = policy.Duration(6*time.Second), policy.Duration(time.Second), policy.Duration(time.Second)
	for _, release := range journald.Releases(t) {
		t.Run(release.Commit, func(t *testing.T) {
			t.Parallel()
			s := newAgentPair(t, release, p)
			s.must("mute", "shop", "--for", "1h")
			s.must("mute", "shop/web", "--for", "1h")
			s.failOver()

			s.must("pause", "shop", "--reason", "test")
			s.agents[len(s.agents)-2].Kill()
			s.awaitRecord("watch", "has been silent")
			s.awaitRecord("watch", "nobody led from")
			s.awaitRecord("alert", "LeaderSilent")
			s.must("unmute", "shop")
			s.must("unmute", "shop/web")
			s.awaitRecord("unmute", `"alert":"LeaderSilent"`)
			s.must("resume", "shop", "--reason", "test")
			s.awaitHook()
			s.awaitRecord("clear", "LeaderSilent")

			s.startAgent()
			s.failOver()
			s.verifyWith(&bin)
		})
	}
}

func (s *agentPair) must(args ...string) {
	output, err := bin.Command(s.t.Context(), append(args, "--server", s.server.URL())...).CombinedOutput()
	require.NoError(s.t, err, "%s", output)
}

func (s *agentPair) awaitRecord(kind, text string) {
	wait.Until(s.t, "a "+kind+" has "+text, func() bool {
		output, err := bin.Command(s.t.Context(), "get", "events", "--kind", kind, "-o", "jsonl", "--server", s.server.URL()).Output()
		require.NoError(s.t, err)
		return strings.Contains(string(output), text)
	})
}
