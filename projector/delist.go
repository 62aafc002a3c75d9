package projector

import (
	"context"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/lib/retry"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/alive"
	"github.com/leadership-journal/journald/view"
)

// DropLeader removes the key of a component from the built-in bucket, unless it shows a
// record after upTo.
type DropLeader func(ctx context.Context, group, component string, upTo uint64) error

func (c *Core) isConfigured(group string) bool {
	_, ok := c.opts.Settings.Groups[group]
	return ok
}

// delist drops what the core has about the subject of an applied [journal.Forget].
func (c *Core) delist(d *journal.Forget, result view.Result) {
	g := result.Group
	delete(c.unusualStates, result.Component)
	for _, name := range d.Candidates {
		key := candidateKey{g.Name, name}
		delete(c.leases.heartbeats, key)
		delete(c.lapses.renewals, alive.Key{Group: g.Name, Candidate: name})
		for _, lease := range c.leases.leases[key] {
			c.leases.checkSoon(lease)
		}
	}
	for i := 0; i < len(g.Targets) && result.Component != nil; i++ {
		o := Object{Group: g.Name, Target: g.Targets[i].Name, Component: result.Component.Name}
		if w := c.writers[o]; w != nil && w.state == writerIdle {
			delete(c.writers, o)
		}
	}
	if g.IsDelisted() && c.active {
		c.needsPolicyCheck[g.Name] = true // it may just have entered the configuration
	}
}

// delistAfter returns the time for a takeover.
func (p *Projector) delistAfter() time.Duration {
	if p.cfg.DelistAfter == nil {
		return 0
	}
	return p.cfg.DelistAfter()
}

// isLeftover reports whether an observation is of an object that a delisted component has left
// behind with its fence. Recording it would bring the component back at each takeover.
func (p *Projector) isLeftover(group string, o *Observation) (is bool) {
	p.Read(func(v *view.View) {
		g := v.Group(group)
		is = g != nil && o.Component != "" && g.Components[o.Component] == nil && o.Entry == nil && o.Sequence != 0 && o.Sequence < g.Forgot
	})
	return is
}

// keyDrops has the keys that are to leave the bucket. It need not outlast the
// process, since the scan after a takeover finds them again.
type keyDrops struct {
	mu    sync.Mutex
	keys  []StoredEntry // with the sequence up to which each is delisted
	added chan struct{}
}

func (p *Projector) queueDrop(group, component string, upTo uint64) {
	if p.cfg.DropLeader == nil {
		return
	}
	p.drops.mu.Lock()
	defer p.drops.mu.Unlock()
	p.drops.keys = append(p.drops.keys, StoredEntry{Group: group, Component: component, Entry: Entry{Sequence: upTo}})
	select {
	case p.drops.added <- struct{}{}:
	default:
	}
}

// dropKeys removes one key at a time, so that it never holds up the writes of leaders.
func (p *Projector) dropKeys(ctx context.Context) {
	for {
		select {
		case <-p.drops.added:
		case <-ctx.Done():
			return
		}
		p.drops.mu.Lock()
		keys := p.drops.keys
		p.drops.keys = nil
		p.drops.mu.Unlock()
		for i := 0; i < len(keys) && ctx.Err() == nil; i++ {
			p.dropKey(ctx, &keys[i])
		}
	}
}

func (p *Projector) dropKey(ctx context.Context, key *StoredEntry) {
	for wait := range retry.Backoff(ctx, minLogRetry, time.Minute) {
		attempt, cancel := context.WithTimeout(ctx, storeTimeout)
		err := p.cfg.DropLeader(attempt, key.Group, key.Component, key.Sequence)
		if cancel(); err == nil || ctx.Err() != nil {
			return
		}
		p.cfg.Logger.Warn("failed to remove a delisted component from the bucket of leaders", "error", err, "retryIn", wait)
	}
}
