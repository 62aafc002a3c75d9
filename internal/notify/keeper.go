package notify

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/lib/sleep"
)

// saveWithin is the longest time for which a sender waits for the disk.
const saveWithin = time.Second

// keeper holds the position of a receiver while this instance sends to it, and stores it in the background.
// A position that is lost only repeats notifications, so a slow or failing store must hold none back.
type keeper struct {
	mu      sync.Mutex
	current position
	stored  chan struct{} // closed when current is in the bucket; nil if it is there or under way
	changed chan struct{}
}

func newKeeper(first position) *keeper {
	return &keeper{current: first, changed: make(chan struct{}, 1)}
}

func (k *keeper) position() position {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.current
}

// save returns when the position is stored, or after saveWithin.
func (k *keeper) save(ctx context.Context, p position) {
	k.mu.Lock()
	k.current = p
	k.current.SavedAt = time.Now().UTC()
	if k.stored == nil {
		k.stored = make(chan struct{})
	}
	stored := k.stored
	k.mu.Unlock()

	select {
	case k.changed <- struct{}{}:
	default:
	}
	select {
	case <-stored:
	case <-time.After(saveWithin):
	case <-ctx.Done():
	}
}

// store writes one position at a time, since each further write would queue another sync, until ctx ends.
func (k *keeper) store(ctx context.Context, logger *slog.Logger, write func(context.Context, position) error) {
	for {
		select {
		case <-k.changed:
		case <-ctx.Done():
			return
		}
		k.mu.Lock()
		stored := k.stored
		k.stored = nil
		k.mu.Unlock()
		if stored == nil {
			continue
		}

		for err := write(ctx, k.position()); err != nil; err = write(ctx, k.position()) {
			if ctx.Err() != nil {
				return
			}
			logger.WarnContext(ctx, "notifications go on, but a restart may repeat them", "error", err, "retryIn", restartDelay)
			sleep.For(ctx, restartDelay)
		}
		close(stored)
	}
}
