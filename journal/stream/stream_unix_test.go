//go:build unix

package stream_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// Without file descriptors the server drops batches silently.
func TestNoFileDescriptors(t *testing.T) {
	l := open(t, embedded(t.TempDir()))
	require.NoError(t, l.Obstacle())
	var limit unix.Rlimit
	require.NoError(t, unix.Getrlimit(unix.RLIMIT_NOFILE, &limit))
	t.Cleanup(func() { require.NoError(t, unix.Setrlimit(unix.RLIMIT_NOFILE, &limit)) })
	require.NoError(t, unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: 3, Max: limit.Max}))
	_, err := l.Append(bounded(t, time.Second), confirms("a", 100)...)
	require.ErrorContains(t, err, "no file descriptor is free")
	require.ErrorContains(t, l.Obstacle(), "no file descriptor is free")
}
