package projector

import (
	"reflect"
	"sync"

	"github.com/leadership-journal/journald/journal"
)

// targetCache maps the description of a target in a policy to the [Target] that
// accesses the backend. A Target has state, such as a cache of its objects, so
// the pushes, reads and watches of a target share one.
//
// Entries are replaced but never evicted. It is safe for concurrent use.
type targetCache struct {
	connect Connect

	mu      sync.Mutex
	entries map[string]*cachedTarget // by "GROUP/TARGET"
}

// cachedTarget is the result of calling connect with spec.
type cachedTarget struct {
	spec   journal.Target
	target Target
	err    error
}

func newTargetCache(connect Connect) *targetCache {
	return &targetCache{connect: connect, entries: map[string]*cachedTarget{}}
}

// get returns the Target for spec. It connects on first use, when spec has
// changed, and after a failed attempt. c.mu is held while it connects, so
// concurrent callers don't connect twice.
func (c *targetCache) get(group string, spec journal.Target) (Target, error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	key := group + "/" + spec.Name
	entry := c.entries[key]
	if entry == nil || !reflect.DeepEqual(entry.spec, spec) || entry.err != nil {
		entry = &cachedTarget{spec: spec}
		entry.target, entry.err = c.connect(group, spec)
		c.entries[key] = entry
	}
	return entry.target, entry.err
}

// perComponent reports whether a target has a separate object for each
// component. If the connection fails, it returns false.
func (c *targetCache) perComponent(group string, spec journal.Target) bool {
	target, err := c.get(group, spec)
	return err == nil && target.PerComponent()
}
