package cluster

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRecordsAreRefusedOnlyIfEachMajorityLacksRoom(t *testing.T) {
	roomy, full, away := answer{ping: 20}, answer{ping: 20, lacksRoom: true}, answer{}
	lacks := func(b, c answer) bool {
		p := &peers{pings: 20, members: []string{"a", "b", "c"}, answers: map[string]answer{"a": roomy, "b": b, "c": c}}
		return p.majorityLacksRoom()
	}
	require.False(t, lacks(roomy, full))
	require.False(t, lacks(away, away))
	require.True(t, lacks(full, full))
	require.True(t, lacks(full, away))
}

func TestReserveIsFreedInStepsAndGrowsBack(t *testing.T) {
	path := filepath.Join(t.TempDir(), reserveFile)
	after := func(steps int, available uint64) int {
		for range steps {
			require.NoError(t, adjustReserve(path, available))
		}
		info, err := os.Stat(path)
		require.NoError(t, err)
		return int(info.Size())
	}
	require.Equal(t, reserveBytes, after(20, 1<<30))
	require.Equal(t, reserveBytes-reserveStep, after(1, 0))
	require.Equal(t, reserveBytes-reserveStep, after(20, minRoom))
	require.Zero(t, after(20, 0))
	require.Equal(t, reserveBytes, after(20, 1<<30))
}
