package projector

import (
	"context"
	"time"

	"github.com/leadership-journal/journald/internal/lib/retry"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// This file spares the built-in bucket the reads and writes that would hold up many components.

// StoredEntry is the value of a key in the built-in bucket. Its Entry is zero if the value is not valid.
type StoredEntry struct {
	Group, Component string
	Entry
}

// ScanLeaders reads the whole built-in bucket, and passes its keys to visit in portions.
type ScanLeaders func(ctx context.Context, visit func([]StoredEntry)) error

const (
	// newsRecords is the number of newest records whose components are compared at a takeover
	// without waiting for the scan. The last instance may not have published them.
	newsRecords = 2000

	// confirmWait is how long the bucket is not told of a grant in a batch. The confirmation
	// normally follows by then, and one write shows both.
	confirmWait = time.Second
)

// verifyBucket makes the writers compare the keys of a group, for which isDue returns true.
func (c *Core) verifyBucket(g *view.Group, isDue func(*view.Component) bool) {
	if !c.opts.Leaders {
		return
	}
	for name, component := range g.Components {
		if isDue(component) {
			c.verifyObject(Object{Group: g.Name, Component: name}, component)
		}
	}
}

// isCheckedAtTakeover reports whether the key of a component is not left to the scan.
func (c *Core) isCheckedAtTakeover(component *view.Component) bool {
	return !c.scansBucket || component.Shown+newsRecords > c.takeoverSequence
}

// bucketChanged wakes the writer of a key that has to show the change of a record.
func (c *Core) bucketChanged(r *journal.Record, component *view.Component) {
	o := Object{Group: r.Event.Group, Component: component.Name}
	d, isGrant := r.Event.Data.(*journal.Grant)
	keepsLeader := component.Intent == nil || component.Intent.Sequence != r.Sequence
	if !isGrant || d.Decision == nil || d.Seen == 0 || !keepsLeader || c.writers[o] != nil {
		c.objectChanged(o)
		return
	}
	c.writers[o] = &writer{object: o, needsAnotherWrite: true, hasChange: true}
	c.sleepUntilRetry(c.writers[o], c.view.Time().Add(confirmWait))
}

// CompareBucket has all keys of the built-in bucket compared with the view, if this instance
// acts. Call it when the connection to NATS is back, since the bucket has no watch.
func (p *Projector) CompareBucket(ctx context.Context) {
	if p.cfg.ScanLeaders != nil && p.Status().Active {
		p.scanBucket(ctx)
	}
}

// scanBucket reads the whole bucket, and has the keys corrected that differ from the view.
func (p *Projector) scanBucket(ctx context.Context) {
	for range retry.Backoff(ctx, minLogRetry, maxLogRetry) {
		if p.tryScan(ctx) {
			return
		}
	}
}

func (p *Projector) tryScan(ctx context.Context) (ok bool) {
	isShown := map[*view.Component]bool{}
	visit := func(entries []StoredEntry) {
		p.Read(func(v *view.View) {
			for _, e := range entries {
				if g := v.Group(e.Group); g != nil && g.Components[e.Component] != nil {
					c := g.Components[e.Component]
					isShown[c] = e.shows(new(bucketEntry(g, c)), v.Sequence())
				} else if v.DelistAfter() != 0 {
					p.queueDrop(e.Group, e.Component, v.Sequence())
				}
			}
		})
	}
	err := p.cfg.ScanLeaders(ctx, visit)
	if err == nil {
		p.postToLoop(ctx, func() { p.core.bucketScanned(isShown) })
	} else if ctx.Err() == nil {
		p.cfg.Logger.Warn("failed to read the bucket of leaders", "error", err)
	}
	return err == nil
}

func (c *Core) bucketScanned(isShown map[*view.Component]bool) {
	if !c.active {
		return
	}
	for _, g := range c.view.Groups() {
		for name, component := range g.Components {
			if !isShown[component] && component.Shown != 0 {
				c.verifyAfresh(Object{Group: g.Name, Component: name}, component)
			}
		}
	}
}
