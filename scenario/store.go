package scenario

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/view"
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

// simulated is a backend in memory. As in a real backend, each object has a
// version, and a write succeeds only if the version has not changed since the
// read.
type simulated struct{}

// Check accepts every target.
func (simulated) Check(journal.Target, []string) error { return nil }

// Open returns an object that does not exist yet.
func (simulated) Open(context.Context, string, journal.Target) (Object, error) {
	return &memoryObject{lastRevision: 10}, nil
}

// memoryObject is an object in the simulated backend.
type memoryObject struct {
	// lastRevision is the source of revisions. It survives a deletion, so a
	// recreated object never repeats a revision.
	lastRevision uint64

	exists bool
	state  State
	holder string
}

// Target returns a writer for the object.
func (s *memoryObject) Target() (projector.Target, error) { return &memoryTarget{s}, nil }

// Show returns the object's content.
func (s *memoryObject) Show(context.Context, string) (State, error) {
	state := State{
		Revision: s.lastRevision,
		Sequence: s.state.Sequence,
		Entries:  maps.Clone(s.state.Entries),
		Holder:   s.holder,
	}
	if s.exists {
		state.Revision = s.state.Revision
	}
	return state, nil
}

// Write changes the object as another system would.
func (s *memoryObject) Write(_ context.Context, c Change) error {
	s.raiseRevision()
	if !c.Touch {
		s.set(c.Component, c.Entry)
		s.holder = c.Holder
	}
	if c.Sequence != 0 {
		s.state.Sequence = c.Sequence
	}
	return nil
}

// Drop deletes the object, including its sequence.
func (s *memoryObject) Drop(context.Context) error {
	s.lastRevision++
	s.exists = false
	s.state = State{}
	s.holder = ""
	return nil
}

// Close does nothing.
func (s *memoryObject) Close(context.Context) error { return nil }

// raiseRevision starts a write: it creates the object if needed, and gives it a
// new revision.
func (s *memoryObject) raiseRevision() {
	s.lastRevision++
	s.exists = true
	s.state.Revision = s.lastRevision
	if s.state.Entries == nil {
		s.state.Entries = map[string]*journal.LeaderInfo{}
	}
}

func (s *memoryObject) set(component string, entry *journal.LeaderInfo) {
	if entry == nil {
		delete(s.state.Entries, component)
	} else {
		s.state.Entries[component] = entry
	}
}

// memoryTarget writes a memoryObject in the same way as an adapter writes to
// its backend.
type memoryTarget struct{ store *memoryObject }

// PerComponent returns false, because a single object shows all components.
func (t *memoryTarget) PerComponent() bool { return false }

// Push writes a document, if the object differs from it.
func (t *memoryTarget) Push(ctx context.Context, doc *projector.Document) (projector.Receipt, error) {
	s := t.store
	if doc.Guarded {
		return t.reelect(ctx, doc)
	}
	if s.state.Sequence > doc.Sequence {
		err := fmt.Errorf("%w: %d", projector.ErrSuperseded, s.state.Sequence)
		return projector.Receipt{Revision: s.version()}, err
	}

	if s.exists {
		doc = doc.WithoutSettled(s.state.Sequence)
	}
	changed, differs := t.compare(doc)
	readVersion := s.version()
	receipt := projector.Receipt{Revision: readVersion, Changed: changed}
	if !differs {
		return receipt, nil
	}

	// The gate may delay the write, so the object can change before it runs.
	err := Gate(ctx, func(context.Context) error {
		if s.version() != readVersion {
			return projector.ErrConflict
		}
		s.raiseRevision()
		for _, name := range changed {
			s.set(name, doc.Entries[name].Leader)
		}
		s.state.Sequence = doc.Sequence
		receipt.Revision = s.state.Revision
		receipt.Wrote = true
		return nil
	})
	return receiptOf(receipt, err)
}

// receiptOf returns the result of a write as an adapter would return it.
func receiptOf(receipt projector.Receipt, err error) (projector.Receipt, error) {
	var fault *InjectedError
	switch {
	case errors.As(err, &fault):
		return projector.Receipt{}, fault.adapterError()
	case err != nil:
		return projector.Receipt{}, err
	}
	return receipt, nil
}

// reelect takes the lock of another system's election away from its holder.
func (t *memoryTarget) reelect(
	ctx context.Context, doc *projector.Document,
) (projector.Receipt, error) {
	s := t.store
	receipt := projector.Receipt{Revision: s.version()}
	if doc.Reelect == "" || s.holder != doc.Reelect {
		return receipt, nil
	}

	err := Gate(ctx, func(context.Context) error {
		s.raiseRevision()
		for name := range doc.Entries { // a guarded object lacks these entries
			delete(s.state.Entries, name)
		}
		s.holder = view.Reelection
		receipt.Revision = s.state.Revision
		receipt.Wrote = true
		return nil
	})
	return receiptOf(receipt, err)
}

// compare returns the components with entries that differ, and reports whether
// a write is needed.
func (t *memoryTarget) compare(doc *projector.Document) (changed []string, differs bool) {
	for name, e := range doc.Entries {
		if !t.store.state.Entries[name].Equal(e.Leader) {
			changed = append(changed, name)
		}
	}
	slices.Sort(changed)
	return changed, len(changed) > 0 || t.store.state.Sequence != doc.Sequence
}

// version returns the revision of the object, or 0 if it does not exist.
func (s *memoryObject) version() uint64 {
	if !s.exists {
		return 0
	}
	return s.state.Revision
}

// Read returns the current state of the given components.
func (t *memoryTarget) Read(_ context.Context, components []string) ([]projector.Observation, error) {
	observations := make([]projector.Observation, len(components))
	for i, name := range components {
		observations[i] = projector.Observation{
			Component: name,
			Revision:  t.store.version(),
			Sequence:  t.store.state.Sequence,
			Entry:     t.store.state.Entries[name],
			Holder:    t.store.holder,
		}
	}
	return observations, nil
}

// Watch reports nothing, because the scenario simulates the observer itself.
func (t *memoryTarget) Watch(ctx context.Context, _ func(projector.Observation) error) error {
	<-ctx.Done()
	return context.Cause(ctx)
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
