package tlsfile_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/tlsfile"
)

func TestPEMInUTF16NeedsItsMark(t *testing.T) {
	path := filepath.Join(t.TempDir(), "ca.crt")
	require.NoError(t, os.WriteFile(path, []byte("-\x00-\x00"), 0o600))
	_, err := tlsfile.Files{CA: path}.Load()
	require.ErrorContains(t, err, "UTF-16 without a byte order mark")
}
