//go:build faults

package crash_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv"
	"github.com/leadership-journal/journald/internal/testenv/journald"
	"github.com/leadership-journal/journald/internal/testenv/secured"
	"github.com/leadership-journal/journald/internal/testenv/wait"
	"github.com/leadership-journal/journald/view"
)

var byCommand = wait.For{Every: 200 * time.Millisecond}

// A released agent over NATS takes the late grant for the newest one, and misses the early confirm.
// It must still call its hook, for this term (rule Relay) and the next (rule ReleasedFold).
func TestReleasedAgentYieldsAfterLateEvents(t *testing.T) {
	for _, release := range journald.Releases(t) {
		t.Run(release.Commit, func(t *testing.T) {
			url, dir := newNATS(t).server.ClientURL(), t.TempDir()
			args := []string{"--nats-url", url, "--data", t.TempDir(), writeConfig(t, natsSize)}
			server, js := bin.Start(t, args...), connectJetStream(t, url)
			await := func(command, text string) {
				var output string
				byCommand.Until(t, command+" prints "+text, func() bool {
					out, err := bin.Command(t.Context(), strings.Fields(command+" --server "+server.URL())...).CombinedOutput()
					output = string(out)
					return err == nil && strings.Contains(output, text)
				}, wait.Last(&output))
			}
			report := func(term int) {
				publishMessage(t, js, lateMessage("confirm", "web", term, time.Now(), `"address":"http://web","attempt":1`))
				publishMessage(t, js, lateMessage("grant", "web", term, time.Now(), fmt.Sprintf(`"follows":%q`, lateSession(term-1))))
			}
			await("get events", "takeover")
			startReleasedAgent(t, release, url, dir, "web-2")
			report(2)
			report(1)
			server.Terminate(stepTimeout)
			server = bin.Start(t, args...)
			startReleasedAgent(t, release, url, dir, "web-0")
			await("get candidates late", "web-0")
			await("get candidates late", "web-2")

			for i, names := range [][2]string{{"web-2", "web-0"}, {"web-0", "web-2"}} {
				await("get leaders late", names[0])
				await("publish transfer late/web force=true actor=test reason=test to="+names[1], "")
				await("get leaders late", "vacant")
				require.FileExists(t, filepath.Join(dir, names[0]), "the hook has run")
				report(3 + i)
			}
			await("verify", "No violations")
		})
	}
}

func startReleasedAgent(t *testing.T, release journald.Release, url, dir, name string) {
	agent := exec.CommandContext(t.Context(), release.Path, "agent", "--server", url, writeConfig(t,
		"{group: late, candidate: %s, components: [web], address: web, probe: {off: true}, hooks: {onYield: {command: [touch, %q]}}}",
		name, filepath.Join(dir, name)))
	agent.Stderr = os.Stderr
	testenv.Leash(agent)
	require.NoError(t, agent.Start())
	t.Cleanup(func() { require.Error(t, agent.Wait(), "it runs until it is killed") })
}

// What was kept of early and late events outlasts the loss of each member, and needs only the role candidate.
func TestLateEventsWithIdentities(t *testing.T) {
	j := secured.Start(t, &bin, secured.Setup{Members: 3, Group: "late", Candidates: "web-*"})
	publish := func(token, format string, args ...any) {
		var err error
		command := append(strings.Fields("publish "+fmt.Sprintf(format, args...)), "--wait", "stored", "--token-file", token)
		byCommand.Until(t, "the event is stored", func() bool {
			_, err = j.Try(command...)
			return err == nil
		}, wait.Last(&err))
	}
	byCommand.Until(t, "all members know the rules", func() bool {
		takeovers, err := j.Try("get", "events", "--kind", "takeover", "-o", "json")
		return err == nil && strings.Contains(takeovers, fmt.Sprintf(`"rules": %d`, view.Rules))
	})
	former, present, term := j.CreateToken("web-1"), j.CreateToken("web-2"), 2
	publish(present, "confirm late/web candidate=web-2 session=S2 address=http://S2")
	j.WithoutEachMember(func() {
		publish(present, "grant late/web candidate=web-2 session=S%d follows=S%d", term, term-1)
		publish(former, "grant late/web candidate=web-1 session=S%d follows=S%d", term-1, term-2)
		publish(former, "confirm late/web candidate=web-1 session=S%d address=http://former", term-1)
		publish(present, "confirm late/web candidate=web-2 session=S%[1]d address=http://S%[1]d", term+2)
		byCommand.Until(t, "the early confirm counts", func() bool {
			leaders, err := j.Try("get", "leaders", "late")
			return err == nil && strings.Contains(leaders, fmt.Sprint("http://S", term))
		})
		term += 2
	})
	history := j.Run("history", "late/web", "-o", "json")
	require.Contains(t, history, "http://S2")
	require.NotContains(t, history, "web-1")
	j.Run("verify")
}
