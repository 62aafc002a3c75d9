package access

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/time/rate"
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
	mu       sync.Mutex
	buckets  *lru.Cache[bucketKey, *rate.Limiter]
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
	demands = slices.DeleteFunc(demands, func(d Demand) bool { return d.PerSecond == 0 || d.Amount == 0 })
	if len(demands) == 0 {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	buckets := make([]*rate.Limiter, len(demands))
	for i, d := range demands {
		buckets[i] = l.bucket(bucketKey{id.Name, d.Resource, d.PerSecond})
		if lack := float64(min(d.Amount, d.PerSecond)) - buckets[i].TokensAt(now); lack > 0 {
			wait := time.Duration(lack / float64(d.PerSecond) * float64(time.Second))
			return &LimitError{id.Name, strconv.Itoa(d.PerSecond) + " " + d.Resource + " a second", wait}
		}
	}
	for i, d := range demands {
		for rest := d.Amount; rest > 0; rest -= d.PerSecond {
			buckets[i].ReserveN(now, min(rest, d.PerSecond))
		}
	}
	return nil
}

func (l *Limiter) bucket(key bucketKey) *rate.Limiter {
	if l.buckets == nil {
		l.buckets = newLRU[bucketKey, *rate.Limiter]()
	}
	b, ok := l.buckets.Get(key)
	if !ok {
		b = rate.NewLimiter(rate.Limit(key.perSecond), key.perSecond)
		l.buckets.Add(key, b)
	}
	return b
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
