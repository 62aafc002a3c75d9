package arch

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/mod/modfile"
	"golang.org/x/mod/semver"
)

// A service that imports client or candidate inherits the versions in go.mod, and
// controller-runtime 0.22 does not compile with a later Kubernetes than its own.
func TestImportRaisesNoKubernetes(t *testing.T) {
	text, err := os.ReadFile("../../go.mod")
	require.NoError(t, err)
	file, err := modfile.Parse("go.mod", text, nil)
	require.NoError(t, err)
	newest := "v0"
	for _, r := range file.Require {
		if strings.HasPrefix(r.Mod.Path, "k8s.io/") && semver.Major(r.Mod.Version) == "v0" && semver.Compare(r.Mod.Version, newest) > 0 {
			newest = r.Mod.Version
		}
	}
	require.Equal(t, "v0.34", semver.MajorMinor(newest))
}
