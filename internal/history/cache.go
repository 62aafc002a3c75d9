package history

import (
	"slices"
	"sync"
	"time"

	"github.com/leadership-journal/journald/view"
)

const (
	// cacheBytes limits the cache, apart from one entry that is larger still: a view of
	// all groups, which a client needs for each page of a list.
	cacheBytes = 64 << 20
	// cacheLifetime is the time for which an entry stays after its last use.
	cacheLifetime = time.Minute
	// leastEntryBytes limits the number of entries, which are searched one by one.
	leastEntryBytes = 64 << 10
)

// cache holds what questions about the past have computed. The zero value is empty. It is safe for concurrent use.
type cache struct {
	mu      sync.Mutex
	entries []*cacheEntry // the least recently used first
}

type cacheEntry struct {
	value  any
	bytes  int
	expiry *time.Timer
}

func (c *cache) add(value any, bytes int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	// The timer must not refer to the value, because the runtime keeps a stopped one for a while.
	var expiry *time.Timer
	expiry = time.AfterFunc(cacheLifetime, func() { c.drop(func(e *cacheEntry) bool { return e.expiry == expiry }) })
	c.entries = append(c.entries, &cacheEntry{value: value, bytes: max(bytes, leastEntryBytes), expiry: expiry})

	total, hasOversized := 0, false
	for i, e := range slices.Backward(c.entries) {
		switch {
		case e.isOversized() && !hasOversized:
			hasOversized = true
		case total+e.bytes > cacheBytes:
			c.remove(i)
		default:
			total += e.bytes
		}
	}
}

func (c *cache) remove(i int) {
	c.entries[i].expiry.Stop()
	c.entries = slices.Delete(c.entries, i, i+1)
}

func (c *cache) drop(selects func(*cacheEntry) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.IndexFunc(c.entries, selects); i >= 0 {
		c.remove(i)
	}
}

func (e *cacheEntry) isOversized() bool { return e.bytes > cacheBytes }

func (c *cache) hasOversized() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.ContainsFunc(c.entries, (*cacheEntry).isOversized)
}

// use tells what a caller does with a cached value.
type use bool

const (
	share use = false // it stays in the cache
	take  use = true  // the caller may change it, and add it again
)

// cached returns the most recently used value that fits, or nil.
func cached[T any](c *cache, u use, fits func(*T) bool) *T {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, e := range slices.Backward(c.entries) {
		if value, ok := e.value.(*T); ok && fits(value) {
			if c.remove(i); u == share {
				e.expiry.Reset(cacheLifetime)
				c.entries = append(c.entries, e)
			}
			return value
		}
	}
	return nil
}

// sizeOf estimates the memory of a view.
func sizeOf(v *view.View) (bytes int) {
	const perGroup, perCandidate, perComponent, perSession = 2000, 1000, 1500, 300
	for _, g := range v.Groups() {
		bytes += perGroup + perCandidate*len(g.Candidates)
		for _, c := range g.Components {
			bytes += perComponent + perSession*len(c.Sessions)
		}
	}
	return bytes
}
