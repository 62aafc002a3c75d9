package tokenfile_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/tokenfile"
)

func TestReadFilesFromWindows(t *testing.T) {
	path := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(path, []byte("\uFEFFab\r\n"), 0o600))
	token, err := tokenfile.File(path).Read()
	require.NoError(t, err)
	require.Equal(t, "ab", token)

	require.NoError(t, os.WriteFile(path, []byte("\xff\xfea\x00b\x00"), 0o600))
	token, err = tokenfile.File(path).Read()
	require.NoError(t, err)
	require.Equal(t, "ab", token)
}

func TestReadHidesTokenGivenAsPath(t *testing.T) {
	for _, path := range []tokenfile.File{"ljt_secret", "eyJ.a.secret"} {
		_, err := path.Read()
		require.ErrorContains(t, err, "the path is itself a token")
		require.NotContains(t, err.Error(), "secret")
	}
}
