package notify

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/leadership-journal/journald/archive"
	"github.com/leadership-journal/journald/config"
	"github.com/leadership-journal/journald/internal/lib/retry"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
)

const (
	// maxPending is the number of notifications at which a message is sent at once.
	maxPending = 5000
	// maxGroupWaits limits the delay of a message while news keeps coming.
	maxGroupWaits = 10

	// refreshInterval is how often an idle sender saves its position, and
	// repeats the active alerts to an Alertmanager.
	refreshInterval = time.Minute

	minRetryWait, maxRetryWait = 250 * time.Millisecond, time.Minute
)

// sender notifies one receiver during one period in which its instance is active.
type sender struct {
	*Notifier
	endpoint endpoint
	feed     *feed
	position position
	backlog  uint64 // the newest record at the start

	pending     []notification // of the records after position.Delivered
	first, last time.Time      // when the first and the last of them were found
	refreshAt   time.Time
}

// run sends until ctx ends, or the journal or the bucket fails.
func (s *sender) run(ctx context.Context) error {
	if err := s.resume(ctx); err != nil {
		return err
	}

	ctx, cancel := context.WithCancelCause(ctx)
	var follower sync.WaitGroup
	defer follower.Wait()
	defer cancel(nil)
	batches, from := make(chan []journal.Record), s.feed.sequence()+1
	follower.Go(func() {
		cancel(s.opts.Log.Follow(ctx, from, func(batch []journal.Record) error {
			select {
			case batches <- batch:
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		}))
	})

	for {
		var err error
		select {
		case batch := <-batches:
			err = s.read(ctx, batch)
		case <-s.due():
			err = s.act(ctx)
		case <-ctx.Done():
			err = fmt.Errorf("follow the journal: %w", context.Cause(ctx))
		}
		if err != nil {
			return err
		}
	}
}

// resume loads the position, and the newest snapshot that is not after it.
func (s *sender) resume(ctx context.Context) (err error) {
	p := &s.position
	if *p, err = s.positions.load(ctx, s.endpoint.Name); err != nil {
		return err
	}
	if s.backlog, err = s.opts.Log.Last(ctx); err != nil {
		return fmt.Errorf("find the end of the journal: %w", err)
	}
	// The journal is shorter than the position if it alone was restored from a backup.
	p.Delivered, p.Sending = min(p.Delivered, s.backlog), min(p.Sending, s.backlog)

	start, err := s.opts.Archive.View(ctx, func(snapshot archive.Snapshot) bool { return snapshot.Sequence <= p.Delivered })
	if err != nil {
		return fmt.Errorf("read a snapshot: %w", err)
	}
	s.feed = newFeed(s.endpoint, s.opts.Log, start, p.Delivered)
	return s.save(ctx)
}

func (s *sender) read(ctx context.Context, batch []journal.Record) error {
	for i := range batch {
		found, err := s.feed.add(ctx, &batch[i])
		if err != nil {
			return err
		}
		if len(found) > 0 {
			if s.last = time.Now(); len(s.pending) == 0 {
				s.first = s.last
			}
			s.pending = append(s.pending, found...)
		}

		endsUnfinishedMessage := batch[i].Sequence == s.position.Sending
		if endsUnfinishedMessage || len(s.pending) >= maxPending {
			if err := s.flush(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// due returns a channel that is ready when it is time to act. That is never before the
// backlog has been read, which has the rest of an unfinished message.
func (s *sender) due() <-chan time.Time {
	switch wait := time.Duration(s.opts.Settings.GroupWait); {
	case s.feed.sequence() < s.backlog:
		return nil
	case len(s.pending) == 0:
		return time.After(time.Until(s.refreshAt))
	default:
		return time.After(min(time.Until(s.last.Add(wait)), time.Until(s.first.Add(maxGroupWaits*wait))))
	}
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

	// An Alertmanager forgets its alerts at a restart, and resolves those that
	// are not repeated.
	active, err := s.feed.activeAlerts(ctx)
	if err != nil || len(active) == 0 {
		return err
	}
	for part := range slices.Chunk(active, maxPending) {
		if err := s.deliver(ctx, part); err != nil {
			return err
		}
	}
	return s.advance(ctx)
}

// flush delivers the pending notifications, if any, and moves the position to
// the newest record that was read.
func (s *sender) flush(ctx context.Context) error {
	if len(s.pending) > 0 {
		s.position.Sending = s.feed.sequence()
		if err := s.save(ctx); err != nil {
			return err
		}
		if err := s.deliver(ctx, s.pending); err != nil {
			return err
		}
		s.pending = nil
	}
	return s.advance(ctx)
}

func (s *sender) advance(ctx context.Context) error {
	if s.position.Fault != "" {
		s.opts.Logger.InfoContext(ctx, "a receiver has all its notifications again", "receiver", s.endpoint.Name)
	}
	s.position = position{Delivered: s.feed.sequence()}
	return s.save(ctx)
}

func (s *sender) save(ctx context.Context) error {
	return s.positions.save(ctx, s.endpoint.Name, s.position)
}

// deliver posts a message until the receiver accepts it. Every refusal counts as
// temporary, since an operator can mend a wrong URL or token.
func (s *sender) deliver(ctx context.Context, message []notification) error {
	for wait := range retry.Backoff(ctx, minRetryWait, maxRetryWait) {
		err := s.endpoint.post(ctx, message)
		if err == nil || ctx.Err() != nil {
			return err
		}

		refused, isRefusal := errors.AsType[*refusal](err)
		if half := len(message) / 2; isRefusal && refused.status == http.StatusRequestEntityTooLarge && half > 0 {
			if err := s.deliver(ctx, message[:half]); err != nil {
				return err
			}
			return s.deliver(ctx, message[half:])
		}

		var longer time.Duration
		if isRefusal {
			longer = max(refused.retryAfter-wait, 0)
		}
		s.opts.Logger.WarnContext(ctx, "a notification was not delivered", "receiver", s.endpoint.Name, "error", err, "retryIn", wait+longer)
		if s.position.Fault == "" {
			s.position.FailingSince = time.Now().UTC()
		}
		s.position.Fault = err.Error()
		if err := s.save(ctx); err != nil {
			return err
		}
		sleep.For(ctx, longer)
	}
	return context.Cause(ctx)
}
