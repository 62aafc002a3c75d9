package sim

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/view"
)

// State is the content of a [Target].
type State struct {
	Revision uint64
	Sequence uint64 // the fence against older writes
	Owner    string // the journal that the fence belongs to
	Entries  map[string]*journal.LeaderInfo
	Holder   string // of the lock on the object

	Participants []string // of another election
}

// Set changes the entry of a component, or removes it if entry is nil.
func (s *State) Set(component string, entry *journal.LeaderInfo) {
	if entry == nil {
		delete(s.Entries, component)
	} else {
		s.Entries[component] = entry
	}
}

// Observation returns a component as a reader of the object sees it.
func (s *State) Observation(component string) projector.Observation {
	return projector.Observation{
		Component: component, Revision: s.Revision, Sequence: s.Sequence, Owner: s.Owner, Entry: s.Entries[component], Holder: s.Holder,
		Participants: s.Participants,
	}
}

// Target is a [projector.Target] with one object in memory, which doesn't exist
// at first. Like an adapter it reads the object, compares it, and writes on
// condition that the revision has not changed. Its methods are safe for
// concurrent use.
type Target struct {
	// Base is the revision before the first change.
	Base uint64

	// IsOwn makes it the object of a single component, which the cleanup may delete.
	IsOwn bool

	// Gate decides the fate of each write: it may delay it, skip it, or replace
	// its result. If it is nil, writes happen at once.
	Gate func(ctx context.Context, write func(context.Context) error) error

	// BeforeRead may delay a read or let it fail. It may be nil.
	BeforeRead func(context.Context) error

	// Watched is called at the start of a watch, with the function that reports.
	// The watch then reports a gap and the entries. If it is nil, watches are silent.
	Watched func(report func(projector.Observation) error)

	mu      sync.Mutex
	changes uint64 // survives a deletion, so that no revision is repeated
	state   State
	refusal error
	held    chan struct{} // closed when pushes may go on
}

// Show returns the content of the object. The caller must not change the entries.
func (t *Target) Show() State {
	t.mu.Lock()
	defer t.mu.Unlock()
	shown := t.state
	shown.Revision = t.Base + t.changes
	return shown
}

// Change writes the object as another system would, and returns its new revision.
func (t *Target) Change(change func(*State)) uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.change(change)
}

func (t *Target) change(change func(*State)) uint64 {
	entries := make(map[string]*journal.LeaderInfo, len(t.state.Entries)) // readers keep the old map
	maps.Copy(entries, t.state.Entries)
	t.changes++
	t.state.Revision, t.state.Entries = t.Base+t.changes, entries
	change(&t.state)
	return t.state.Revision
}

// Drop deletes the object, including its fence.
func (t *Target) Drop() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.changes++
	t.state = State{}
}

// Refuse lets all pushes fail with err, until it is called with nil.
func (t *Target) Refuse(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.refusal = err
}

// Hold lets all pushes hang until release is called.
func (t *Target) Hold() (release func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	held := make(chan struct{})
	t.held = held
	return func() { close(held) }
}

// read returns the object and the injected faults. A missing object has revision 0.
func (t *Target) read() (s State, held <-chan struct{}, refusal error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.state, t.held, t.refusal
}

// PerComponent returns [Target.IsOwn].
func (t *Target) PerComponent() bool { return t.IsOwn }

// Remove implements [projector.Remover].
func (t *Target) Remove(_ context.Context, doc *projector.Document) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.state.Entries) > 0 || doc.Admit(t.state.Owner, t.state.Sequence) != nil {
		return projector.ErrShared
	}
	t.changes++
	t.state = State{}
	return nil
}

// Push writes a document, if the object differs from it.
func (t *Target) Push(ctx context.Context, doc *projector.Document) (projector.Receipt, error) {
	was, held, refusal := t.read()
	if held != nil {
		select {
		case <-held:
			was, _, refusal = t.read()
		case <-ctx.Done():
			return projector.Receipt{}, projector.ErrUnknownOutcome
		}
	}
	switch {
	case refusal != nil:
		return projector.Receipt{}, refusal
	case doc.Guarded:
		return t.reelect(ctx, was, doc)
	}
	if err := doc.Admit(was.Owner, was.Sequence); err != nil {
		return projector.Receipt{Revision: was.Revision}, err
	}
	if was.Revision != 0 {
		doc = doc.For(was.Owner, was.Sequence)
	}

	var changed []string
	for name, e := range doc.Entries {
		if !was.Entries[name].Equal(e.Leader) {
			changed = append(changed, name)
		}
	}
	if len(changed) == 0 && was.Sequence == doc.Sequence && was.Owner == doc.Owner {
		return projector.Receipt{Revision: was.Revision}, nil
	}
	slices.Sort(changed)
	return t.write(ctx, &was.Revision, changed, func(s *State) {
		for _, name := range changed {
			s.Set(name, doc.Entries[name].Leader)
		}
		s.Sequence, s.Owner = doc.Sequence, doc.Owner
	})
}

// reelect takes the lock of another system's election away from its holder.
func (t *Target) reelect(ctx context.Context, was State, doc *projector.Document) (projector.Receipt, error) {
	if doc.Reelect == "" || was.Holder != doc.Reelect {
		return projector.Receipt{Revision: was.Revision}, nil
	}
	return t.write(ctx, nil, nil, func(s *State) {
		for name := range doc.Entries { // a guarded object lacks these entries
			s.Set(name, nil)
		}
		s.Holder = view.Reelection
	})
}

// write sends a change through the gate. The gate may delay it, so the object
// can have left the expected revision by then. With nil any revision will do.
func (t *Target) write(ctx context.Context, expected *uint64, changed []string, change func(*State)) (projector.Receipt, error) {
	receipt := projector.Receipt{Wrote: true, Changed: changed}
	write := func(context.Context) error {
		t.mu.Lock()
		defer t.mu.Unlock()
		if expected != nil && t.state.Revision != *expected {
			return projector.ErrConflict
		}
		receipt.Revision = t.change(change)
		return nil
	}

	var err error
	if t.Gate != nil {
		err = t.Gate(ctx, write)
	} else {
		err = write(ctx)
	}
	if err != nil {
		return projector.Receipt{}, err
	}
	return receipt, nil
}

// Read returns the state of some components.
func (t *Target) Read(ctx context.Context, components []string) ([]projector.Observation, error) {
	if t.BeforeRead != nil {
		if err := t.BeforeRead(ctx); err != nil {
			return nil, err
		}
	}
	s, _, _ := t.read()
	shown := make([]projector.Observation, len(components))
	for i, name := range components {
		shown[i] = s.Observation(name)
	}
	return shown, nil
}

// Watch reports no change by itself, see [Target.Watched].
func (t *Target) Watch(ctx context.Context, report func(projector.Observation) error) error {
	if t.Watched != nil {
		t.Watched(report)
		if err := report(projector.Observation{Gap: true}); err != nil {
			return err
		}
		s, _, _ := t.read()
		for name := range s.Entries {
			if err := report(s.Observation(name)); err != nil {
				return err
			}
		}
	}
	<-ctx.Done()
	return context.Cause(ctx)
}
