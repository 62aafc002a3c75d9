package service

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTraceBudget(t *testing.T) {
	var b refusalLimiter
	now := time.Now()
	allowed := func(senders int) (n int) {
		for i := range 5000 {
			if b.allow(strconv.Itoa(i%senders), now) {
				n++
			}
		}
		return n
	}
	require.Equal(t, 10, allowed(1))
	require.Equal(t, 90, allowed(5000), "many identities don't help")
	require.LessOrEqual(t, len(b.bySender), maxTrackedSenders)
	now = now.Add(61 * time.Second)
	require.Equal(t, 10, allowed(5000))
}
