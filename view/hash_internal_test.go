package view

import (
	"crypto/sha256"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Programs of this version recognise the hashes of later ones.
func TestHashVersion(t *testing.T) {
	sum := sha256.Sum256(nil)
	require.Equal(t, oldestSnapshotVersion, HashVersion(New().Hash()))
	for _, version := range []int{1, 2, 10} {
		require.Equal(t, version, HashVersion(formatHash(version, sum[:])))
	}
	digits := formatHash(1, sum[:])
	require.Len(t, digits, 64)
	for _, none := range []string{"", "-", digits[1:], digits + "0", "x" + digits[1:], strings.ToUpper(digits), "1-" + digits, "02-" + digits, "-2-" + digits, "2-"} {
		require.Zero(t, HashVersion(none), none)
	}
}
