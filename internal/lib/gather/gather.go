// Package gather trades latency for CPU time by batching network reads.
//
// A process that receives thousands of heartbeats spends most of its time
// waking a goroutine for each message. A connection that is wrapped with [Conn]
// lets the messages collect in the kernel's buffer instead, and reads them on a
// tick that all connections share. A message is thus up to [Every] late.
//
// Code that waits for a response can suspend the batching:
//
//	callers.Add()
//	defer callers.Done()
//	// Send the request and read the response.
package gather

import (
	"bytes"
	"net"
	"sync"
	"time"
)

// Every is the interval between ticks. Ticks are aligned to the wall clock, so
// all connections wake together without coordination.
const Every = 50 * time.Millisecond

const bufferSize = 16 << 10 // size of the buffer for a read

// Callers counts the callers that wait for an answer from the connections.
// While there is at least one, the connections are read without a delay. The
// zero value has no callers. It is safe for concurrent use.
type Callers struct {
	mu      sync.Mutex
	n       int
	waiting chan struct{} // closed while there are callers; nil until it is needed
}

// Add adds a caller. The caller must call Done when it has the answer.
func (c *Callers) Add() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.n++
	if c.n == 1 {
		close(c.waitingChan())
	}
}

// Done removes a caller.
func (c *Callers) Done() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.n--
	if c.n == 0 {
		c.waiting = nil
	}
}

// waitingChan returns a channel that is closed while there are callers. The
// caller must hold c.mu.
func (c *Callers) waitingChan() chan struct{} {
	if c.waiting == nil {
		c.waiting = make(chan struct{})
	}
	return c.waiting
}

// wait blocks until the next tick, or until there is a caller.
func (c *Callers) wait() {
	c.mu.Lock()
	hasCallers := c.waitingChan()
	c.mu.Unlock()

	now := time.Now()
	tick := time.NewTimer(now.Truncate(Every).Add(Every).Sub(now))
	defer tick.Stop()
	select {
	case <-tick.C:
	case <-hasCallers:
	}
}

// Conn wraps c so that each read waits for the next tick. A read does not wait
// while there are callers, or if the previous one filled the buffer, so
// throughput is not limited. Writes are never delayed. Read must not be called
// concurrently.
func Conn(c net.Conn, callers *Callers) net.Conn {
	return &conn{Conn: c, callers: callers, chunk: make([]byte, bufferSize)}
}

type conn struct {
	net.Conn
	callers     *Callers
	chunk       []byte
	unread      bytes.Reader // the part of chunk that Read has not returned yet
	mayHaveMore bool         // the previous read has filled the buffer
}

func (c *conn) Read(p []byte) (int, error) {
	if c.unread.Len() == 0 {
		if !c.mayHaveMore {
			c.callers.wait()
		}
		n, err := c.Conn.Read(c.chunk)
		c.mayHaveMore = n == len(c.chunk)
		if n == 0 {
			return 0, err
		}

		// An error that came with the data can be dropped, because the
		// next read of c.Conn returns it again.
		c.unread.Reset(c.chunk[:n])
	}
	return c.unread.Read(p)
}
