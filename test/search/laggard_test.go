package search

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/leadership-journal/journald/internal/sim"
	"github.com/leadership-journal/journald/projector"
)

// A second target that misses a change of leader goes on showing the former one. That must mislead no journal.

const laggardName = "laggard"

// gatedLaggard is that target. Only journald changes it, so its watch reports only what it finds at its start.
type gatedLaggard struct {
	*sim.Target
	*instance
}

func (t gatedLaggard) Push(ctx context.Context, doc *projector.Document) (receipt projector.Receipt, err error) {
	if ctx.Err() != nil {
		return receipt, ctx.Err()
	}
	stopped := t.pass(&step{kind: writing, text: t.name + " writes to the second target", run: func() {
		if receipt, err = t.Target.Push(t.world.ctx, doc); receipt.Wrote {
			t.world.note(laggardName, "", t.Show().Sequence)
		}
	}})
	return receipt, errors.Join(stopped, err)
}

// Watch has a gate, so that it does not race the watch of the first target.
func (t gatedLaggard) Watch(ctx context.Context, report func(projector.Observation) error) error {
	if err := t.pass(&step{kind: writing, text: t.name + " reads the second target"}); err != nil {
		return err
	}
	return t.Target.Watch(ctx, report)
}

func lagsFor(pause, d time.Duration) act {
	return act{pause, fmt.Sprint("The second target fails all writes for ", d), func(w *world) {
		w.disturbFor(d)
		w.laggard.Refuse(errors.New("the backend is unavailable"))
		w.soon(d, "The second target works again", func() { w.laggard.Refuse(nil) })
	}}
}

// isLagging reports whether the second target does not show a term.
func (j *judge) isLagging(t *term) bool {
	if !j.hasLaggard {
		return false
	}
	entry := j.laggard.Show().Entries[t.lock.component]
	return entry == nil || j.termOf(entry.Session) != t
}
