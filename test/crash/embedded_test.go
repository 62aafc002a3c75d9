package crash_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv"
	"github.com/leadership-journal/journald/internal/testenv/journald"
)

// TestThreeStartTogether starts three journalds without a journal. Their
// embedded servers must form one cluster.
func TestThreeStartTogether(t *testing.T) {
	servers := testenv.FreeAddresses(t, 3)
	var started []*journald.Process
	for i, server := range servers {
		dir := t.TempDir()
		file := filepath.Join(dir, "journald.yaml")
		require.NoError(t, os.WriteFile(file, fmt.Appendf(nil, `
instance: n%d
nats:
  maxStore: 256MiB
  replicas: 3
  cluster: {name: journal, listen: %s, routes: ["nats://%s", "nats://%s"]}
`, i, server, servers[(i+1)%3], servers[(i+2)%3]), 0o600))
		started = append(started,
			bin.Launch(t, "--config", file, "--data", filepath.Join(dir, "data")))
	}
	for _, p := range started {
		p.AwaitListening()
	}
}
