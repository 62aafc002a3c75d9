package journal

import (
	"hash/maphash"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/lib/utc"
)

// cache saves a [Decoder] most of its allocations. The records of a journal
// repeat the same few names, sessions and addresses, so the cache interns such
// strings. Values that don't repeat, such as event ids, are carved out of
// larger blocks.
//
// The tables have a fixed size and are indexed by hash. A collision just evicts
// the older value, which bounds memory without any bookkeeping.
//
// The methods string, id and time also work on a nil cache, without caching.
type cache struct {
	seed     maphash.Seed
	texts    [1 << 12]string        // interned strings
	subjects [1 << 13]*subjectEntry // see subjectSlot
	kinds    map[string]*kindInfo   // all kinds of event, by name
	times    utc.Parser
	ids      strings.Builder // the current block of event ids

	// Data of the most frequent kinds.
	confirmSlab slab[Confirm]
	healthSlab  slab[Health]
	watchSlab   slab[Watch]
	pushSlab    slab[Push]
}

func newCache() *cache {
	c := &cache{seed: maphash.MakeSeed(), kinds: map[string]*kindInfo{}}
	for _, name := range Kinds() {
		c.kinds[name] = &kindInfo{
			name:        name,
			encodedType: `,"type":"` + typeOf(name) + `","subject":"`,
		}
	}
	return c
}

// kindInfo describes a kind of event.
type kindInfo struct {
	name string

	// encodedType is the JSON that [Event.Encode] writes between the value of
	// "source" and the value of "subject".
	encodedType string
}

// maxCachedLength bounds the cached texts. Names, sessions and most addresses
// are shorter.
const maxCachedLength = 128

// string returns text as a string. It doesn't allocate if the same text is
// still in the cache.
func (c *cache) string(text []byte) string {
	if c == nil || len(text) > maxCachedLength {
		return string(text)
	}
	slot := &c.texts[maphash.Bytes(c.seed, text)%uint64(len(c.texts))]
	if *slot != string(text) {
		*slot = string(text)
	}
	return *slot
}

// idBlockSize is the number of bytes allocated at once for ids. A reference to
// one id keeps the whole block in memory.
const idBlockSize = 1 << 10

// id converts a text that does not repeat to a string.
func (c *cache) id(text []byte) string {
	if c == nil || len(text) > maxCachedLength {
		return string(text)
	}

	// A Builder never overwrites its bytes, and Reset abandons the old block,
	// so the strings returned earlier stay valid.
	if c.ids.Cap()-c.ids.Len() < len(text) {
		c.ids.Reset()
		c.ids.Grow(idBlockSize)
	}
	start := c.ids.Len()
	c.ids.Write(text)
	return c.ids.String()[start:]
}

// time parses a time as [utc.Parse] does.
func (c *cache) time(text []byte) (t time.Time, ok bool) {
	if c == nil {
		return utc.Parse(text)
	}
	return c.times.Parse(text)
}

// newData returns empty data of an existing kind.
func (c *cache) newData(kind string) Data {
	switch kind {
	case "confirm":
		return c.confirmSlab.next()
	case "health":
		return c.healthSlab.next()
	case "watch":
		return c.watchSlab.next()
	case "push":
		return c.pushSlab.next()
	}
	return newData(kind)
}

// slab hands out zero values, and allocates several at once.
type slab[T any] []T

func (s *slab[T]) next() *T {
	const blockSize = 16
	if len(*s) == 0 {
		*s = make([]T, blockSize)
	}
	value := &(*s)[0]
	*s = (*s)[1:]
	return value
}

// subjectEntry holds the values cached for one component, or for a group's own
// events.
type subjectEntry struct {
	prefix           string // "leadership.<group>.<component>."
	encodedSubject   string // the envelope's subject, with the closing quote
	group, component string
	lastValues       lastValues  // the newest values of its events
	kinds            []kindEntry // those that have arrived, which are few
}

// kindEntry has the cached values of one kind of event on one subject.
type kindEntry struct {
	info    *kindInfo
	subject string
	source  string // source of the newest event
}

// lastValues are the newest values of members that are the same in most events
// of a subject.
type lastValues struct {
	session, candidate, address string

	encodedProperties string            // the JSON object without its opening brace
	decodedProperties map[string]string // the same as a map
}

// kind returns the entry of a kind, which is valid until the next call.
func (e *subjectEntry) kind(info *kindInfo, subject []byte) *kindEntry {
	for i := range e.kinds {
		if e.kinds[i].info == info {
			return &e.kinds[i]
		}
	}
	e.kinds = append(e.kinds, kindEntry{info: info, subject: string(subject)})
	return &e.kinds[len(e.kinds)-1]
}

func (e *subjectEntry) hasPrefix(prefix []byte) bool { return e != nil && e.prefix == string(prefix) }

// subjectSlot returns the cache slot for a prefix of subjects. The slot may be
// empty, or belong to another prefix with the same hash. Each hash has two
// slots, so two such prefixes don't replace each other. A third one replaces
// the least recently used.
func (c *cache) subjectSlot(prefix []byte) **subjectEntry {
	at := maphash.Bytes(c.seed, prefix) % uint64(len(c.subjects))
	slot, other := &c.subjects[at], &c.subjects[at^1]
	// Try the other slot. Swapping keeps the first one's entry alive in case
	// the caller overwrites the slot that is returned.
	if !(*slot).hasPrefix(prefix) {
		*slot, *other = *other, *slot
	}
	return slot
}

// newSubjectEntry returns the entry for a valid record's subject.
func (c *cache) newSubjectEntry(r *Record) *subjectEntry {
	e := &r.Event
	prefixLen := len(r.Subject) - len(e.Data.Kind())
	texts := r.Subject[:prefixLen] + e.cloudSubject() + `"` // one allocation for both
	return &subjectEntry{
		prefix:         texts[:prefixLen],
		encodedSubject: texts[prefixLen:],
		group:          c.string([]byte(e.Group)),
		component:      c.string([]byte(e.Component)),
	}
}
