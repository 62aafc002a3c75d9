package projector

import (
	"cmp"
	"sync"
	"time"
)

// unstoredBatches tracks the batches that the log has not taken yet.
type unstoredBatches struct {
	mu   sync.Mutex
	byID map[uint64]unstoredBatch
}

type unstoredBatch struct {
	since time.Time
	err   error // of the last attempt
}

// note adds a batch, or sets its error.
func (u *unstoredBatches) note(id uint64, err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.byID == nil {
		u.byID = map[uint64]unstoredBatch{}
	}
	u.byID[id] = unstoredBatch{since: cmp.Or(u.byID[id].since, time.Now()), err: err}
}

func (u *unstoredBatches) remove(id uint64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	delete(u.byID, id)
}

// Unstored returns for how long the oldest of the projector's own records has
// waited to be stored, and the log's last refusal of it, if any.
func (p *Projector) Unstored() (waited time.Duration, refusal error) {
	p.unstored.mu.Lock()
	defer p.unstored.mu.Unlock()
	for _, b := range p.unstored.byID {
		if age := time.Since(b.since); age > waited {
			waited, refusal = age, b.err
		}
	}
	return waited, refusal
}
