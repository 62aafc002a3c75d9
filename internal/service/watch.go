package service

import (
	"errors"
	"fmt"
	"time"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/leadership-journal/journald/internal/lib/sleep"
)

// Sink receives the messages of a watch. After an error the watch ends.
type Sink interface {
	// Add adds a message in JSON, which reflects the journal up to a sequence.
	// The name is empty for the usual kind of message.
	Add(name string, sequence uint64, data []byte) error

	// Flush sends the messages that were added.
	Flush() error

	// KeepAlive lets the receiver tell a quiet watch from a dead connection.
	KeepAlive() error
}

// nextKeepAlive returns the wait for the next call of [Sink.KeepAlive], which many watches share.
func nextKeepAlive(interval time.Duration) time.Duration { return sleep.Aligned(interval, time.Second) }

// ErrDisconnected means that the receiver has disconnected, or accepts nothing.
var ErrDisconnected = errors.New("the client has disconnected")

// keepAlive ends a watch if this instance has lost the journal, so that the
// receiver connects to another one.
func (s *Service) keepAlive(out Sink) error {
	if err := s.StaleViewError(); err != nil {
		return err
	}
	if out.KeepAlive() != nil {
		return ErrDisconnected
	}
	return nil
}

func addJSON(out Sink, name string, sequence uint64, message any) error {
	text, err := json.Marshal(message, json.Deterministic(true), jsontext.AllowInvalidUTF8(true))
	if err != nil {
		return fmt.Errorf("encode a message: %w", err)
	}
	if out.Add(name, sequence, text) != nil {
		return ErrDisconnected
	}
	return nil
}
