package observer_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/internal/testenv/observertest"
	"github.com/leadership-journal/journald/journal"
)

func TestLongHolderMakesALockAnElection(t *testing.T) {
	r, key := observertest.InMemory(t).Recorder("zookeeper"), observer.Key{Group: "g", Component: "c"}
	at := time.Now().Add(-time.Hour)
	isMutexAfter := func(holder string, held time.Duration) bool {
		leader := &journal.LeaderInfo{Candidate: holder, Session: holder, Properties: map[string]string{observer.RecipeProperty: observer.RecipeLock}}
		require.NoError(t, r.Record(t.Context(), observer.Election{Key: key, Leader: leader, Since: at}))
		at = at.Add(held)
		isMutex, err := r.IsMutex(t.Context(), key, at)
		require.NoError(t, err)
		return isMutex
	}
	require.True(t, isMutexAfter("a", time.Second))
	require.False(t, isMutexAfter("b", time.Minute))
	require.False(t, isMutexAfter("c", time.Second), "a successor that crashes at once")
}
