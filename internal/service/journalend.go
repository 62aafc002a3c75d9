package service

import (
	"context"
	"sync"
)

// journalEnd lets the callers that arrive during one read of the journal's last sequence share
// the next, as the orders of a drain do. The running read won't do, since it may miss their own records.
type journalEnd struct {
	mu        sync.Mutex
	next      *endRead // nil if nobody waits for one
	isReading bool
}

type endRead struct {
	done chan struct{}
	last uint64
	err  error
}

func (j *journalEnd) get(ctx context.Context, read func(context.Context) (uint64, error)) (uint64, error) {
	j.mu.Lock()
	if j.next == nil {
		j.next = &endRead{done: make(chan struct{})}
	}
	r := j.next
	if !j.isReading {
		j.isReading = true
		go j.serve(context.WithoutCancel(ctx), read)
	}
	j.mu.Unlock()

	select {
	case <-r.done:
		return r.last, r.err
	case <-ctx.Done():
		return 0, context.Cause(ctx)
	}
}

func (j *journalEnd) serve(ctx context.Context, read func(context.Context) (uint64, error)) {
	for r := j.take(); r != nil; r = j.take() {
		ctx, cancel := context.WithTimeout(ctx, appendTimeout)
		r.last, r.err = read(ctx)
		cancel()
		close(r.done)
	}
}

func (j *journalEnd) take() (r *endRead) {
	j.mu.Lock()
	defer j.mu.Unlock()
	r, j.next = j.next, nil
	j.isReading = r != nil
	return r
}
