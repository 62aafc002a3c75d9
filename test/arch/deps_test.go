package arch

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// heavy are modules that a service must not link because it uses the SDK. They
// would add some 10 MB to its binary.
func heavy() []string {
	return []string{"github.com/nats-io/nats-server", "k8s.io/client-go", "sigs.k8s.io/controller-runtime", "github.com/coreos/go-oidc"}
}

// heavyDeps returns the packages of heavy modules that some packages link.
func heavyDeps(t *testing.T, packages ...string) []string {
	t.Helper()
	list := exec.CommandContext(t.Context(), "go", append([]string{"list", "-deps"}, packages...)...) //nolint:gosec // our own packages
	list.Dir = filepath.Join("..", "..")
	out, err := list.Output()
	require.NoError(t, err)
	return slices.DeleteFunc(strings.Fields(string(out)), func(pkg string) bool {
		return !slices.ContainsFunc(heavy(), func(module string) bool { return under(pkg, module) })
	})
}

func TestSDKLinksNoServer(t *testing.T) {
	require.NotEmpty(t, heavyDeps(t, "./journal/stream"), "the embedded server is found where it is")
	require.Empty(t, heavyDeps(t, "./candidate", "./client", "./agent", "./health", "./journal/natslog", "./internal/server", "./replay/source"))
}
