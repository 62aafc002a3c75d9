//go:build faults

package outage_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/test/testenv"
	"github.com/leadership-journal/journald/test/testenv/journald"
	"github.com/leadership-journal/journald/test/testenv/natsenv"
	"github.com/leadership-journal/journald/test/testenv/wait"
)

// maxStaleness is the time after which a cut-off instance must not name a
// leader. docs/reference/api.md promises 10 s.
const maxStaleness = 15 * time.Second

// TestCutOffInstanceNamesNoLeader moves the leader while one of two instances
// is cut off from NATS. That instance must stop reporting the old leader, in
// both responses and streams.
func TestCutOffInstanceNamesNoLeader(t *testing.T) {
	_, nats := natsenv.Server(t)
	proxy := testenv.NewTCPProxy(t, strings.TrimPrefix(nats, "nats://"))
	config := filepath.Join(t.TempDir(), "journald.yaml")
	require.NoError(t, os.WriteFile(config, []byte("nats: {maxBytes: 64MiB, assumeSync: true}\n"), 0o600))
	connected := program.Start(t, "--config", config, "--nats-url", nats, "--instance", "connected", "--data", t.TempDir())
	cutOff := program.Start(t, "--config", config, "--nats-url", "nats://"+proxy.Addr(),
		"--instance", "cut-off", "--data", t.TempDir())
	client := journald.NewClient()
	elect := func(candidate string) {
		session := uuid.NewString()
		event := func(data journal.Data) journal.Event {
			return journal.Event{
				ID:        uuid.NewString(),
				Source:    "candidate/" + candidate,
				Group:     "g",
				Component: "c",
				Time:      time.Now().UTC(),
				Data:      data,
			}
		}
		_, err := client.Publish(t.Context(), connected.URL(), "?wait=applied",
			event(&journal.Grant{Candidate: candidate, Session: session}),
			event(&journal.Confirm{
				Candidate: candidate,
				Session:   session,
				Address:   "http://" + candidate,
				Attempt:   1,
			}))
		require.NoError(t, err)
	}
	get := func(path string) string {
		text, err := client.Do(t.Context(), http.MethodGet, cutOff.URL()+path, nil)
		if err != nil {
			return err.Error()
		}
		return string(text)
	}
	const component = "/v1/groups/g/components/c"
	leads := func(candidate string) func() bool {
		return func() bool {
			return strings.Contains(get(component+"/leader"), `"candidate":"`+candidate+`"`)
		}
	}
	elect("old")
	slowly.Until(t, "the instance reports the first leader", leads("old"))
	ended := make(chan string)
	streams := []string{
		component + "/leader/watch", "/v1/groups/g/candidates/old/watch", "/v1/watch",
	}
	for _, path := range streams {
		response, err := http.Get(cutOff.URL() + path) //nolint:bodyclose // in the goroutine
		require.NoError(t, err)
		require.Equal(t, http.StatusOK, response.StatusCode)
		go func() {
			defer response.Body.Close()
			_, _ = io.Copy(io.Discard, response.Body)
			ended <- path
		}()
	}

	proxy.Freeze()
	began := time.Now()
	elect("new")
	wait.For{AtMost: maxStaleness, Every: poll}.Until(t, "the instance reports no leader", func() bool { return !leads("old")() })
	t.Logf("the last answer with the old leader came after %s", time.Since(began))
	for _, path := range []string{
		component + "/leader", component + "/leader?candidate=old", component,
		component + "/history", component + "/why",
		"/v1/groups", "/v1/groups/g", "/v1/groups/g/candidates/old", "/v1/diff",
	} {
		answer := get(path)
		require.Contains(t, answer, "HTTP 503", path)
		require.Contains(t, answer, "urn:journald:problem:stale", path)
		require.Regexp(t, `for 1\ds`, answer, path)
	}
	require.NotContains(t, get("/metrics"), "journald_leader_info{")
	require.Contains(t, get("/"), "This page is out of date")
	timeout := time.After(2 * maxStaleness)
	for range streams {
		select {
		case path := <-ended:
			t.Logf("%s ended after %s", path, time.Since(began))
		case <-timeout:
			require.Fail(t, "a stream is still open")
		}
	}

	proxy.Thaw()
	slowly.Until(t, "the instance reports the new leader", leads("new"))
	require.Contains(t, get(component+"/leader"), fmt.Sprintf("%q", "http://new"))
}
