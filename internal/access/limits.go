package access

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/lib/size"
)

// Limit bounds the load of identities. Each identity has the whole amount for
// itself, on each instance. 0 means no limit.
type Limit struct {
	// To lists the names of identities, as in a [Rule].
	To []string `json:"to"`

	Requests      int `json:"requests"`      // requests per second
	Events        int `json:"events"`        // events per second
	NewComponents int `json:"newComponents"` // new components per second
	Watchers      int `json:"watchers"`      // concurrent streams

	// Bytes is the volume of events and commands per second. It also limits
	// the size of a request, but never below 1 MiB.
	Bytes size.Bytes `json:"bytes"`
	// ReadBytes is the volume of stored records read per second, for
	// listings, exports and queries about the past. Further reads wait.
	ReadBytes size.Bytes `json:"readBytes"`
}

// Validate returns an error that describes the first fault of the limit, or nil.
func (l *Limit) Validate() error {
	if min(l.Requests, l.Events, l.NewComponents, l.Watchers) < 0 {
		return errors.New("has a negative number; 0 means no limit")
	}
	return cmp.Or(validatePatterns(l.To), validateIdentities(l.To))
}

// Limits are the limits of all identities.
type Limits []Limit

// For returns the first limit that names an identity, or the zero Limit.
func (all Limits) For(id *Identity) Limit {
	for _, l := range all {
		if slices.ContainsFunc(l.To, id.Matches) {
			return l
		}
	}
	return Limit{}
}

// Demand is the amount of a rate-limited resource that one request consumes.
type Demand struct {
	Resource  string // in the plural, such as "events"
	Amount    int
	PerSecond int // the allowed rate; 0 means no limit
}

func (d Demand) isLimited() bool { return d.PerSecond > 0 && d.Amount > 0 }

// cost returns the time that a bucket needs to regain the amount. For example,
// 5 events at 10 a second cost 500 ms.
func (d Demand) cost() time.Duration {
	return time.Duration(d.Amount) * time.Second / time.Duration(d.PerSecond)
}

func (d Demand) key(id *Identity) bucketKey {
	return bucketKey{identity: id.Name, resource: d.Resource, perSecond: d.PerSecond}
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

// bucketCapacity is the size of a bucket, as the time it takes to fill.
const bucketCapacity = time.Second

// Limiter keeps one identity from overloading the server. It limits rates with
// a token bucket for each identity and resource, and counts open streams.
//
// A bucket is stored as a single time: the moment at which it will be full
// again (the generic cell rate algorithm). Taking from the bucket pushes that
// moment back, and the passing of time refills it without any work.
//
// The zero value is ready for use, and it is safe for concurrent use.
type Limiter struct {
	mu sync.Mutex

	// fullAt holds the buckets. One that is missing, or has a time in the past,
	// is full.
	fullAt   map[bucketKey]time.Time
	sweptAt  time.Time      // when full buckets were last removed
	watchers map[string]int // number of open streams, by identity
}

// bucketKey identifies a bucket. It includes the rate, so that a changed limit
// takes effect at once, with a new bucket.
type bucketKey struct {
	identity, resource string
	perSecond          int
}

// Take charges all demands to an identity. If one exceeds its limit, Take
// charges none and returns a [*LimitError].
//
// A bucket holds one second's worth of its resource. A larger batch could never
// be sent, so a full bucket admits it and goes into debt. At 10 events a
// second, a batch of 35 passes, and a following batch of 5 has to wait for 3 s.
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
		available := bucketCapacity - l.refillTime(id, d, now) // negative while in debt
		needed := min(d.cost(), bucketCapacity)
		if needed > available {
			return &LimitError{
				Identity:   id.Name,
				Limit:      strconv.Itoa(d.PerSecond) + " " + d.Resource + " a second",
				RetryAfter: needed - available,
			}
		}
	}

	for _, d := range demands {
		if d.isLimited() {
			l.fullAt[d.key(id)] = now.Add(l.refillTime(id, d, now) + d.cost())
		}
	}
	return nil
}

// Borrow charges a demand in any case. It returns the time until the identity's
// debt is paid, for which the caller should wait.
func (l *Limiter) Borrow(id *Identity, d Demand) time.Duration {
	if !d.isLimited() {
		return 0
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	l.sweep(now)
	refill := l.refillTime(id, d, now) + d.cost()
	l.fullAt[d.key(id)] = now.Add(refill)
	return max(refill-bucketCapacity, 0)
}

// refillTime returns the time until the bucket of a demand is full. The caller
// must hold l.mu.
func (l *Limiter) refillTime(id *Identity, d Demand, now time.Time) time.Duration {
	return max(l.fullAt[d.key(id)].Sub(now), 0)
}

// sweep removes the full buckets, at most once a minute, so that idle
// identities use no memory. It creates the map on first use. The caller must
// hold l.mu.
func (l *Limiter) sweep(now time.Time) {
	if l.fullAt == nil {
		l.fullAt = map[bucketKey]time.Time{}
	}
	if now.Sub(l.sweptAt) >= time.Minute {
		l.sweptAt = now
		maps.DeleteFunc(l.fullAt, func(_ bucketKey, at time.Time) bool { return at.Before(now) })
	}
}

// Watch registers an open stream of an identity, or returns a [*LimitError] if
// it already has limit streams. A limit of 0 means no limit. The caller must
// call release exactly once, when the stream ends.
func (l *Limiter) Watch(id *Identity, limit int) (release func(), err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if limit > 0 && l.watchers[id.Name] >= limit {
		return nil, &LimitError{
			Identity:   id.Name,
			Limit:      strconv.Itoa(limit) + " watchers",
			RetryAfter: time.Second,
		}
	}

	if l.watchers == nil {
		l.watchers = map[string]int{}
	}
	l.watchers[id.Name]++

	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.watchers[id.Name]--
		if l.watchers[id.Name] == 0 {
			delete(l.watchers, id.Name)
		}
	}, nil
}
