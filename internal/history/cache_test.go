package history

import (
	"runtime"
	"testing"
	"testing/synctest"
	"time"
	"weak"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/sleep"
)

func TestCacheIsLimitedAndExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c cache
		has := func(name string) bool { return cached(&c, share, func(s *string) bool { return *s == name }) != nil }
		c.add(new("huge"), 3*cacheBytes)
		for _, name := range []string{"a", "b", "c"} {
			c.add(&name, cacheBytes/2)
		}
		require.False(t, has("a"))
		require.True(t, has("huge"), "small entries don't displace the largest")
		c.add(new("next"), 3*cacheBytes)
		require.False(t, has("huge"))

		sleep.For(t.Context(), cacheLifetime-time.Second)
		require.True(t, has("b"))
		sleep.For(t.Context(), 2*time.Second)
		require.False(t, has("next"))
		require.True(t, has("b"), "a use renews it")
	})
}

// The runtime keeps a stopped timer for a while, and with it all that its function refers to.
func TestDroppedEntryIsFreedAtOnce(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // for a single heap of timers
	var c cache
	for range 20 {
		c.add(new(int), 0)
	}
	large := new([1 << 10]byte)
	pointer := weak.Make(large)
	c.add(large, 2*cacheBytes)
	c.add(new(int), 0)
	defer time.AfterFunc(time.Hour, func() {}).Stop()
	c.drop((*cacheEntry).isOversized)
	runtime.GC()
	require.Nil(t, pointer.Value())
}
