package snapshot

import (
	"bytes"
	"io"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"
)

func TestOnlyAPaddedSnapshotMayExpandHugely(t *testing.T) {
	w, err := zstd.NewWriter(nil)
	require.NoError(t, err)
	stored := bytes.NewBuffer(bytes.Repeat(w.EncodeAll(make([]byte, 1<<20), nil), 80))
	read := func(io.Reader) error { return nil }
	require.ErrorContains(t, decompress(stored.Bytes(), read), "expand to more than")
	pad(stored, 80<<20)
	require.NoError(t, decompress(stored.Bytes(), read))
}
