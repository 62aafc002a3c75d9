package notify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/config"
)

const (
	// maxPending is the number of notifications at which a message is sent at once.
	maxPending = 5000
	// maxGroupWaits limits the delay of a message while news keeps coming.
	maxGroupWaits = 10

	// refreshInterval is how often an idle sender saves its position, and
	// repeats the active alerts to an Alertmanager.
	refreshInterval = time.Minute
)

// sender notifies one receiver during one period in which its instance is active.
type sender struct {
	*Notifier
	endpoint endpoint
	backlog  *backlog
	keeper   *keeper
	position position
	startEnd uint64 // the newest record at the start

	cursor      uint64         // the newest record that was read
	pending     []notification // up to the cursor
	first, last time.Time      // when the first and the last of them were found
	refreshAt   time.Time

	// own replaces the backlog while the receiver works and is too far behind for it.
	own     *feed
	ownNews []*notification

	rejected rejected
}

// run sends until ctx ends, or the journal fails.
func (s *sender) run(ctx context.Context) (err error) {
	if s.startEnd, err = s.opts.Log.Last(ctx); err != nil {
		return fmt.Errorf("find the end of the journal: %w", err)
	}
	s.cursor = s.position.Delivered
	for s.save(ctx); err == nil; {
		if err = s.step(ctx); errors.Is(err, errRepaired) {
			err = nil
			s.advance(ctx)
		}
	}
	return err
}

func (s *sender) step(ctx context.Context) (err error) {
	news, end, changed := s.backlog.after(s.cursor)
	if changed != nil {
		s.own, s.ownNews = nil, nil
	} else if news, end, err = s.catchUp(ctx, end); err != nil {
		return err
	}
	if isFull := s.take(news, end); isFull {
		return s.flush(ctx)
	}
	if changed == nil {
		return nil
	}

	var due <-chan time.Time
	if end >= s.startEnd { // else the rest of an unfinished message may be missing
		due = time.After(s.untilDue())
	}
	select {
	case <-changed:
		return nil
	case <-due:
		return s.act(ctx)
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// catchUp reads the next notifications from the journal, on the way to a sequence.
func (s *sender) catchUp(ctx context.Context, to uint64) (_ []*notification, end uint64, err error) {
	if s.own == nil {
		if s.own, err = openFeed(ctx, &s.opts, s.cursor, s.endpoint.wants); err != nil {
			return nil, 0, err
		}
	}
	if s.ownNews = newsAfter(s.ownNews, s.cursor); s.own.sequence() <= s.cursor {
		err = s.own.follow(ctx, new(sync.Mutex), func(found []*notification, end uint64) bool {
			s.ownNews = append(s.ownNews, found...)
			return end < to && len(s.ownNews) < maxPending
		})
	}
	return s.ownNews, s.own.sequence(), err
}

// take moves the cursor toward end, and reports whether a message is complete: it is full,
// or the same as an unfinished one.
func (s *sender) take(news []*notification, end uint64) (isFull bool) {
	if unfinished := s.position.Sending; s.cursor < unfinished && unfinished <= end {
		end, isFull = unfinished, true
	}
	for _, n := range news {
		switch {
		case n.Sequence > end || !s.endpoint.wants(n):
		case n.amends != 0:
			if i := slices.IndexFunc(s.pending, func(p notification) bool { return p.Sequence == n.amends }); i >= 0 {
				s.pending[i] = *n
				s.pending[i].Sequence = n.amends
			}
		default:
			if s.last = time.Now(); len(s.pending) == 0 {
				s.first = s.last
			}
			if s.pending = append(s.pending, *n); len(s.pending) >= maxPending {
				end, isFull = n.Sequence, true
			}
		}
	}
	s.cursor = max(s.cursor, end)
	return isFull
}

func (s *sender) untilDue() time.Duration {
	switch wait := time.Duration(s.opts.Settings.GroupWait); {
	case len(s.pending) > 0:
		return min(time.Until(s.last.Add(wait)), time.Until(s.first.Add(maxGroupWaits*wait)))
	case s.rejected.count > 0:
		return min(time.Until(s.rejected.retryAt), time.Until(s.refreshAt))
	}
	return time.Until(s.refreshAt)
}

// act sends the pending notifications, and then does the refresh if it is due.
func (s *sender) act(ctx context.Context) error {
	if err := s.flush(ctx); err != nil || time.Now().Before(s.refreshAt) {
		return err
	}
	s.refreshAt = time.Now().Add(refreshInterval)
	if s.endpoint.Kind != config.Alertmanager {
		return nil
	}
	// An Alertmanager forgets its alerts at a restart, and resolves those that are not repeated.
	return s.sendActiveAlerts(ctx, s.cursor)
}

// sendActiveAlerts sends those that were raised or unmuted up to a record.
func (s *sender) sendActiveAlerts(ctx context.Context, upTo uint64) error {
	active, err := s.backlog.activeAlerts(ctx, s.endpoint, upTo)
	if err != nil {
		return err
	}
	for part := range slices.Chunk(active, maxPending) {
		message := make([]notification, len(part))
		for i, n := range part {
			message[i] = *n
		}
		if err := s.deliver(ctx, message, func(context.Context, []notification, bool) error { return nil }); err != nil {
			return err
		}
	}
	s.position.OwesAlerts = false
	if len(active) > 0 && len(s.pending) == 0 {
		s.advance(ctx)
	}
	return nil
}

// flush delivers the pending notifications, if any, and moves the position.
func (s *sender) flush(ctx context.Context) error {
	if s.position.OwesAlerts && s.endpoint.Kind != config.Alertmanager { // which gets them with each refresh
		if err := s.sendActiveAlerts(ctx, s.position.Delivered); err != nil {
			return err
		}
	}
	if err := s.retryRejected(ctx); err != nil {
		return err
	}
	if len(s.pending) > 0 {
		s.position.Sending = s.cursor
		s.save(ctx)
		if err := s.deliver(ctx, s.pending, s.noteAnswer); err != nil {
			return err
		}
		s.pending = nil
	}
	s.advance(ctx)
	return nil
}

func (s *sender) advance(ctx context.Context) {
	p := &s.position
	if s.rejected.count > 0 {
		p.Delivered, p.Sending = s.rejected.first.Sequence-1, 0
		s.save(ctx)
		return
	}
	if p.Fault != "" {
		s.opts.Logger.InfoContext(ctx, "a receiver accepts its notifications again", "receiver", s.endpoint.Name)
	}
	*p = position{Delivered: s.cursor, Skipped: p.Skipped, SkippedAt: p.SkippedAt}
	s.save(ctx)
}

func (s *sender) save(ctx context.Context) { s.keeper.save(ctx, s.position) }
