package projector

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// A missed event can delay a repair, but not prevent it: every object is read in
// turn, and compared with what the view takes for its content. A difference is
// appended as the observation that the watch owes, so the same rules repair and
// report it. A comparison that finds nothing appends nothing.

const (
	defaultCompareEvery = 20 * time.Second

	// Objects are read a few at a time, since waking up costs more than a read.
	portionSize = 5
	maxPortions = 8 // in each [Config.CompareEvery]
)

// inTurn yields the objects round after round at an even pace, until ctx ends. It
// begins with a pause, since a takeover compares all of them by itself.
func (p *Projector) inTurn(ctx context.Context, list func() []Object) iter.Seq[Object] {
	return func(yield func(Object) bool) {
		sorted := func() (objects []Object) {
			p.Read(func(*view.View) { objects = list() })
			slices.SortFunc(objects, compareObjects)
			return objects
		}
		for pause := p.cfg.CompareEvery; sleep.For(ctx, pause); {
			objects := sorted()
			portions := (len(objects) + portionSize - 1) / portionSize
			pause = p.cfg.CompareEvery / time.Duration(min(max(portions, 1), maxPortions))
			for i, o := range objects {
				if i > 0 && i%portionSize == 0 && !sleep.For(ctx, pause) {
					return
				}
				if !yield(o) {
					return
				}
			}
		}
	}
}

// settleTime is what a write or a watch gets to explain a difference.
func (p *Projector) settleTime() time.Duration { return p.cfg.CompareEvery / 10 }

// settle waits for that, and then until the view has all stored records. It
// returns false if it can't tell, and the next round tries again.
func (p *Projector) settle(ctx context.Context) bool {
	if !sleep.For(ctx, p.settleTime()) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	last, err := p.cfg.Log.Last(ctx)
	return err == nil && p.Wait(ctx, last) == nil
}

// reconcileTargets runs while this instance acts. A backend that hangs holds up no other.
func (p *Projector) reconcileTargets(ctx context.Context) {
	p.spawn(func() { p.readWithheld(ctx) })
	for o := range p.inTurn(ctx, p.core.targetObjects) {
		p.spawn(func() { p.reconcile(ctx, o) })
	}
}

// readWithheld reads the objects of intents from a backup out of turn, as long as there are any.
// No push tells their content or starts their watch, and the route leader waits for it.
func (p *Projector) readWithheld(ctx context.Context) {
	var busy sync.Map // by target
	for {
		var unread map[targetKey]map[Object]bool
		var isAnyWithheld bool
		p.Read(func(*view.View) { unread, isAnyWithheld = p.core.unreadObjects() })
		for key, objects := range unread {
			if _, isBusy := busy.LoadOrStore(key, nil); !isBusy {
				p.spawn(func() {
					defer busy.Delete(key)
					p.readUnknown(ctx, objects)
				})
			}
		}
		if !isAnyWithheld || !sleep.For(ctx, p.settleTime()) {
			return
		}
	}
}

// unreadObjects returns the objects whose content is not known for an intent from a backup.
func (c *Core) unreadObjects() (unread map[targetKey]map[Object]bool, isAnyWithheld bool) {
	unread = map[targetKey]map[Object]bool{}
	for _, g := range c.view.Groups() {
		for name, component := range g.Components {
			isAnyWithheld = isAnyWithheld || component.IsWithheld()
			for spec := range g.UnreadTargets(component) {
				key := targetKey{g.Name, spec.Name}
				if unread[key] == nil {
					unread[key] = map[Object]bool{}
				}
				unread[key][c.targetObjectFor(g, spec, name)] = true
			}
		}
	}
	return unread, isAnyWithheld
}

// readUnknown records what the objects of one target show, where the view has no content that a reading could contradict.
// It stops at a read without news, so that a backend that is down gets only one. The random order lets no object block the rest.
func (p *Projector) readUnknown(ctx context.Context, objects map[Object]bool) {
	for o := range objects {
		found := p.differences(ctx, o)
		maps.DeleteFunc(found, func(_ string, d *difference) bool { return d.isUnused || d.known.Revision != 0 })
		if len(found) == 0 {
			return
		}
		for _, d := range found {
			p.recordDifference(ctx, o, d)
		}
	}
}

func (p *Projector) recordDifference(ctx context.Context, o Object, d *difference) {
	for _, r := range d.observations() {
		if err := p.reportObservation(ctx, o.Group, &d.spec, r); err != nil && ctx.Err() == nil {
			p.cfg.Logger.Error("failed to record the content of a target", "object", o, "error", err)
		}
	}
}

// isCompared reports whether the view has a state of a component in a target, or
// its first leader will be written there. Another journal may have that object.
func isCompared(spec *journal.Target, c *view.Component) bool {
	if t := c.Targets[spec.Name]; t != nil {
		return !t.Retired
	}
	return !spec.Observe && !spec.Guarded && spec.Shows(c.Name) && !c.HasEnded() && !c.FromObserver()
}

// targetObjects returns the objects to compare.
func (c *Core) targetObjects() []Object {
	objects := map[Object]bool{}
	for _, g := range c.view.Groups() {
		for i := range g.Targets {
			for name, component := range g.Components {
				if isCompared(&g.Targets[i], component) {
					objects[c.targetObjectFor(g, &g.Targets[i], name)] = true
				}
			}
		}
	}
	return slices.Collect(maps.Keys(objects))
}

// difference is a reading of one component that the view does not expect.
type difference struct {
	Reading
	spec  journal.Target
	known view.Target

	isUnused     bool   // the view has no state of it
	otherJournal string // which the object names
}

