//go:build servers

package docs_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv"
	"github.com/leadership-journal/journald/test/testenv/kubeenv"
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
	follow := func(headings ...string) { s.Follow(page(t, "guides/getting-started", headings...)) }
	const version = "kubectl -n default get configmap shop-leaders -o jsonpath='{.metadata.resourceVersion}'"

	follow("With real targets")
	steps := page(t, "guides/getting-started", "Send a stale event")
	s.Follow(steps[:2])
	before := s.Run(version)
	s.Follow(steps[2:])
	s.Run("journald diff shop")
	require.Equal(t, before, s.Run(version), "a stale event has caused a write")
	follow("Erase the entry", "Fail a health check", "Replay and verify")
	count := func(kind string) int { return len(strings.Fields(s.Run("journald get events -o name --kind " + kind))) }
	require.Equal(t, 2, count("join")-count("leave"), "a candidate without a running publisher would go silent")
	follow("Remove the targets")
}

func TestReportALock(t *testing.T) {
	s, zookeeper := newShell(t), testenv.ZooKeeper(t)
	s.Env = append(s.Env, testenv.PythonPath(t, root))
	serve(s)
	s.Follow(page(t, "guides/report-a-lock"))

	s.Link(root + "examples")
	python := "ZOOKEEPER=" + zookeeper.Addr(0) + " python3 "
	start := func(name string) {
		s.Start("env " + python + "examples/python/zklock.py jobs beat " + name + " >" + name + ".log 2>" + name + ".err")
		s.Await("journald get candidates jobs | grep -o "+name, name)
	}
	leads := func(name string) {
		s.Await("curl -sf $JOURNALD_SERVER/v1/groups/jobs/components/beat/leader | grep -o "+name+":8080", name+":8080")
		s.Await("grep -om1 works "+name+".log", "works")
	}
	start("py-1")
	leads("py-1")
	start("py-2")
	s.Run("journald transfer jobs/beat --to py-2 --reason update")
	leads("py-2")
	s.Await("grep -o update py-1.err | head -1", "update")
	follow(s, "kill %3")
	leads("py-1")

	// kazoo does not tell a holder that its znode is gone, and the numbers in the znodes' names begin anew.
	s.Run(python + `-c 'import os, kazoo.client as k; z = k.KazooClient(os.environ["ZOOKEEPER"]); z.start(); t = z.transaction()
for child in z.get_children("/locks/jobs/beat"): t.delete("/locks/jobs/beat/" + child)
t.delete("/locks/jobs/beat"); assert all(r is True for r in t.commit())'`)
	s.Await("journald get events jobs --kind confirm | grep -c applied", "4")
	leads("py-1")
	require.NotContains(t, s.Run("journald get events jobs --kind grant"), "stale") // a revoke may be overtaken

	follow(s, "kill %1")
	s.Await("grep -om1 refused py-1.err", "refused")
	steps := strings.TrimSpace(s.Run("wc -l <py-1.log"))
	s.Await("test $(wc -l <py-1.log) -gt "+steps+" && echo works without journald", "works without journald")
}
