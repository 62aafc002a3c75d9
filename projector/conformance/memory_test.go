package conformance_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/projector/conformance"
)

// content is the state of the object.
type content struct {
	exists   bool
	sequence uint64
	entries  map[string]journal.LeaderInfo
	noise    string
}

func (c content) clone() content {
	c.entries = maps.Clone(c.entries)
	if c.entries == nil {
		c.entries = map[string]journal.LeaderInfo{}
	}
	return c
}

// change is one revision of the object.
type change struct {
	content
	revision uint64
	by       *target
}

// store is a backend in memory with one object.
type store struct {
	bug     string
	watches atomic.Int64

	mu        sync.Mutex
	history   []change
	drops     int
	fault     conformance.Fault
	held      *held
	strikes   int
	heldFault conformance.Fault // of the held write
	changed   chan struct{}
}

// memoryServer is the store of the object that it has made last.
type memoryServer struct {
	bug  string
	last *store
}

func (m *memoryServer) New(testing.TB) conformance.Object {
	m.last = newStore(m.bug)
	return m.last
}

func (m *memoryServer) Held(testing.TB) int { return int(m.last.watches.Load()) }

func (m *memoryServer) Backup(tb testing.TB) (restore func()) {
	s := m.last
	saved, _, _ := s.newest()
	return func() {
		s.mu.Lock()
		s.history = s.history[:saved.revision]
		s.mu.Unlock()
		s.Drop(tb)
	}
}

type held struct{ reached, let, done chan struct{} }

func newStore(bug string) *store {
	return &store{bug: bug, history: []change{{revision: 1}}, changed: make(chan struct{})}
}

func (s *store) newest() (change, int, <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.history[len(s.history)-1], s.drops, s.changed
}

// swap modifies the object on condition that it is at this revision; 0: without
// a condition.
func (s *store) swap(revision uint64, by *target, modify func(*content)) (uint64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	last := s.history[len(s.history)-1]
	if revision != 0 && revision != last.revision {
		return 0, projector.ErrConflict
	}
	next := change{last.clone(), last.revision + 1, by}
	modify(&next.content)
	s.history = append(s.history, next)
	close(s.changed)
	s.changed = make(chan struct{})
	return next.revision, nil
}

func (s *store) takeFault() (conformance.Fault, *held) {
	s.mu.Lock()
	defer s.mu.Unlock()
	h := s.held
	s.held = nil
	return s.fault, h
}

func (s *store) Target(testing.TB) projector.Target { return &target{store: s} }

func (s *store) Read(testing.TB) conformance.Shown {
	now, _, _ := s.newest()
	return conformance.Shown{Sequence: now.sequence, Entries: now.clone().entries, Others: now.noise}
}

func (s *store) Write(_ testing.TB, c conformance.Change) {
	_, _ = s.swap(0, nil, func(o *content) { // it can't fail without a condition
		if c.Delete {
			*o = content{}
			return
		}
		o.exists = true
		for component, l := range c.Entries {
			delete(o.entries, component)
			if l != nil {
				o.entries[component] = *l
			}
		}
		if c.Sequence != 0 || c.Unfence {
			o.sequence = c.Sequence
		}
		if c.Noise != "" {
			o.noise = c.Noise
		}
	})
}

func (s *store) Fail(_ testing.TB, fault conformance.Fault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fault = fault
}

func (s *store) Hold(testing.TB) conformance.Held {
	h := &held{make(chan struct{}), make(chan struct{}), make(chan struct{})}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.held = h
	return conformance.Held{Reached: h.reached, Let: func() {
		if s.unhold(h) {
			return
		}
		close(h.let)
		<-h.done
	}}
}

func (s *store) unhold(h *held) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.held != h {
		return false
	}
	s.held = nil
	return true
}

// strike makes the held write, or only its answer, get lost, in turns.
func (s *store) strike(first int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.heldFault = []conformance.Fault{conformance.Applied, conformance.NotApplied}[(first+s.strikes)%2]
	s.strikes++
}

func (s *store) takeHeldFault() conformance.Fault {
	s.mu.Lock()
	defer s.mu.Unlock()
	fault := s.heldFault
	s.heldFault = conformance.NoFault
	return fault
}

func (s *store) Drop(testing.TB) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.drops++
	close(s.changed)
	s.changed = make(chan struct{})
}

// target keeps all promises, except the one that its store's bug breaks.
type target struct {
	store        *store
	perComponent bool // one object for each component
	cache        *change
	drops        int // as of the last read
}

func (t *target) PerComponent() bool { return t.perComponent }

func (t *target) hasBug(name string) bool { return t.store.bug == name }

