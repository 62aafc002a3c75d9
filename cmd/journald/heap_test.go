package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLargeHeapGetsLessHeadroom(t *testing.T) {
	for live, want := range map[uint64]int{0: 100, 64 << 20: 100, 128 << 20: 50, 4 << 30: 30} {
		require.Equal(t, want, headroomPercent(live), live)
	}
}
