package history

import (
	"context"
	"sync"
)

// room keeps background work from holding a view of all groups beside that of a question.
type room struct {
	mu        sync.Mutex
	questions int
	evict     func() // ends the latest background work, and waits for it
}

// MakeRoom is called by a question that builds a view of all groups. It drops a large view
// from the cache, and keeps background work from building one until ctx ends.
func (h *Views) MakeRoom(ctx context.Context) {
	h.room.mu.Lock()
	defer h.room.mu.Unlock()
	h.room.questions++
	context.AfterFunc(ctx, func() {
		h.room.mu.Lock()
		defer h.room.mu.Unlock()
		h.room.questions--
	})
	if h.room.evict != nil {
		h.room.evict()
	}
	h.cache.drop((*cacheEntry).isOversized)
}

// whileUnused runs background work that builds a view of all groups. hasRun is false if it had to give way to a question.
func (h *Views) whileUnused(ctx context.Context, work func(context.Context) error) (hasRun bool, _ error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	done := make(chan struct{})
	defer close(done)

	h.room.mu.Lock()
	isUsed := h.room.questions > 0 || h.cache.hasOversized()
	h.room.evict = func() { cancel(); <-done }
	h.room.mu.Unlock()
	if isUsed {
		return false, nil
	}
	err := work(ctx)
	return ctx.Err() == nil, err
}
