package keys

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestStallWatch(t *testing.T) {
	var w stallWatch
	now := time.Now()
	after := func(d time.Duration) bool {
		now = now.Add(d)
		return w.followsStall(now)
	}
	require.False(t, after(0))
	require.False(t, after(900*time.Millisecond))
	require.True(t, after(1100*time.Millisecond))
	require.True(t, after(10*time.Millisecond), "the pulse was first, and now comes the report that has waited")
	require.False(t, after(backlogTime))
}
