// Package natsconn helps with requests to a NATS server that may be lost.
//
// The NATS client reconnects without an error. So a caller could wait for ever
// for an answer that was lost with the old connection. A server also drops
// requests while it starts or elects a leader.
package natsconn

import (
	"context"
	"errors"

	"github.com/nats-io/nats.go"
)

// ErrDisconnected is the cause of a context that CancelOnDisconnect has
// canceled.
var ErrDisconnected = errors.New("the connection to NATS broke")

// CancelOnDisconnect calls cancel with [ErrDisconnected] when the connection
// breaks or is closed. It only sees future changes, so check that the
// connection is up after this call; a check before it could miss a disconnect.
//
// The caller must call stop, which ends the watch and waits for its goroutine.
func CancelOnDisconnect(conn *nats.Conn, cancel context.CancelCauseFunc) (stop func()) {
	status := conn.StatusChanged(nats.RECONNECTING, nats.CLOSED)
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		if _, ok := <-status; ok {
			cancel(ErrDisconnected)
		}
	}()

	return func() {
		conn.RemoveStatusListener(status) // closes the channel
		<-stopped
	}
}
