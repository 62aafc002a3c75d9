package testenv

import (
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"k8s.io/client-go/rest"
)

// StartElector starts client-go's elector on a Lease. The returned function ends
// it, and it releases the lock. It is a process of its own, since the race
// detector would take a minute to compile all of client-go.
func StartElector(tb testing.TB, config *rest.Config, namespace, lease, identity string) (stop func()) {
	tb.Helper()
	program := filepath.Join(tb.TempDir(), "elector")
	build := exec.Command("go", "build", "-ldflags=-s", "-o", program, "github.com/leadership-journal/journald/internal/testenv/cmd/elector")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if output, err := build.CombinedOutput(); err != nil {
		tb.Fatalf("building an elector: %v\n%s", err, output)
	}
	command := exec.Command(program, Kubeconfig(tb, config), namespace, lease, identity)
	command.Stderr = tb.Output()
	input, err := command.StdinPipe()
	if err == nil {
		err = command.Start()
	}
	if err != nil {
		tb.Fatalf("starting an elector: %v", err)
	}
	stop = sync.OnceFunc(func() {
		if err := input.Close(); err != nil {
			tb.Errorf("stopping an elector: %v", err)
		}
		if err := command.Wait(); err != nil {
			tb.Errorf("the elector failed: %v", err)
		}
	})
	tb.Cleanup(stop)
	return stop
}
