//go:build long || servers

package journalfiles

import "testing"

// IsLargeAndClosed tells whether Check would skip a journal above limit.
func IsLargeAndClosed(t *testing.T, data string, limit int64) bool {
	t.Helper()
	f, err := find(data)
	if err != nil {
		t.Fatal(err)
	}
	return f.isLargeAndClosed(limit)
}
