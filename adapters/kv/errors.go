package kv

import (
	"errors"
	"fmt"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/projector"
)

// Error codes of JetStream, from the file server/errors.json of nats-server.
const (
	codeWrongLastSequence         = 10071
	codeWrongLastSequenceConstant = 10164 // the same error, without the current sequence
	codeStoreFailed               = 10077
	codeMessageTooLarge           = 10054
)

// classify wraps the error of a write so that the projector, which retries
// failed writes, knows how to go on:
//
//   - ErrConflict: the key has changed since it was read.
//   - ErrPermanent: this message will never be accepted.
//   - ErrUnknownOutcome: the message may have been stored, as after a timeout.
//   - Not wrapped: nothing was stored, and a retry may succeed.
func classify(err error) error {
	var refusal *jetstream.APIError
	switch {
	case errors.As(err, &refusal):
		return classifyRefusal(int(refusal.ErrorCode), err)
	case errors.Is(err, nats.ErrMaxPayload), errors.Is(err, nats.ErrBadSubject),
		errors.Is(err, nats.ErrBadHeaderMsg):
		return fmt.Errorf("%w: %w", projector.ErrPermanent, err)
	case errors.Is(err, nats.ErrNoResponders), errors.Is(err, jetstream.ErrNoStreamResponse):
		return err // no stream has received the message
	}
	return fmt.Errorf("%w: %w", projector.ErrUnknownOutcome, err)
}

// classifyRefusal classifies an error response of the server. Only a storage
// failure leaves it open whether the message was stored.
func classifyRefusal(code int, err error) error {
	switch code {
	case codeWrongLastSequence, codeWrongLastSequenceConstant:
		return fmt.Errorf("%w: %w", projector.ErrConflict, err)
	case codeMessageTooLarge:
		return fmt.Errorf("%w: %w", projector.ErrPermanent, err)
	case codeStoreFailed:
		return fmt.Errorf("%w: %w", projector.ErrUnknownOutcome, err)
	}
	return err
}
