package service

import (
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/leadership-journal/journald/journal/alive"
)

// A candidate may be told to ask again at once spinBurst times in a row, and then once in each spinRefill.
const (
	spinBurst  = 20
	spinRefill = time.Second
)

// spinLimiter finds the candidates that ask in a tight loop. The zero value is ready for concurrent use.
type spinLimiter struct {
	mu          sync.Mutex
	byCandidate map[alive.Key]*rate.Limiter
	since       time.Time
}

// allow reports whether a candidate may have another quick round, and counts it.
func (l *spinLimiter) allow(candidate alive.Key, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now.Sub(l.since) > time.Minute { // which bounds the memory, at the price of another burst
		l.byCandidate, l.since = map[alive.Key]*rate.Limiter{}, now
	}
	if l.byCandidate[candidate] == nil {
		l.byCandidate[candidate] = rate.NewLimiter(rate.Every(spinRefill), spinBurst)
	}
	return l.byCandidate[candidate].AllowN(now, 1)
}
