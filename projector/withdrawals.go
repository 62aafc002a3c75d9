package projector

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/lib/ending"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// What follows the removal of an address depends on who has removed it, and why. The view has
// only the sequence of that record, so the active instance keeps the record's content until
// nothing is left to do. After a takeover it reads the record from the journal, and deletes nothing until it has.

// withdrawal is the record that has left a component without an address.
type withdrawal struct {
	group     *view.Group
	component *view.Component
	sequence  uint64
	data      journal.Data // nil until it is read
	sentAt    time.Time

	overSince   time.Time // by this instance's own clock; zero unless [Core.isOverForGood]
	isRemovable bool      // that has lasted for the grace period

	hasSettledTerm bool // see [Core.settleOpenTerm]
}

// noteWithdrawal is called with each record about a component.
func (c *Core) noteWithdrawal(g *view.Group, component *view.Component, r *journal.Record) {
	if i := component.Intent; c.reviewsWithdrawals && i != nil && i.Leader == nil && i.Sequence == r.Sequence {
		c.withdrawals[i.Sequence] = &withdrawal{group: g, component: component, sequence: i.Sequence, data: r.Event.Data, sentAt: r.Event.Time}
		c.settleOpenTerm(c.withdrawals[i.Sequence]) // at once, or an agent's return would resume a term without an address
	}
}

// noteWithdrawals adds the earlier ones of a group, whose records have to be read.
func (c *Core) noteWithdrawals(g *view.Group) {
	for _, component := range g.Components {
		if i := component.Intent; c.reviewsWithdrawals && i != nil && i.Leader == nil && c.withdrawals[i.Sequence] == nil {
			c.withdrawals[i.Sequence] = &withdrawal{group: g, component: component, sequence: i.Sequence}
		}
	}
}

// endOf returns the withdrawal of an election that has ended, and otherwise the zero value.
func (c *Core) endOf(component *view.Component) withdrawal {
	if i := component.Intent; i != nil && component.HasEnded() && c.withdrawals[i.Sequence] != nil {
		return *c.withdrawals[i.Sequence]
	}
	return withdrawal{}
}

// followWithdrawals runs while this instance acts.
func (p *Projector) followWithdrawals(ctx context.Context) {
	for goesOn := true; goesOn; goesOn = sleep.For(ctx, p.cfg.CompareEvery/4) {
		records, err := p.readWithdrawals(ctx)
		if err != nil && ctx.Err() == nil {
			p.cfg.Logger.Warn("failed to read why an election has ended, so its objects stay for now", "error", err)
		}
		p.postToLoop(ctx, func() { p.core.reviewWithdrawals(records) })
	}
}

// readWithdrawals returns some of the records that the core lacks. The newest come first, since old ones may need the archive.
func (p *Projector) readWithdrawals(ctx context.Context) (records []journal.Record, _ error) {
	const recordsAtOnce = 200
	log, canRead := p.cfg.Log.(interface {
		Read(ctx context.Context, from uint64, limit int) ([]journal.Record, error)
	})
	var unread []uint64
	p.Read(func(*view.View) {
		for sequence, w := range p.core.withdrawals {
			if canRead && w.data == nil && (w.component.HasEnded() || w.hasLeftTermOpen()) && !w.isObsolete() {
				unread = append(unread, sequence)
			}
		}
	})
	slices.Sort(unread)

	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	for _, sequence := range slices.Backward(unread[max(len(unread)-recordsAtOnce, 0):]) {
		found, err := log.Read(ctx, sequence, 1)
		if err != nil {
			return records, fmt.Errorf("read record %d: %w", sequence, err)
		}
		records = append(records, found...)
	}
	return records, nil
}

// reviewWithdrawals takes the records that were read, and starts what is due.
func (c *Core) reviewWithdrawals(read []journal.Record) {
	for i := range read {
		if w := c.withdrawals[read[i].Sequence]; w != nil {
			w.data, w.sentAt = read[i].Event.Data, read[i].Event.Time
		}
	}
	maps.DeleteFunc(c.withdrawals, func(_ uint64, w *withdrawal) bool { return w.isObsolete() })
	for _, w := range c.withdrawals {
		c.retireObjects(w)
		c.settleOpenTerm(w)
	}
}

// isObsolete reports whether nothing depends on the withdrawal any more. The jobs of a cluster depend on that of its dispatcher.
func (w *withdrawal) isObsolete() bool {
	c := w.component
	if c.IsDelisted() || c.Intent.Sequence != w.sequence {
		return true
	}
	return c.Term == nil && c.Name != ending.Dispatcher && !ending.HasObjects(w.group.Targets, c)
}
