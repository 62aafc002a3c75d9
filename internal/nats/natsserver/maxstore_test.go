package natsserver

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDefaultMaxStore(t *testing.T) {
	for free, want := range map[int64]int64{0: 1, 1 << 30: 1, 5 << 30: 2, 100 << 30: 50, 1 << 40: 64} {
		require.Equal(t, want<<30, defaultStorageLimit(free))
	}
}
