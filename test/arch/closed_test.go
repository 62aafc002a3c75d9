package arch

import (
	"io/fs"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

// Without that setting journald refuses to serve other machines without TLS and identities.
func TestNoShippedFileIsInsecure(t *testing.T) {
	root := os.DirFS("../..")
	require.NoError(t, fs.WalkDir(root, "deploy", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := fs.ReadFile(root, path)
		require.NotRegexp(t, `(?m)^\s*insecure: true|JOURNALD_INSECURE`, string(text), path)
		return err
	}))
}
