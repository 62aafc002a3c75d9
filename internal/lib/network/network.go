// Package network opens the connections between journald, its clients and NATS.
// Tests in virtual time replace them, because the clock of testing/synctest
// stands still while a goroutine waits for a socket.
package network

import (
	"context"
	"net"
	"sync/atomic"
)

// Dialer has the methods of [net.Dialer].
type Dialer interface {
	Dial(protocol, address string) (net.Conn, error)
	DialContext(ctx context.Context, protocol, address string) (net.Conn, error)
}

// Simulation takes the place of the system's network.
type Simulation interface {
	Dialer
	Listen(address string) (net.Listener, error)
}

//nolint:gochecknoglobals // as an option, it would be in the API of each package that connects
var simulation atomic.Pointer[Simulation]

// Simulate replaces the network of the process, or restores it if s is nil.
func Simulate(s Simulation) { simulation.Store(&s) }

// Simulated returns the simulation, which is nil outside of tests.
func Simulated() Simulation {
	if s := simulation.Load(); s != nil {
		return *s
	}
	return nil
}

// Via returns the dialer, unless the network is simulated.
func Via(dialer *net.Dialer) Dialer {
	if s := Simulated(); s != nil {
		return s
	}
	return dialer
}

// Listen accepts TCP connections at an address.
func Listen(ctx context.Context, address string) (net.Listener, error) {
	if s := Simulated(); s != nil {
		return s.Listen(address)
	}
	return new(net.ListenConfig).Listen(ctx, "tcp", address)
}
