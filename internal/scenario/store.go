package scenario

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/leadership-journal/journald/internal/sim"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// Backend provides the objects, such as ConfigMaps or znodes, in which a
// scenario's leaders are published. By default they are simulated in memory.
// With another Backend, the same scenario tests a real adapter and server.
//
// Each object is accessed from two sides:
//
//	journald -> projector.Target -> Gate -> object <- Object <- scenario steps
//
// The scenario injects faults into journald's writes at the [Gate], and uses
// [Object] to play the other clients of the backend.
type Backend interface {
	// Check returns an error if the backend can't show these components in
	// such a target. It creates nothing.
	Check(spec journal.Target, components []string) error

	// Open creates the objects of a target. They are empty.
	Open(ctx context.Context, group string, spec journal.Target) (Object, error)
}

// Object is a target in a backend. It may consist of one object for all
// components, or of one for each.
//
// The scenario reads it, and changes it as other systems would. Before each
// write by journald, an implementation must call [Gate] with the context of the
// push.
type Object interface {
	// Target returns a new writer for this target. Each instance of
	// journald has its own.
	Target() (projector.Target, error)

	// Show returns the content of the object that shows a component. If one
	// object shows all components, the name doesn't matter.
	Show(ctx context.Context, component string) (State, error)

	// Write changes an entry as another system would. If the entry is nil,
	// it is removed. A sequence other than 0 is written too.
	Write(ctx context.Context, change Change) error

	// Drop deletes the objects, including their sequences, as another
	// system would.
	Drop(ctx context.Context) error

	// Close deletes the objects at the end of the run.
	Close(ctx context.Context) error
}

// State is the content of an object.
type State struct {
	Revision uint64
	Sequence uint64 // fence against older writes, or 0 if there is none
	Entries  map[string]*journal.LeaderInfo
	Holder   string // holder of the lock on the object
}

// Change is a write by another system.
type Change struct {
	Component string
	Touch     bool                // change only the version of the object, and keep the entry
	Entry     *journal.LeaderInfo // if nil, the entry is removed
	By        string              // name of the writer
	Holder    string              // new holder of the lock on the object
	Sequence  uint64              // new fence, or 0 to keep the current one
}

// simulated is a backend in memory.
type simulated struct{}

// Check accepts every target.
func (simulated) Check(journal.Target, []string) error { return nil }

// Open returns an object that does not exist yet.
func (simulated) Open(context.Context, string, journal.Target) (Object, error) {
	return newMemoryObject(), nil
}

// memoryObject is an object in the simulated backend. Its watch is silent,
// because the scenario simulates the observer itself.
type memoryObject struct{ target *sim.Target }

func newMemoryObject() memoryObject {
	return memoryObject{&sim.Target{Base: 10, Gate: func(ctx context.Context, write func(context.Context) error) error {
		err := Gate(ctx, write)
		if fault, ok := errors.AsType[*InjectedError](err); ok {
			return fault.adapterError()
		}
		return err
	}}}
}

func (o memoryObject) Target() (projector.Target, error) { return o.target, nil }
func (o memoryObject) Show(context.Context, string) (State, error) {
	s := o.target.Show()
	return State{Revision: s.Revision, Sequence: s.Sequence, Entries: s.Entries, Holder: s.Holder}, nil
}
func (o memoryObject) Close(context.Context) error { return nil }

func (o memoryObject) Write(_ context.Context, c Change) error {
	o.target.Change(func(s *sim.State) {
		if !c.Touch {
			s.Set(c.Component, c.Entry)
			s.Holder = c.Holder
		}
		s.Sequence = cmp.Or(c.Sequence, s.Sequence)
	})
	return nil
}

func (o memoryObject) Drop(context.Context) error {
	o.target.Drop()
	return nil
}

// gateKey is the key under which a context has its gate.
type gateKey struct{}

// gate decides the outcome of a write. Each push has one in its context.
type gate func(ctx context.Context, write func(context.Context) error) error

// Gate carries out a write with the outcome that the scenario wants: at once,
// late, not at all, or without an answer. Outside of a scenario it just carries
// out the write.
//
// The context of the write lasts longer than that of the caller, because a
// request that was sent may still arrive.
func Gate(ctx context.Context, write func(context.Context) error) error {
	if g, ok := ctx.Value(gateKey{}).(gate); ok {
		return g(ctx, write)
	}
	return write(ctx)
}

// InjectedError is the error with which a scenario lets a write fail. A backend
// converts it to the error that its client would return.
type InjectedError struct {
	// Word is the kind of the error: unavailable, throttled, forbidden,
	// conflict, not-found, invalid or timeout.
	Word string
}

func (e *InjectedError) Error() string { return "injected: " + e.Word }

// adapterError returns the error that an adapter would return.
func (e *InjectedError) adapterError() error {
	switch e.Word {
	case "throttled":
		return &projector.RetryAfter{After: throttle, Err: e}
	case "conflict":
		return projector.ErrConflict
	case "forbidden", "not-found", "invalid":
		return fmt.Errorf("%w: %w", projector.ErrPermanent, e)
	case "timeout":
		return fmt.Errorf("%w: %w", projector.ErrUnknownOutcome, e)
	}
	return e
}
