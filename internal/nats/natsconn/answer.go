package natsconn

import (
	"context"
	"errors"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// JetStream's error codes without a name in nats.go.
const (
	codeNoPeers         jetstream.ErrorCode = 10005
	codeNotAssigned     jetstream.ErrorCode = 10007
	codeNotAvailable    jetstream.ErrorCode = 10008
	codeNotLeader       jetstream.ErrorCode = 10009
	codeTooManyStreams  jetstream.ErrorCode = 10027
	codeNoMemory        jetstream.ErrorCode = 10028
	codeNoStorage       jetstream.ErrorCode = 10047
	codeMaxBytesNeeded  jetstream.ErrorCode = 10113
	codeStreamTooLarge  jetstream.ErrorCode = 10122
	codeTooManyRequests jetstream.ErrorCode = 10167
)

// Code returns the JetStream error code in err. ok is false if there is none,
// as after a timeout or a lost connection.
func Code(err error) (code jetstream.ErrorCode, ok bool) {
	if e, ok := errors.AsType[*jetstream.APIError](err); ok {
		return e.ErrorCode, true
	}
	if e, ok := errors.AsType[jetstream.JetStreamError](err); ok && e.APIError() != nil {
		return e.APIError().ErrorCode, true
	}
	return 0, false
}

// IsWrongLastSequence reports whether JetStream refused a conditional write:
// the stream has another last sequence than expected, or the key another
// revision. JetStream has two codes for it.
func IsWrongLastSequence(err error) bool {
	code, _ := Code(err)
	return code == jetstream.JSErrCodeStreamWrongLastSequence ||
		code == jetstream.JSErrCodeStreamWrongLastSequenceConstant
}

// IsTemporary reports whether a failed request is worth repeating, because the
// server or cluster is starting, electing a leader, overloaded or unreachable.
// It does not imply that the request had no effect.
func IsTemporary(err error) bool {
	if code, ok := Code(err); ok {
		switch code {
		case codeNotAvailable, codeNotLeader, codeNoPeers, codeNotAssigned, codeTooManyRequests:
			return true
		case jetstream.JSErrCodeStreamNameInUse:
			// Another process is creating the stream, and a retry will find it.
			return true
		}
		return false
	}

	return errors.Is(err, nats.ErrNoResponders) ||
		errors.Is(err, nats.ErrTimeout) ||
		errors.Is(err, context.DeadlineExceeded) ||
		errors.Is(err, nats.ErrDisconnected) ||
		errors.Is(err, nats.ErrReconnectBufExceeded) ||
		errors.Is(err, nats.ErrConnectionReconnecting) ||
		errors.Is(err, jetstream.ErrNoStreamResponse) ||
		errors.Is(err, jetstream.ErrJetStreamNotEnabled)
}
