//go:build servers

package docs_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv"
	"github.com/leadership-journal/journald/internal/testenv/kubeenv"
)

func TestWalkthrough(t *testing.T) {
	s, bin := newShell(t), t.TempDir()
	s.Env = append(s.Env,
		"PATH="+bin+":"+s.Run(`printf %s "$PATH"`)+":/usr/share/zookeeper/bin",
		"KUBECONFIG="+kubeenv.Kubeconfig(t, kubeenv.NewKubernetes(t).Config))
	_, err := s.Try("type kubectl zkCli.sh")
	require.NoError(t, err, "install them with .ci/install")
	s.Replace = []string{s.Expand("127.0.0.1:2181"), testenv.ZooKeeper(t).Addr(0)}
	s.StandIns["go install"] = func(command string) { // in the clone, with the developer's caches
		install := exec.CommandContext(t.Context(), "go", strings.Fields(command)[1:]...)
		install.Dir, install.Env, install.Stderr = root, append(os.Environ(), "GOBIN="+bin), t.Output()
		require.NoError(t, install.Run())
	}
	follow := func(headings ...string) { s.Follow(page(t, "guides/walkthrough", headings...)) }
	const version = "kubectl -n default get configmap shop-leaders -o jsonpath='{.metadata.resourceVersion}'"

	follow("Start journald", "Publish a leader")
	before := s.Run(version)
	follow("Send a stale event")
	s.Run("journald diff shop")
	require.Equal(t, before, s.Run(version), "a stale event has caused a write")
	follow("Erase the entry", "Fail a health check", "Publish with nats.go", "Replay and verify", "Clean up")
}
