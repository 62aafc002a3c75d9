package config_test

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSealKeyInHome(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	e, err := load(t, "seal:\n  key: ~/seal.key\n")
	require.NoError(t, err)
	require.Equal(t, filepath.Join(home, "seal.key"), e.SealKey())
}
