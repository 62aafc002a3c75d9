package client

import (
	"fmt"
	"net"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// A server that is killed while it accepts resets the connection during the dial.
func TestFailedDialIsTriedAgain(t *testing.T) {
	dial := func(cause error) error {
		return fmt.Errorf("connect: %w", &net.OpError{Op: "dial", Net: "tcp", Err: cause})
	}
	require.True(t, isUnreachable(dial(syscall.ECONNRESET)))
	require.True(t, isUnreachable(dial(syscall.EHOSTUNREACH)))
	require.False(t, isUnreachable(dial(&net.DNSError{IsNotFound: true})), "the name may be misspelled")
}
