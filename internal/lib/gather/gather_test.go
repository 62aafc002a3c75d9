package gather_test

import (
	"bytes"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/gather"
)

// Everything that has arrived is read at the next common moment.
func TestReadsAtCommonMoments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		c := gather.Conn(near, &gather.Callers{})
		sent := bytes.Repeat([]byte("0123456789"), 3<<10)
		go func() {
			_, _ = far.Write(sent)
			_ = far.Close()
		}()
		began, got := time.Now(), make([]byte, 3)
		for range 2 {
			_, err := io.ReadFull(c, got)
			require.NoError(t, err)
			require.Equal(t, gather.Every, time.Since(began))
		}
		require.Equal(t, "345", string(got))
		rest, err := io.ReadAll(c)
		require.NoError(t, err)
		require.Equal(t, sent[6:], rest)
		require.LessOrEqual(t, time.Since(began), 2*gather.Every)
	})
}

func TestNoDelayWhileACallerWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		var callers gather.Callers
		c := gather.Conn(near, &callers)
		go func() { _, _ = far.Write([]byte("123")) }()
		read := func() {
			_, err := io.ReadFull(c, make([]byte, 1))
			require.NoError(t, err)
		}
		began := time.Now()
		callers.Add()
		callers.Add()
		callers.Done()
		read()
		require.Zero(t, time.Since(began))
		callers.Done()

		got, failed := make(chan time.Duration, 1), make(chan error, 1)
		go func() {
			_, _ = far.Write([]byte("4"))
			_ = far.Close()
		}()
		go func() {
			_, err := io.ReadAll(c)
			got <- time.Since(began)
			failed <- err
		}()
		<-time.After(gather.Every / 5)
		callers.Add()
		require.Equal(t, gather.Every/5, <-got, "a new caller ends the wait")
		require.NoError(t, <-failed)
	})
}
