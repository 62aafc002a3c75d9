package etcd

import (
	"context"
	"time"

	"github.com/leadership-journal/journald/internal/observer/keys"
)

const (
	// etcd states the rest of a lease in whole seconds, rounded down, and looks
	// for expired ones twice a second.
	expiryPrecision = 1500 * time.Millisecond

	// minTTL is below the shortest lease that etcd grants.
	minTTL = time.Second

	// maxLookups limits the requests of one refresh.
	maxLookups = 100
)

// leases tells an expired lease from a key that was given up. etcd reports both as
// a deletion, and reports no renewals. So each lease is looked up just before it
// would expire, which is once in two thirds of its TTL while it is renewed.
type leases struct {
	client *client
	byID   map[int64]*lease
	isLive bool // changes arrive as they happen
}

type lease struct {
	keys     int
	ttl      time.Duration // 0 until it was looked up
	expiry   time.Time     // the earliest possible one
	lookedAt time.Time
}

func (l *leases) add(id int64) {
	if id == 0 {
		return
	}
	if l.byID[id] == nil {
		l.byID[id] = &lease{}
		if l.isLive {
			l.byID[id].expiry = time.Now().Add(minTTL)
		}
	}
	l.byID[id].keys++
}

func (l *leases) remove(id int64) {
	if known := l.byID[id]; known != nil {
		if known.keys--; known.keys == 0 {
			delete(l.byID, id)
		}
	}
}

// refresh looks up the leases that are new, or about to expire.
func (l *leases) refresh(ctx context.Context) {
	lookups := 0
	for id, known := range l.byID {
		if time.Until(known.expiry) < minTTL && lookups < maxLookups {
			lookups++
			if _, err := l.lookUp(ctx, id); err != nil {
				return // the probe reports a failure, and these leases end unmeasured
			}
		}
	}
}

func (l *leases) lookUp(ctx context.Context, id int64) (exists bool, err error) {
	request := struct {
		ID int64 `json:"ID,string"`
	}{id}
	var response struct {
		Rest    int64 `json:"TTL,string"`
		Granted int64 `json:"grantedTTL,string"`
	}
	asked := time.Now()
	if err := l.client.call(ctx, "lease/timetolive", request, &response); err != nil || response.Granted == 0 {
		return false, err
	}
	known := l.byID[id]
	known.ttl, known.lookedAt = time.Duration(response.Granted)*time.Second, asked
	known.expiry = asked.Add(time.Duration(response.Rest) * time.Second)
	return true, nil
}

// loss tells how a lease has lost a key that was just deleted.
func (l *leases) loss(ctx context.Context, id int64) keys.Loss {
	known, now := *l.byID[id], time.Now()
	if now.Before(known.expiry) {
		return keys.Loss{IsOrderly: true}
	}
	exists, err := l.lookUp(ctx, id)
	switch {
	case exists:
		return keys.Loss{IsOrderly: true}
	case err == nil && l.isLive && now.Sub(known.lookedAt) < 2*expiryPrecision:
		return keys.Loss{Renewed: now.Add(-known.ttl - expiryPrecision/3)}
	}
	return keys.Loss{}
}
