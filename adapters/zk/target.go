package zk

import (
	"context"
	"fmt"
	"sync"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// target implements [projector.Target] for ZooKeeper. It publishes the leader
// of each component of a group in its own znode.
//
// It routes each call to the [object] of the component. Components need not be
// configured in advance: the first use of one adds its object, and a running
// Watch picks that up.
type target struct {
	client *Client
	group  string
	spec   journal.Target

	parentACLs openParentACLWarning

	mu          sync.Mutex
	objects     map[string]*object // by component
	objectAdded chan struct{}      // closed and replaced when an object is added
}

// PerComponent implements [projector.Target].
func (*target) PerComponent() bool { return true }

// object returns the object for a component. The first call for a component
// adds it. If the name of the component is not valid in ZooKeeper, it returns
// an error.
func (t *target) object(component string) (*object, error) {
	if err := validateComponent(component); err != nil {
		return nil, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	o := t.objects[component]
	if o == nil {
		o = newObject(t, component)
		t.objects[component] = o
		close(t.objectAdded)
		t.objectAdded = make(chan struct{})
	}
	return o, nil
}

// allObjects returns the objects, and a channel that is closed when another one
// is added.
func (t *target) allObjects() ([]*object, <-chan struct{}) {
	t.mu.Lock()
	defer t.mu.Unlock()
	objects := make([]*object, 0, len(t.objects))
	for _, o := range t.objects {
		objects = append(objects, o)
	}
	return objects, t.objectAdded
}

// Push implements [projector.Target]. Each component has its own object, so a
// document has at most one entry.
func (t *target) Push(ctx context.Context, doc *projector.Document) (projector.Receipt, error) {
	if t.spec.Observe {
		return projector.Receipt{}, fmt.Errorf("%w: target %s is only observed",
			projector.ErrPermanent, t.spec.Name)
	}

	component := doc.Component
	for name := range doc.Entries {
		component = name
	}
	o, err := t.object(component)
	if err != nil {
		return doc.RejectAll(err), nil
	}
	receipt, err := o.push(ctx, doc)
	if err != nil {
		return receipt, fmt.Errorf("%s: %w", o.path, err)
	}
	return receipt, nil
}

// Read implements [projector.Target].
func (t *target) Read(ctx context.Context, components []string) ([]projector.Observation, error) {
	s, err := t.client.session(ctx)
	if err != nil {
		return nil, err
	}
	defer s.suspendReadBatching()()
	if err := s.syncWithLeader(ctx); err != nil {
		return nil, err
	}

	observations := make([]projector.Observation, 0, len(components))
	for _, component := range components {
		if validateComponent(component) != nil { // the name is not valid in ZooKeeper, so there is no such node
			observations = append(observations, projector.Observation{Component: component})
			continue
		}
		o := newObject(t, component)
		v, err := o.read(ctx, s)
		if err != nil {
			return nil, classifyReadError(err)
		}
		l := o.leadershipInVersion(v)
		if l.entry != nil { // after a restore no push starts its watch
			if _, err := t.object(component); err != nil {
				return nil, err
			}
		}
		observation := l.observation(component)
		observation.Outdated = o.checkRights(ctx, s, v) != nil // the push reports the cause
		observations = append(observations, observation)
	}
	return observations, nil
}

func (l *leadership) observation(component string) projector.Observation {
	return projector.Observation{
		Component:    component,
		Revision:     l.revision,
		Sequence:     l.sequence,
		Owner:        l.owner,
		Entry:        l.entry,
		Participants: l.participants,
		LatchNode:    l.latchNode,
	}
}

// Watch implements [projector.Target].
//
// Changes may be missed between two sessions, so each session begins by
// reporting a gap, followed by the current state. One gap covers all objects,
// which keeps the number of journal records after a reconnect low.
func (t *target) Watch(ctx context.Context, report func(projector.Observation) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	// The objects are watched concurrently. Serialize their reports, and stop
	// all watches at the first error.
	var reporting sync.Mutex
	serialReport := func(o projector.Observation) {
		reporting.Lock()
		defer reporting.Unlock()
		if ctx.Err() != nil {
			return
		}
		if err := report(o); err != nil {
			cancel(err)
		}
	}

	for {
		s, err := t.waitForSession(ctx, serialReport)
		if err != nil {
			return err
		}
		t.watchSession(ctx, s, serialReport)
	}
}

// waitForSession waits for a connection. If this takes long, it reports a gap,
// because the last known state may be wrong.
func (t *target) waitForSession(
	ctx context.Context, report func(projector.Observation),
) (*session, error) {
	bounded, cancel := context.WithTimeout(ctx, gapReportDelay)
	defer cancel()
	s, err := t.client.waitForSyncedSession(bounded)
	timedOut := bounded.Err() != nil && ctx.Err() == nil
	if !timedOut {
		return s, err
	}

	report(projector.Observation{Gap: true})
	return t.client.waitForSyncedSession(ctx)
}

// watchSession reports a gap, the state of all objects, and then all changes
// until the connection is lost. It also watches objects that are added later,
// by the first push for a component.
func (t *target) watchSession(ctx context.Context, s *session, report func(projector.Observation)) {
	report(projector.Observation{Gap: true})

	// The watchers stop when either the session or ctx ends.
	sessionCtx, cancel := context.WithCancel(s.ctx)
	defer context.AfterFunc(ctx, cancel)()
	var watchers sync.WaitGroup
	defer watchers.Wait()
	defer cancel()

	newObject(t, componentPlaceholder).renewACLs(sessionCtx, s) // of the directories for future components

	var watched sync.Map // its keys are objects
	for {
		objects, added := t.allObjects()
		for _, o := range objects {
			if _, isWatched := watched.LoadOrStore(o, nil); !isWatched {
				w := &watcher{object: o, session: s, report: report}
				watchers.Go(func() {
					defer watched.Delete(o)
					o.renewACLs(sessionCtx, s)
					o.watches.Run(sessionCtx, w.run)
				})
			}
		}

		select {
		case <-added:
		case <-sessionCtx.Done():
			return
		}
	}
}
