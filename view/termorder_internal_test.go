package view

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReportIsBeforeOnlyALaterOne(t *testing.T) {
	const second = timestamp(1e9)
	at := func(m timestamp) *claim { return &claim{Stated: m, Heard: m} }
	require.False(t, at(second+1).isBefore(at(second+1)))
	require.True(t, at(second+1).isBefore(at(second+2)))
	require.False(t, at(second).isBefore(at(2*second-1)), "a whole second stands for any time in it")
	require.True(t, at(second).isBefore(at(2*second)))
}
