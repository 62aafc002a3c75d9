//go:build servers

package fleet_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv"
	"github.com/leadership-journal/journald/test/testenv/journald"
)

// instances is one journald, or the members of a cluster.
type instances []*journald.Process

func startInstances(b *testing.B, count int, config string, args ...string) (all instances) {
	b.Helper()
	routes := testenv.FreeAddresses(b, count)
	for i, route := range routes {
		text := fmt.Sprintf("instance: i%d\n%s", i, config)
		if count > 1 {
			text += fmt.Sprintf(`nats: {replicas: %d, cluster: {name: j, listen: %q, routes: ["nats://%s"]}}`,
				count, route, strings.Join(routes, `", "nats://`))
		}
		file := filepath.Join(b.TempDir(), "journald.yaml")
		require.NoError(b, os.WriteFile(file, []byte(text), 0o600))
		all = append(all, bin.Launch(b, append([]string{"--config", file, "--data", b.TempDir()}, args...)...))
	}
	for _, p := range all {
		p.AwaitListening()
	}
	patiently.Until(b, "all instances are well", func() bool {
		return bin.Command(b.Context(), "check", "--server", strings.Join(all.urls(), ",")).Run() == nil
	})
	return all
}

func (all instances) urls() (urls []string) {
	for _, p := range all {
		urls = append(urls, p.URL())
	}
	return urls
}

func (all instances) cpu() (sum time.Duration) {
	for _, p := range all {
		sum += p.CPU()
	}
	return sum
}

func (all instances) peakResident() (most uint64) {
	for _, p := range all {
		most = max(most, p.PeakResident())
	}
	return most
}