func (t *target) Push(ctx context.Context, doc *projector.Document) (projector.Receipt, error) {
	if t.cache == nil || doc.Fresh && !t.hasBug("ignores Fresh") {
		now, _, _ := t.store.newest()
		t.cache = &now
	}
	was := *t.cache
	if was.sequence > doc.Sequence && !t.hasBug("ignores the fence") && (!t.hasBug("withdraws without the fence") || !withdraws(doc)) {
		receipt := projector.Receipt{Revision: was.revision}
		if t.hasBug("returns no revision with a refusal") {
			receipt.Revision = 0
		}
		return receipt, fmt.Errorf("%w: %d", projector.ErrSuperseded, was.sequence)
	}
	if was.exists && !t.hasBug("withdraws settled entries") {
		doc = doc.WithoutSettled(was.sequence)
	}
	changed := differing(was.content, doc)
	if t.isShown(was.content, doc, changed) {
		return projector.Receipt{Revision: was.revision}, nil
	}
	revision, err := t.write(ctx, was.revision, func(c *content) { t.modify(c, doc) })
	if err != nil {
		if !t.hasBug("reports an unknown outcome as success") || !errors.Is(err, projector.ErrUnknownOutcome) {
			t.cache = nil
			return projector.Receipt{}, err
		}
		return projector.Receipt{}, nil
	}
	next := was
	next.content = next.clone()
	next.revision = revision
	t.modify(&next.content, doc)
	t.cache = &next
	return projector.Receipt{Revision: revision, Wrote: true, Changed: changed}, nil
}

func withdraws(doc *projector.Document) bool {
	for _, e := range doc.Entries {
		if e.Leader == nil {
			return true
		}
	}
	return false
}

func differing(c content, doc *projector.Document) []string {
	var names []string
	for component, e := range doc.Entries {
		have, ok := c.entries[component]
		if ok != (e.Leader != nil) || ok && have.Session != e.Leader.Session {
			names = append(names, component)
		}
	}
	slices.Sort(names)
	return names
}

// isShown reports whether there is nothing to write.
func (t *target) isShown(c content, doc *projector.Document, changed []string) bool {
	switch {
	case t.hasBug("writes without a difference"):
		return false
	case t.hasBug("does not write the sequence"):
		return len(changed) == 0
	}
	return c.exists && len(changed) == 0 && c.sequence == doc.Sequence
}

func (t *target) modify(c *content, doc *projector.Document) {
	if t.hasBug("removes the rest of the object") {
		*c = content{entries: map[string]journal.LeaderInfo{}}
	}
	if t.hasBug("withdraws all entries") && withdraws(doc) {
		clear(c.entries)
	}
	c.exists, c.sequence = true, doc.Sequence
	for component, e := range doc.Entries {
		delete(c.entries, component)
		if e.Leader != nil {
			c.entries[component] = *e.Leader
		}
	}
}

var errBackend = errors.New("backend failure")

func (t *target) write(ctx context.Context, revision uint64, modify func(*content)) (uint64, error) {
	unknown := projector.ErrUnknownOutcome
	if t.hasBug("reports an unknown outcome as a failure") {
		unknown = errBackend
	}
	if t.hasBug("writes without a condition") {
		revision = 0
	}
	if t.hasBug("writes in two steps") {
		if _, err := t.store.swap(revision, t, func(c *content) { clear(c.entries) }); err != nil {
			return 0, err
		}
		revision = 0
	}
	fault, h := t.store.takeFault()
	if h != nil {
		return t.writeHeld(ctx, h, unknown, revision, modify)
	}
	switch fault {
	case conformance.NotApplied:
		return 0, errBackend
	case conformance.Applied:
		if _, err := t.store.swap(revision, t, modify); err != nil {
			return 0, err
		}
		return 0, unknown
	}
	return t.store.swap(revision, t, modify)
}

func (t *target) writeHeld(ctx context.Context, h *held, unknown error, revision uint64, modify func(*content)) (uint64, error) {
	type answer struct {
		revision uint64
		err      error
	}
	answers := make(chan answer, 1)
	close(h.reached)
	go func() {
		defer close(h.done)
		<-h.let
		fault := t.store.takeHeldFault()
		if fault == conformance.NotApplied {
			answers <- answer{err: t.lostAnswer(unknown)}
			return
		}
		revision, err := t.store.swap(revision, t, modify)
		if fault == conformance.Applied && err == nil {
			err = t.lostAnswer(unknown)
		}
		answers <- answer{revision, err}
	}()
	select {
	case a := <-answers:
		return a.revision, a.err
	case <-ctx.Done():
		return 0, unknown
	}
}

