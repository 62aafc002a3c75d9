//go:build long || servers

package ledger_test

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/snapshot/ledger"
)

func TestKeyIsCreatedOnce(t *testing.T) {
	file := filepath.Join(t.TempDir(), "data", "seal.key")
	verifiers := make([]string, 8)
	var all sync.WaitGroup
	for i := range verifiers {
		all.Go(func() {
			if key, err := ledger.LoadKey(file, "j-1"); err == nil {
				verifiers[i] = key.Verifier()
			}
		})
	}
	all.Wait()
	reloaded, err := ledger.LoadKey(file, "another name")
	require.NoError(t, err)
	for _, v := range verifiers {
		require.Equal(t, reloaded.Verifier(), v, "all get the first key")
	}
	require.Regexp(t, `^journald/j-1/[a-z2-7]{8}\+`, reloaded.Verifier())
	elsewhere, err := ledger.LoadKey(filepath.Join(t.TempDir(), "seal.key"), "j-1")
	require.NoError(t, err)
	origin, _, _ := strings.Cut(reloaded.Verifier(), "+")
	require.NotContains(t, elsewhere.Verifier(), origin, "a new key has a new origin")
	info, err := os.Stat(file)
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o600), info.Mode())
	entries, err := os.ReadDir(filepath.Dir(file))
	require.NoError(t, err)
	require.Len(t, entries, 1, "no temporary files")
}

func TestInvalidKeyIsRejected(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "seal.key")
	_, err := ledger.LoadKey(file, "j-1")
	require.NoError(t, err)
	valid, err := os.ReadFile(file)
	require.NoError(t, err)

	require.NoError(t, os.Chmod(file, 0o640))
	_, err = ledger.LoadKey(file, "j-1")
	require.ErrorContains(t, err, file)
	require.ErrorContains(t, err, "its mode is 0640")
	require.ErrorContains(t, err, "chmod 600")
	require.NoError(t, os.Chmod(file, 0o600))

	for _, damaged := range []string{"", string(valid[:60]), strings.Repeat("x", 5000), strings.ToLower(string(valid))} {
		require.NoError(t, os.WriteFile(file, []byte(damaged), 0o600))
		_, err = ledger.LoadKey(file, "j-1")
		require.ErrorContains(t, err, file)
		require.ErrorContains(t, err, "key")
		require.NotContains(t, err.Error(), string(valid[40:60]))
	}
	_, err = ledger.LoadKey(dir, "j-1")
	require.ErrorContains(t, err, "not a regular file")
	require.NoError(t, os.WriteFile(filepath.Join(dir, "plain"), nil, 0o600))
	_, err = ledger.LoadKey(filepath.Join(dir, "plain", "seal.key"), "j-1")
	require.ErrorContains(t, err, "not a directory")
}

func TestKeyFromASecret(t *testing.T) {
	dir := t.TempDir()
	stored, presented, other := filepath.Join(dir, "..data", "seal.key"), filepath.Join(dir, "seal.key"), filepath.Join(dir, "other")
	key, err := ledger.LoadKey(stored, "j-1")
	require.NoError(t, err)
	require.NoError(t, os.Chmod(stored, 0o644))
	require.NoError(t, os.Symlink("..data/seal.key", presented))
	require.NoError(t, os.Symlink(stored, other))

	loaded, err := ledger.LoadKey(presented, "j-1")
	require.NoError(t, err)
	require.Equal(t, key.Secret(), loaded.Secret())
	_, err = ledger.LoadKey(other, "j-1")
	require.ErrorContains(t, err, "its mode is 0644")
}
