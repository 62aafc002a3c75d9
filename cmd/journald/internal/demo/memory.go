package demo

import (
	"context"
	"fmt"

	"github.com/leadership-journal/journald/internal/node"
	"github.com/leadership-journal/journald/internal/sim"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// memoryTarget stands in for a backend. The built-in bucket can't, since it has no watch that would notice an erased entry.
type memoryTarget struct {
	object  sim.Target
	watches chan func(projector.Observation) error // has the projector's watch of the object
}

func inMemory() Stage {
	m := &memoryTarget{watches: make(chan func(projector.Observation) error, 1)}
	m.object.Watched = func(report func(projector.Observation) error) {
		select {
		case <-m.watches: // it has ended
		default:
		}
		m.watches <- report
	}
	return Stage{
		Intro: "A real journald runs in this process, and the demo plays two services. " +
			"The target is an object in memory, in place of a ConfigMap or a znode.",
		Targets: []Target{m},
		Configure: func(c *node.Config) {
			c.AdjustProjector = func(_ *node.Node, p *projector.Config) {
				p.Connect = func(string, journal.Target) (projector.Target, error) { return &m.object, nil }
			}
		},
	}
}

func (m *memoryTarget) Spec() journal.Target { return journal.Target{Name: "target", Kind: "memory"} }

func (m *memoryTarget) Read(_ context.Context, component string) (Reading, error) {
	state := m.object.Show()
	return readingOf(state.Observation(component)), nil
}

func (m *memoryTarget) Erase(ctx context.Context, component string) (Reading, error) {
	select {
	case report := <-m.watches:
		m.object.Change(func(s *sim.State) { s.Set(component, nil) })
		state := m.object.Show()
		erased := state.Observation(component)
		return readingOf(erased), report(erased)
	case <-ctx.Done():
		return Reading{}, fmt.Errorf("wait for a watch: %w", ctx.Err())
	}
}

func readingOf(o projector.Observation) Reading {
	r := Reading{Version: fmt.Sprint("version ", o.Revision)}
	if o.Entry != nil {
		r.Address = o.Entry.Address
	}
	return r
}
