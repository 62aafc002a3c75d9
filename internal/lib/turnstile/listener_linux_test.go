package turnstile_test

import (
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

func TestTheBacklogIsShortOnlyInALastingCrowd(t *testing.T) {
	socket, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, socket.Close()) })
	for range 3 {
		conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", socket.Addr().String())
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, conn.Close()) })
	}
	raw, err := socket.SyscallConn()
	require.NoError(t, err)

	synctest.Test(t, func(t *testing.T) {
		pacer, unlock := crowded(t, 5*time.Second)
		listener := pacer.Listener(socket)
		backlogAfterAccept := func() (backlog uint32) {
			conn, err := listener.Accept()
			require.NoError(t, err)
			require.NoError(t, conn.Close())
			require.NoError(t, raw.Control(func(fd uintptr) {
				info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
				require.NoError(t, err)
				backlog = info.Sacked // its meaning for a listener
			}))
			return backlog
		}
		usual := backlogAfterAccept()
		unlock <- struct{}{}
		synctest.Wait()
		require.EqualValues(t, 128, backlogAfterAccept())
		<-time.After(5 * time.Second)
		require.Equal(t, usual, backlogAfterAccept())
	})
}
