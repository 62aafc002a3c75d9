package projector

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/leadership-journal/journald/internal/lib/ending"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// Deleting an object ends its clients' watches, keeps the pods that mount it from starting, and frees it for
// another journal. So it takes evidence that the component will not return, which a stop is not (rule Cleanup).
//
// The object is removed by its writer, so a removal never overlaps the write of a new leader. The
// grace period keeps the fence for late writes. It begins anew with each takeover, and so with an upgrade.

// Remover is a [Target] that can delete the object of one component.
type Remover interface {
	// Remove stops watching the object of doc until the next push, and deletes it.
	// An object stays, with [ErrShared], if it shows a leader, holds somebody else's
	// data, or is not admitted by [Document.Admit]. Other errors are those of a push.
	Remove(ctx context.Context, doc *Document) error
}

// ErrShared means that an object was not deleted, because it is not this journal's alone.
var ErrShared = errors.New("somebody else may have created or changed it")

// isOverForGood reports whether an operator has forgotten a component, or it is a job that Flink no longer has.
func (c *Core) isOverForGood(g *view.Group, component *view.Component) bool {
	if ending.IsForget(c.endOf(component).data) {
		return true
	}
	// A JobManager that stops ends its jobs too, and the next one recovers them.
	dispatcher := g.Components[ending.Dispatcher]
	if !component.HasEnded() || !policy.IsTemporary(component.Name) || dispatcher == nil {
		return false
	}
	state, _ := g.Availability(dispatcher)
	return state == view.Led || c.isClusterRemoved(g, dispatcher)
}

func (c *Core) isClusterRemoved(g *view.Group, dispatcher *view.Component) bool {
	d, ok := c.endOf(dispatcher).data.(*journal.Withdraw)
	switch {
	case !ok:
		return false
	case d.Decision == nil: // by an operator, or by Flink when it deletes its HA data
		return d.Ends
	}
	// Neither a goodbye nor a scale to zero has ended the election, so the guarded ConfigMap was deleted.
	return !d.Ends && !g.FollowsWorkload(dispatcher)
}

// retireObjects counts the grace period, and wakes the writers that have something to delete or to give up.
func (c *Core) retireObjects(w *withdrawal) {
	g, component, now := w.group, w.component, c.lapses.clock.own
	if !c.isOverForGood(g, component) {
		w.overSince, w.isRemovable = time.Time{}, false
		return
	}
	w.overSince = cmp.Or(w.overSince, now)
	w.isRemovable = c.opts.removeAfter != 0 && now.Sub(w.overSince) >= c.opts.removeAfter

	for i := range g.Targets {
		spec := &g.Targets[i]
		if !ending.IsInUse(spec, component) {
			continue
		}
		switch o, t := c.targetObjectFor(g, spec, component.Name), component.Targets[spec.Name]; {
		case o.Component != "" && c.isRetiring(spec, component):
			c.wakeWriter(o)
		case ending.IsForget(w.data) && t.State == view.Unclear && !t.Due: // a write shows whether the right to read is gone
			c.verifyObject(o, component).bypassCache = true
		}
	}
}

// isRetiring reports whether a component's own object is due for removal. The
// slices of a Service belong to the Service, and go with it.
func (c *Core) isRetiring(spec *journal.Target, component *view.Component) bool {
	if !c.endOf(component).isRemovable || c.view.Owner() == "" || !ending.IsInUse(spec, component) || isService(*spec) {
		return false
	}
	t := component.Targets[spec.Name]
	return t.Pushed == component.Intent.Sequence && c.lapses.clock.log.Sub(t.LastPush()) >= c.opts.removeAfter
}

// isLastPush reports whether journald is done with a component's object after a write with this result. Nobody will
// repair a target for a forgotten component, whose namespace may be gone, so a refusal must not page for ever.
func (c *Core) isLastPush(doc *Document, component *view.Component, err error) bool {
	if errors.Is(err, ErrPermanent) || errors.Is(err, ErrSuperseded) {
		return doc.retires || (c.view.Owner() != "" && ending.IsForget(c.endOf(component).data))
	}
	return doc.retires && err == nil
}

// retire makes sure that an object shows no leader, and removes it. A refused
// removal is no failure, since an empty object misleads nobody.
func retire(ctx context.Context, target Target, doc *Document) (Receipt, error) {
	receipt, err := target.Push(ctx, doc)
	remover, ok := target.(Remover)
	if err != nil || !ok {
		return receipt, err
	}
	if err = remover.Remove(ctx, doc); errors.Is(err, ErrPermanent) || errors.Is(err, ErrShared) {
		receipt.keptBy, err = err, nil
	}
	return receipt, err
}
