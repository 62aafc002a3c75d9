package node

import (
	"errors"
	"fmt"
	"net"
	"syscall"
)

// Error is a failure of a node for which its operator has a remedy. Other errors
// are bugs.
type Error struct {
	// InConfiguration is false if the journal can't be reached or used.
	InConfiguration bool
	Err             error
}

func (e *Error) Error() string { return e.Err.Error() }

func (e *Error) Unwrap() error { return e.Err }

func misconfigured(err error) error { return &Error{InConfiguration: true, Err: err} }

func unreachable(err error) error { return &Error{Err: err} }

// listenError adds advice to the error of listening on address.
func listenError(address string, err error) error {
	const inUseOnWindows = syscall.Errno(10048) // WSAEADDRINUSE

	advice := "--listen sets another address"
	if errors.Is(err, syscall.EADDRINUSE) || errors.Is(err, inUseOnWindows) {
		advice = "is another journald running? " + advice
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = op.Err // without a second copy of the address
	}
	return misconfigured(fmt.Errorf("listen on %s: %w; %s", address, err, advice))
}
