package zk

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func writeAt(revision uint64) ownWrite { return ownWrite{after: leadership{revision: revision}} }

// TestResetCacheForgetsOwnWrites resets to an older revision, as after a
// restore. The later revisions will be assigned again, to writes of others.
func TestResetCacheForgetsOwnWrites(t *testing.T) {
	o := &object{target: &target{}, cachedVersion: &objectVersion{revision: 12}, writesAwaitingWatch: []ownWrite{writeAt(4), writeAt(7), writeAt(12)}, finishedWrites: 3}
	require.False(t, o.resetCache(&objectVersion{revision: 5}, 2), "a write has finished since")
	require.Equal(t, uint64(12), o.cachedVersion.revision)
	require.True(t, o.resetCache(&objectVersion{revision: 5, fence: &fence{}}, 3))
	require.Equal(t, uint64(5), o.cachedVersion.revision)
	require.Empty(t, o.cacheWatchedVersion(&objectVersion{revision: 7, fence: &fence{}}, &leadership{}))
}

// TestOwnWritesAreReturnedOnce includes one whose response has not arrived yet.
func TestOwnWritesAreReturnedOnce(t *testing.T) {
	o := &object{writesAwaitingWatch: []ownWrite{writeAt(4), writeAt(7), writeAt(12)}}
	require.Equal(t, []ownWrite{writeAt(4), writeAt(7)}, o.cacheWatchedVersion(&objectVersion{revision: 9}, &leadership{revision: 9}))
	o.pendingWrite = &ownWrite{before: leadership{revision: 12}, after: leadership{sequence: 3}}
	shown := leadership{revision: 13, sequence: 3}
	require.Equal(t, []ownWrite{writeAt(12), {before: leadership{revision: 12}, after: shown}}, o.cacheWatchedVersion(&objectVersion{revision: 13}, &shown))
	require.Empty(t, o.writesAwaitingWatch)
}

func TestChangesUntil(t *testing.T) {
	for name, c := range map[string]struct {
		from, to leadership
		want     uint32
	}{
		"none":                              {leadership{entryCreatedZxid: 5, entryVersion: 3}, leadership{entryCreatedZxid: 5, entryVersion: 3}, 0},
		"created":                           {leadership{}, leadership{entryCreatedZxid: 5}, 1},
		"created and written":               {leadership{}, leadership{entryCreatedZxid: 5, entryVersion: 1}, 2},
		"written":                           {leadership{entryCreatedZxid: 5, entryVersion: 3}, leadership{entryCreatedZxid: 5, entryVersion: 4}, 1},
		"written twice":                     {leadership{entryCreatedZxid: 5, entryVersion: 3}, leadership{entryCreatedZxid: 5, entryVersion: 5}, 2},
		"deleted":                           {leadership{entryCreatedZxid: 5, entryVersion: 3}, leadership{}, 1},
		"deleted and created":               {leadership{entryCreatedZxid: 5, entryVersion: 3}, leadership{entryCreatedZxid: 8}, 2},
		"latch: created":                    {leadership{directoryChanges: 1}, leadership{entryCreatedZxid: 5, directoryChanges: 2}, 1},
		"latch: deleted":                    {leadership{entryCreatedZxid: 5, entryVersion: 3, directoryChanges: 2}, leadership{directoryChanges: 3}, 1},
		"latch: another participant joined": {leadership{entryCreatedZxid: 5, directoryChanges: 2}, leadership{entryCreatedZxid: 5, directoryChanges: 3}, 1},
		"latch: another participant came and left": {leadership{directoryChanges: 2}, leadership{directoryChanges: 4}, 2},
	} {
		require.Equal(t, c.want, c.from.znodeChangeCountTo(&c.to), name)
	}
	recreated := leadership{directoryChanges: 7}
	require.Greater(t, recreated.znodeChangeCountTo(&leadership{directoryChanges: 1}), uint32(1), "the directory was deleted and created")
}
