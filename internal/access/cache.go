package access

import (
	"context"
	"crypto/sha256"
	"errors"
	"strings"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
)

const (
	// acceptedTime is the time for which a verified token is not verified
	// again. A token that was withdrawn is accepted for that long.
	acceptedTime = time.Minute
	refusedTime  = 5 * time.Second

	maxCached = 20_000
)

// newLRU returns an empty cache for maxCached entries.
func newLRU[K comparable, V any]() *lru.Cache[K, V] {
	cache, _ := lru.New[K, V](maxCached) // fails only for a size below 1
	return cache
}

// tokenCache keeps the results of verifications. The zero value is empty.
type tokenCache struct {
	create sync.Once
	// accepted is by token, since a hash costs more than all other checks
	// of a request.
	accepted *lru.Cache[string, cachedResult]
	// others is apart and by hash, so that invalid tokens neither displace
	// valid ones nor fill the memory.
	others *lru.Cache[[sha256.Size]byte, cachedResult]
}

type cachedResult struct {
	identity *Identity
	err      error
	until    time.Time
}

// verifyFunc verifies a token. Its results are those of [Authenticator].
type verifyFunc func(ctx context.Context, token string) (*Identity, error)

// get returns the recent result for a token, or else calls verify.
func (c *tokenCache) get(ctx context.Context, token string, verify verifyFunc) (*Identity, error) {
	c.create.Do(func() {
		c.accepted = newLRU[string, cachedResult]()
		c.others = newLRU[[sha256.Size]byte, cachedResult]()
	})
	now := time.Now()
	if r, ok := c.accepted.Get(token); ok && now.Before(r.until) {
		return r.identity, nil
	}
	hash := sha256.Sum256([]byte(token))
	if r, ok := c.others.Get(hash); ok && now.Before(r.until) {
		return nil, r.err
	}
	id, err := verify(ctx, token)
	switch {
	case id != nil:
		until := now.Add(acceptedTime)
		if !id.Expires.IsZero() && id.Expires.Before(until) {
			until = id.Expires
		}
		c.accepted.Add(strings.Clone(token), cachedResult{identity: id, until: until})
	case err == nil || errors.Is(err, ErrRefused):
		c.others.Add(hash, cachedResult{err: err, until: now.Add(refusedTime)})
	}
	return id, err
}
