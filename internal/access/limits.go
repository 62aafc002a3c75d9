package access

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"
)

// Limit bounds the load of identities. Each identity has the whole amount for
// itself, on each instance. 0 means no limit.
type Limit struct {
	// To lists the names of identities, as in a [Rule].
	To []string `json:"to"`

	Requests      int `json:"requests"`      // requests a second
	Events        int `json:"events"`        // events a second
	NewComponents int `json:"newComponents"` // new components a second
	Watchers      int `json:"watchers"`      // streams at the same time
}

// Validate returns an error that describes the first fault of the limit, or nil.
func (l *Limit) Validate() error {
	if min(l.Requests, l.Events, l.NewComponents, l.Watchers) < 0 {
		return errors.New("has a negative number; 0 means no limit")
	}
	return cmp.Or(validateIdentities(l.To), validatePatterns(l.To))
}

// Limits are the limits of all identities.
type Limits []Limit

// For returns the first limit that names an identity, or the zero Limit.
func (all Limits) For(id *Identity) Limit {
	for _, l := range all {
		if slices.ContainsFunc(l.To, id.has) {
			return l
		}
	}
	return Limit{}
}

// Demand is an amount of a resource that is limited by a rate.
type Demand struct {
	Resource  string // in the plural, such as "events"
	Amount    int
	PerSecond int // 0: no limit
}

func (d Demand) isLimited() bool { return d.PerSecond > 0 && d.Amount > 0 }

// cost returns the time in which the rate yields the amount.
func (d Demand) cost() time.Duration {
	return time.Duration(d.Amount) * time.Second / time.Duration(d.PerSecond)
}

func (d Demand) key(id *Identity) bucketKey { return bucketKey{id.Name, d.Resource, d.PerSecond} }

// LimitError means that an identity has reached a limit.
type LimitError struct {
	Identity   string
	Limit      string // such as "10 events a second"
	RetryAfter time.Duration
}

func (e *LimitError) Error() string {
	return e.Identity + " has reached its limit of " + e.Limit + " (auth.limits)"
}

// Limiter counts the load of each identity. The zero value is ready for use.
type Limiter struct {
	mu sync.Mutex
	// fullAt has the time at which each bucket is full again (generic cell
	// rate algorithm). A full one needs no entry.
	fullAt   map[bucketKey]time.Time
	sweptAt  time.Time
	watchers map[string]int
}

// bucketKey has the rate, so that a changed limit counts at once.
type bucketKey struct {
	identity, resource string
	perSecond          int
}

// Take takes all demands, or none and returns a [*LimitError].
//
// A bucket holds the amount of one second. A full one also admits a larger
// batch, which the identity then has to wait off. Otherwise such a batch could
// never be sent.
func (l *Limiter) Take(id *Identity, demands ...Demand) error {
	if !slices.ContainsFunc(demands, Demand.isLimited) {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	l.sweep(now)
	for _, d := range demands {
		if !d.isLimited() {
			continue
		}
		if wait := l.refillTime(id, d, now) + min(d.cost(), time.Second) - time.Second; wait > 0 {
			return &LimitError{id.Name, strconv.Itoa(d.PerSecond) + " " + d.Resource + " a second", wait}
		}
	}
	for _, d := range demands {
		if d.isLimited() {
			l.fullAt[d.key(id)] = now.Add(l.refillTime(id, d, now) + d.cost())
		}
	}
	return nil
}

// refillTime returns the time until the bucket of a demand is full.
func (l *Limiter) refillTime(id *Identity, d Demand, now time.Time) time.Duration {
	return max(l.fullAt[d.key(id)].Sub(now), 0)
}

// sweep forgets the full buckets, once a minute.
func (l *Limiter) sweep(now time.Time) {
	if l.fullAt == nil {
		l.fullAt = map[bucketKey]time.Time{}
	}
	if now.Sub(l.sweptAt) >= time.Minute {
		l.sweptAt = now
		maps.DeleteFunc(l.fullAt, func(_ bucketKey, at time.Time) bool { return at.Before(now) })
	}
}

// Watch counts a watcher until release is called, or returns a [*LimitError].
func (l *Limiter) Watch(id *Identity, limit int) (release func(), err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if limit > 0 && l.watchers[id.Name] >= limit {
		return nil, &LimitError{id.Name, strconv.Itoa(limit) + " watchers", time.Second}
	}
	if l.watchers == nil {
		l.watchers = map[string]int{}
	}
	l.watchers[id.Name]++
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.watchers[id.Name]--; l.watchers[id.Name] == 0 {
			delete(l.watchers, id.Name)
		}
	}, nil
}
