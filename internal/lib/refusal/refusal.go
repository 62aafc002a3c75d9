// Package refusal has the errors of an append that say more than those of package journal.
package refusal

import (
	"errors"
	"fmt"
)

// The limits of external NATS servers. They come together with journal.ErrFull.
var (
	ErrAccountFull = errors.New("the NATS account is full; raise its max_file, or remove other streams from it")
	ErrServerFull  = errors.New("the NATS server is full; raise its max_file_store, or remove other streams from it")
)

// LateError is a refusal that came after some of the events were stored, or may have been.
// It does not wrap its cause, which would promise that nothing was stored.
type LateError struct {
	Cause  error
	Stored int // so many events are known to be stored
}

func (e *LateError) Error() string { return e.Extent() + ": " + e.Cause.Error() }

// Extent tells how much was stored.
func (e *LateError) Extent() string {
	if e.Stored == 0 {
		return "an earlier attempt may have stored events, and the last one was refused"
	}
	return fmt.Sprintf("the request was refused after some of its events were stored, at least %d", e.Stored)
}

// Cause returns the cause of a [LateError], and any other error as it is.
func Cause(err error) error {
	if late, ok := errors.AsType[*LateError](err); ok {
		return late.Cause
	}
	return err
}
