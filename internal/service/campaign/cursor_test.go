package campaign

import (
	"encoding/base64"
	"encoding/binary"
	"testing"

	"github.com/stretchr/testify/require"
)

// A client can compute the checksum, so any fields may be behind a right one.
func FuzzCursor(f *testing.F) {
	f.Add([]byte{})
	f.Add([]byte("TAviGQqfhKnfqzQAAMzKttjg9ZgDCYCsx_A3AAA"))
	f.Add([]byte("\x07\x80\x01\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, data []byte) {
		c := &caller{}
		c.Cursor = string(data)
		if _, err := c.parseCursor(); err != nil {
			require.ErrorContains(t, err, "cursor")
		}

		c.Cursor = base64.RawURLEncoding.EncodeToString(append(binary.BigEndian.AppendUint32(nil, c.checksum(data)), data...))
		first, err := c.parseCursor()
		require.NoError(t, err)
		c.Cursor = c.formatCursor(first)
		second, err := c.parseCursor()
		require.NoError(t, err)
		require.Equal(t, first, second)
	})
}
