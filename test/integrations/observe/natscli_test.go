//go:build interop

package observe_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv/docpage"
)

// TestNATSCommand runs the examples that use the command line of NATS.
func TestNATSCommand(t *testing.T) {
	bin := t.TempDir()
	install := exec.CommandContext(t.Context(), "go", "install", "github.com/nats-io/natscli/nats@v0.5.0")
	install.Env = append(os.Environ(), "GOBIN="+bin, "CGO_ENABLED=0")
	output, err := install.CombinedOutput()
	require.NoError(t, err, "%s", output)

	shell := docpage.NewShell(t, program.Command(t.Context()).Path, filepath.Join(bin, "nats"))
	shell.Env = append(shell.Env, shell.Expand("NATS_URL=nats://127.0.0.1:4222"))
	shell.Follow(docpage.Read(t, "../../../docs/reference/api.md", "Over NATS"))
	shell.Await("journald get leaders", "demo/api granted api-1 …")

	shell.Run("journald publish grant flink.prod/restserver candidate=jm-1 session=s1")
	shell.Run("journald publish confirm flink.prod/restserver candidate=jm-1 session=s1 address=http://jm-1:8081")
	shell.Replace = []string{`"sequence":120`, `"sequence":…`, "3218668584968", "…"}
	shell.Follow(docpage.Read(t, "../../../docs/guides/targets.md", "NATS key-value bucket"))
}