// lostAnswer returns the error of a write whose answer was lost.
func (t *target) lostAnswer(unknown error) error {
	switch {
	case t.hasBug("reports a lost answer as a failure"):
		return errBackend
	case t.hasBug("reports a lost answer as success"):
		return nil
	}
	return unknown
}

func (t *target) Read(ctx context.Context, components []string) ([]projector.Observation, error) {
	now, err := t.readStore(ctx)
	if err != nil {
		return nil, err
	}
	if t.hasBug("reads in another order") {
		components = slices.Sorted(slices.Values(components))
	}
	shown := make([]projector.Observation, len(components))
	for i, component := range components {
		shown[i] = projector.Observation{Component: component, Revision: now.revision, Sequence: now.sequence}
		if l, ok := now.entries[component]; ok {
			shown[i].Entry = &l
		}
	}
	return shown, nil
}

// readStore returns the newest revision. The first read after a broken
// connection fails.
func (t *target) readStore(ctx context.Context) (change, error) {
	now, drops, _ := t.store.newest()
	broken := t.drops != drops
	t.drops = drops
	switch {
	case ctx.Err() != nil && !t.hasBug("ignores the end of the context"):
		return change{}, context.Cause(ctx)
	case broken && !t.hasBug("returns an empty state after an error"):
		return change{}, errBackend
	case broken:
		return change{}, nil
	case t.hasBug("reads from the cache") && t.cache != nil:
		return *t.cache, nil
	case t.hasBug("reads no fence"):
		now.sequence = 0
	case t.hasBug("writes during a read"):
		_, _ = t.store.swap(0, t, func(c *content) { c.noise += "." }) // it can't fail without a condition
	}
	return now, nil
}

func (t *target) Watch(ctx context.Context, report func(projector.Observation) error) error {
	t.store.watches.Add(1)
	defer t.store.watches.Add(-1)
	defer t.leakIf("leaves a watch at its end")
	last, drops, changed, err := t.reportState(report)
	if err != nil {
		return err
	}
	for {
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		now, dropped, next := t.store.newest()
		changed = next
		if now.revision < last.revision && t.hasBug("resumes at a lost revision") {
			drops = dropped
		}
		if dropped != drops {
			t.leakIf("leaves a watch at a reconnect")
			if t.hasBug("does not reconnect") {
				<-ctx.Done()
				return context.Cause(ctx)
			}
			if last, drops, changed, err = t.reportState(report); err != nil {
				return err
			}
			continue
		}
		if last, err = t.reportChanges(last, report); err != nil {
			return err
		}
	}
}

func (t *target) leakIf(bug string) {
	if t.hasBug(bug) {
		t.store.watches.Add(1)
	}
}

// reportState reports a gap and then the present state.
func (t *target) reportState(report func(projector.Observation) error) (now change, drops int, changed <-chan struct{}, err error) {
	beforeGap, _, _ := t.store.newest()
	if !t.hasBug("reports no gap") {
		if err := report(projector.Observation{Gap: true}); err != nil && !t.hasBug("ignores errors of report") {
			return now, 0, nil, err
		}
	}
	now, drops, changed = t.store.newest()
	shown := now
	if t.hasBug("reads before the gap") {
		shown = beforeGap
	}
	err = t.observe(shown, report)
	if t.hasBug("ignores errors of report") {
		err = nil
	}
	return now, drops, changed, err
}

// reportChanges reports the changes after last, and returns the newest.
func (t *target) reportChanges(last change, report func(projector.Observation) error) (change, error) {
	t.store.mu.Lock()
	changes := slices.Clone(t.store.history)
	t.store.mu.Unlock()
	if t.hasBug("reports only the newest change") {
		changes = changes[len(changes)-1:]
	}
	for _, c := range changes {
		if c.revision <= last.revision {
			continue
		}
		if !c.exists {
			t.leakIf("leaves a watch at a deletion")
		}
		same := maps.EqualFunc(c.entries, last.entries, func(a, b journal.LeaderInfo) bool { return a.Session == b.Session })
		lowerFence := c.sequence < last.sequence && !t.hasBug("does not report a lower fence")
		last = c
		if c.by == t || same && !lowerFence && !t.hasBug("reports every change") {
			continue
		}
		if err := t.observe(c, report); err != nil {
			return last, err
		}
	}
	return last, nil
}

func (t *target) observe(c change, report func(projector.Observation) error) error {
	o := projector.Observation{Component: conformance.First, Revision: c.revision, Sequence: c.sequence}
	if l, ok := c.entries[conformance.First]; ok {
		o.Entry = &l
	} else if t.hasBug("does not report missing entries") {
		return nil
	}
	return report(o)
}
