package notify

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/snapshot"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

var errEnough = errors.New("enough records were read")

// openFeed returns a feed of the wanted notifications after a record.
func openFeed(ctx context.Context, opts *Options, after uint64, wants func(*notification) bool) (*feed, error) {
	start, err := opts.Snapshots.View(ctx, func(s snapshot.Snapshot) bool { return s.Sequence <= after })
	if errors.Is(err, api.ErrLost) {
		start, err = view.New(), nil // follow gets past the loss
	}
	if err != nil {
		return nil, fmt.Errorf("read a snapshot: %w", err)
	}
	f := &feed{opts: opts, wants: wants, after: after}
	f.startAt(start)
	return f, nil
}

// follow passes on the notifications of each batch of records, and its last sequence, until use
// returns false. It holds the lock while it changes the feed.
func (f *feed) follow(ctx context.Context, lock sync.Locker, use func([]*notification, uint64) bool) error {
	step := func(advance func() ([]*notification, error)) error {
		lock.Lock()
		defer lock.Unlock()
		found, err := advance()
		if err == nil && !use(found, f.sequence()) {
			return errEnough
		}
		return err
	}
	for {
		err := f.opts.Log.Follow(ctx, f.sequence()+1, func(batch []journal.Record) error {
			return step(func() ([]*notification, error) { return f.addAll(ctx, batch) })
		})
		if errors.Is(err, api.ErrLost) {
			err = step(func() ([]*notification, error) { return f.skipLoss(ctx) })
		}
		if errors.Is(err, errEnough) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("follow the journal: %w", err)
		}
	}
}

// skipLoss goes on at the next snapshot, since an operator has accepted that the next records are lost.
// It returns the alerts that were raised or unmuted in between and are still active.
func (f *feed) skipLoss(ctx context.Context) ([]*notification, error) {
	snapshots, err := f.opts.Snapshots.List(ctx)
	if err != nil {
		return nil, err
	}
	from := f.sequence()
	for _, next := range snapshots {
		if next.Sequence <= from {
			continue
		}
		v, err := f.opts.Snapshots.View(ctx, func(s snapshot.Snapshot) bool { return s.Sequence == next.Sequence })
		if err != nil && !errors.Is(err, api.ErrLost) {
			return nil, err
		}
		if err == nil && v.Sequence() > from {
			f.opts.Logger.WarnContext(ctx, "the notifications of lost records are skipped", "after", from, "upTo", v.Sequence())
			isKnown := map[uint64]bool{}
			for _, n := range f.allOpenAlerts() {
				isKnown[n.Sequence] = true
			}
			f.startAt(v)
			return f.activeAlerts(ctx, func(n *notification) bool {
				return !isKnown[n.Sequence] && (n.Sequence > f.after || f.after <= from) && f.wants(n)
			})
		}
	}
	return nil, fmt.Errorf("no snapshot follows record %d: %w", from, api.ErrLost)
}
