//go:build interop

package observe_test

import (
	"bufio"
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv/javabuild"
	"github.com/leadership-journal/journald/test/testenv/kubeenv"
)

// TestTransferOfDruidsElector takes the lock of the official Java client (rule
// LockHandover). The holder must stop before the next term, which it may win.
func TestTransferOfDruidsElector(t *testing.T) {
	jars, err := javabuild.Classpath(t.Context(), "pom.xml", "druid")
	require.NoError(t, err)
	classes, err := javabuild.Compile(t.Context(), "java", jars, "DruidElector")
	require.NoError(t, err)
	config := kubeenv.NewKubernetes(t).Config
	kubeconfig, namespace := kubeenv.Kubeconfig(t, kubeenv.NewHTTPFaults(t, config).Config()), kubeenv.Namespace(t, config)
	server := program.Start(t, "--data", t.TempDir(), "--kubeconfig", kubeconfig, "--config", writeFile(t, t.TempDir(), "journald.yaml", fmt.Sprintf(`
groups:
- name: druid
  policy: {handover: lock}
  targets: [{name: lock, kind: k8s/election, layout: configmap, namespace: %s, object: druid-leaderelection-overlord, components: [overlord], observe: true}]
`, namespace)))

	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	java := exec.CommandContext(ctx, "java", "-cp", classes+string(filepath.ListSeparator)+jars, "DruidElector", kubeconfig, namespace)
	java.Stderr = t.Output()
	input, err := java.StdinPipe()
	require.NoError(t, err)
	output, err := java.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, java.Start())
	lines := bufio.NewScanner(output)
	next := func(change string) (candidate string) {
		require.True(t, lines.Scan(), "the electors have ended")
		candidate, ok := strings.CutPrefix(lines.Text(), change+" ")
		require.True(t, ok, "want %s, got %s", change, lines.Text())
		t.Log(lines.Text())
		return candidate
	}
	awaitLeader := func() string {
		leader := next("started")
		patiently.Until(t, leader+" leads", func() bool { return strings.Contains(run(t, server, "get", "leaders"), "confirmed  "+leader) })
		return leader
	}

	first := awaitLeader()
	run(t, server, "transfer", "druid/overlord", "--reason", "test")
	require.Equal(t, first, next("stopped"))
	stopped := time.Now()
	awaitLeader()
	t.Logf("FIGURE %s: no leader for %s", t.Name(), time.Since(stopped).Round(time.Second))
	require.Contains(t, run(t, server, "history", "druid/overlord"), "lost its lock to journald")
	require.NoError(t, input.Close())
	require.NoError(t, java.Wait())
}
