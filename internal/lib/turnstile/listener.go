package turnstile

import (
	"math"
	"net"
	"syscall"
	"time"
)

const (
	// A listener accepts at least acceptsPerRound connections in each acceptsEvery.
	acceptsPerRound = 16
	acceptsEvery    = 100 * time.Millisecond

	// shortBacklog is accepted within a second. In the usual one, each connection would wait until its sender has given up.
	shortBacklog = 128
	usualBacklog = math.MaxUint16 // the system lowers it to its limit
)

// Listener returns one that takes few connections in a lasting crowd. Senders that have given up come back on
// new connections, and only opening and closing those can take all processors. The kernel turns them away for free.
func (p *Pacer) Listener(l net.Listener) net.Listener { return &listener{Listener: l, pacer: p} }

// listener is used by the server's one goroutine that accepts.
type listener struct {
	net.Listener
	pacer    *Pacer
	accepted int
	isShort  bool // its backlog
}

func (l *listener) Accept() (net.Conn, error) {
	l.accepted++
	p := l.pacer
	p.mu.Lock()
	roundEnd := p.roundEnd
	mustWait := roundEnd != nil && time.Since(p.crowdedSince) >= senderTimeout && l.accepted%acceptsPerRound == 0
	if mustWait {
		p.crowdedUntil = time.Now() // the crowd is outside
	}
	hasLasted := p.hasLasted()
	p.mu.Unlock()

	if err := l.shortenBacklog(hasLasted); err != nil {
		return nil, err
	}
	if mustWait {
		select {
		case <-roundEnd:
		case <-time.After(acceptsEvery):
		}
	}
	return l.Listener.Accept()
}

func (l *listener) shortenBacklog(isShort bool) error {
	socket, isSocket := l.Listener.(syscall.Conn)
	if !isSocket || isShort == l.isShort {
		return nil
	}
	backlog := usualBacklog
	if l.isShort = isShort; isShort {
		backlog = shortBacklog
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return err
	}
	return raw.Control(func(fd uintptr) { listenAgain(syscall.Listen, fd, backlog) })
}

// listenAgain takes the type of a socket, which differs on Windows, from listen.
func listenAgain[Socket ~int | ~uintptr](listen func(Socket, int) error, fd uintptr, backlog int) {
	_ = listen(Socket(fd), backlog) // a system that refuses keeps its backlog, which must not end the server
}
