package service

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal/alive"
	"github.com/leadership-journal/journald/view"
)

const (
	// maxUnjoined is the number of heartbeat keys that an identity can create for
	// names that have not joined. Each takes memory in a bucket that all groups share.
	maxUnjoined = 1000
	// unjoinedCountsFor is the time after which such a name no longer counts.
	unjoinedCountsFor = 10 * time.Minute
)

// unjoinedNames has the keys that identities have created before a join. The zero
// value is ready for use, and it is safe for concurrent use.
type unjoinedNames struct {
	mu       sync.Mutex
	bySender map[string]map[alive.Key]time.Time
	sweptAt  time.Time
}

// admitHeartbeatKey counts a new key against its sender. A candidate may send its
// first heartbeat before its join, so an unknown name is no error by itself. The
// sender's own name in an existing group is always admitted, because the pods of
// one service account must not keep each other out.
func (s *Service) admitHeartbeatKey(ctx context.Context, key alive.Key) (err error) {
	id := access.FromContext(ctx)
	if id == nil {
		return nil
	}
	s.opts.Projector.Read(func(v *view.View) {
		isKnown := func(key alive.Key) bool {
			g := v.Group(key.Group)
			return g != nil && (slices.Contains(id.Candidates, key.Candidate) || g.Candidates[key.Candidate] != nil)
		}
		if isKnown(key) || s.unjoined.add(id.Name, key, time.Now(), isKnown) {
			return
		}
		p := api.NewError(http.StatusTooManyRequests, "rate-limited", fmt.Sprintf(
			"%s has sent heartbeats for %d names that have not joined; nothing was written; send the join first", id.Name, maxUnjoined))
		p.RetryAfter = time.Second
		err = p
	})
	return err
}

// add reports whether the sender has room for a key, and counts it if so.
func (u *unjoinedNames) add(sender string, key alive.Key, now time.Time, hasJoined func(alive.Key) bool) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	if now.Sub(u.sweptAt) >= time.Minute {
		u.sweptAt = now
		maps.DeleteFunc(u.bySender, func(_ string, keys map[alive.Key]time.Time) bool {
			maps.DeleteFunc(keys, func(_ alive.Key, at time.Time) bool { return now.Sub(at) >= unjoinedCountsFor })
			return len(keys) == 0
		})
	}
	if u.bySender == nil {
		u.bySender = map[string]map[alive.Key]time.Time{}
	}
	if u.bySender[sender] == nil {
		u.bySender[sender] = map[alive.Key]time.Time{}
	}

	keys := u.bySender[sender]
	delete(keys, key)
	if len(keys) >= maxUnjoined {
		maps.DeleteFunc(keys, func(key alive.Key, _ time.Time) bool { return hasJoined(key) })
	}
	if len(keys) >= maxUnjoined {
		return false
	}
	keys[key] = now
	return true
}