// reconcile records the differences of an object that last while the view learns
// nothing of it, and replaces a watch that has missed one.
func (p *Projector) reconcile(ctx context.Context, o Object) {
	restart, isWatched := p.runningWatches.Load(targetKey{o.Group, o.Target})
	first := p.differences(ctx, o)
	if len(first) == 0 || !p.settle(ctx) {
		return
	}

	hasMissed := false
	for name, d := range p.differences(ctx, o) {
		if before := first[name]; before == nil || !d.confirms(before) {
			continue
		}
		hasMissed = hasMissed || (d.isMissedChange() && d.otherJournal == "") // another's object may have no watch
		p.recordDifference(ctx, o, d)
	}

	// The repair goes first, or the new watch would report the same drift.
	if hasMissed && isWatched && sleep.For(ctx, p.settleTime()) {
		p.cfg.Logger.Warn("a watch has missed a change, and starts again", "object", o)
		(*restart.(*context.CancelFunc))()
	}
}

// differences reads an object, and returns what is news to the view, by component.
func (p *Projector) differences(ctx context.Context, o Object) (found map[string]*difference) {
	var newest uint64
	p.Read(func(*view.View) { found = p.core.knownContent(o) })
	if len(found) == 0 {
		return nil
	}
	readings := p.ReadTarget(ctx, o.Group, o.Target, slices.Sorted(maps.Keys(found)))

	p.Read(func(v *view.View) {
		found, newest = p.core.knownContent(o), v.Sequence()
		for i := range readings {
			readings[i].Sequence = readings[i].ownFence(v)
			if d := found[readings[i].Component]; d != nil && readings[i].Owner != "" {
				d.otherJournal = readings[i].otherOwner(v)
			}
		}
	})
	for _, r := range readings {
		d := found[r.Component]
		if d == nil {
			continue
		}
		stored := r.toEventData(o.Target)
		r.Entry, r.Sequence, r.Revision = stored.Entry, stored.Sequence, stored.Revision
		d.Reading = r
		if r.Outdated && !d.known.Due && !d.isUnused {
			p.postToLoop(ctx, func() { p.core.refresh(o.Group, o.Target, r.Component, false) })
		}
		if r.Error == "" && d.known.Permanent { // the watch may have missed that there is room again
			p.postToLoop(ctx, func() { p.core.retryRejected(o, r.Revision) })
		}
	}
	maps.DeleteFunc(found, func(_ string, d *difference) bool { return d.Component == "" || !d.isNews(newest) })
	return found
}

// knownContent returns a difference without a reading for each component of an
// object. There is none during a write, whose outcome will tell more.
func (c *Core) knownContent(o Object) map[string]*difference {
	g := c.view.Group(o.Group)
	if g == nil || g.TargetSpec(o.Target) == nil || c.isWriting(o) {
		return nil
	}
	spec, known := g.TargetSpec(o.Target), map[string]*difference{}
	for name, component := range componentsOf(g, spec, o) {
		if t := component.Targets[o.Target]; isCompared(spec, component) {
			known[name] = &difference{spec: *spec, known: *cmp.Or(t, &view.Target{}), isUnused: t == nil}
			known[name].known.Due = t != nil && t.Due && !component.IsWithheld() // no write will tell the content
		}
	}
	return known
}

func (c *Core) isWriting(o Object) bool {
	w := c.writers[o]
	return w != nil && (w.state == writerWriting || w.state == writerRecordingPush)
}

func (d *difference) isWritten() bool { return !d.spec.Observe && !d.spec.Guarded }

// isNews reports whether the view must learn of the reading. It is false once
// the view has, so that a lasting fault is recorded only once.
func (d *difference) isNews(newest uint64) bool {
	switch {
	case !d.isWritten(): // a lock expires at the same revision, and only its watch knows that
		return d.isMissedChange() && d.Revision != d.known.Revision
	case d.Error != "":
		return !d.known.Due && d.known.Revision != 0
	case d.hasNewOwner():
		return true
	case d.known.Revision == 0:
		return !d.known.Due && !d.isUnused
	case d.Sequence > newest, isLeftOutOfSync(&d.known):
		return d.Sequence != d.known.Fence || d.isMissedChange()
	}
	return d.isMissedChange()
}

// hasNewOwner ignores that this journal has put its name on an object, as after an upgrade.
func (d *difference) hasNewOwner() bool {
	return d.otherJournal != d.known.Owner && (d.otherJournal != "" || d.known.Owner != journal.Unnamed)
}

// isMissedChange reports whether the reading has a change that a watch must report.
func (d *difference) isMissedChange() bool {
	known := view.Intent{Leader: d.known.Entry}
	hasLostFence := d.Entry != nil && d.Sequence < d.known.Fence
	return d.Error == "" && (!known.Shown(d.Entry) || hasLostFence)
}

func (d *difference) confirms(before *difference) bool {
	return d.known.Revision == before.known.Revision && (d.Error == "") == (before.Error == "")
}

// observations returns what to append. Another system's object is left to its
// watch, which also knows the state of the lock.
func (d *difference) observations() []Reading {
	gap := Reading{Observation: Observation{Component: d.Component, Gap: true}, Error: d.Error}
	switch {
	case !d.isWritten():
		return nil
	case d.Error != "":
		return []Reading{gap}
	case d.Revision <= d.known.Revision: // after a restore; the view takes a lower one only after a gap
		return []Reading{gap, d.Reading}
	}
	return []Reading{d.Reading}
}
