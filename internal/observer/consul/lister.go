package consul

import (
	"context"
	"net/url"
	"strconv"
	"time"

	"github.com/leadership-journal/journald/internal/lib/sleep"
)

const (
	// listEvery is the longest time between two lists. Consul adds up to a sixteenth to a wait.
	listEvery   = 55 * time.Second
	listTimeout = listEvery + 30*time.Second

	// listRate is the traffic in bytes a second up to which a prefix that changes is listed more often.
	listRate = 16_000
	// keyOverhead is about the size of a key's JSON without its name and value.
	keyOverhead = 100
)

// lister downloads the whole prefix, which is the only way to find new locks. Its pace outlasts a watch.
type lister struct {
	client client
	prefix string

	index uint64        // of the last list
	pause time.Duration // after the last request
	next  time.Time     // the end of that pause
}

// listing is the content of the prefix, sorted by name.
type listing struct {
	keys  []keyValue
	index uint64
	err   error
}

// list returns the keys once they have changed since the last list, or listEvery after it.
func (l *lister) list(ctx context.Context) (all listing) {
	if !sleep.For(ctx, time.Until(l.next)) {
		return listing{err: context.Cause(ctx)}
	}
	query := url.Values{"recurse": {""}}
	if l.index != 0 && l.pause < listEvery {
		query.Set("index", strconv.FormatUint(l.index, 10))
		query.Set("wait", (listEvery - l.pause).String())
	}
	all.index, all.err = l.client.call(ctx, keyPath(l.prefix), query, nil, &all.keys)
	switch {
	case all.err == nil:
		l.pause = min(time.Duration(all.size())*(time.Second/listRate), listEvery)
	case isForbidden(all.err): // that costs nothing, and may end at any time
		l.pause = time.Second
	case ctx.Err() == nil:
		l.pause = min(max(2*l.pause, time.Second), listEvery)
	}
	l.index, l.next = all.index, time.Now().Add(l.pause)
	return all
}

func (l *listing) size() int {
	size := keyOverhead
	for i := range l.keys {
		size += keyOverhead + len(l.keys[i].Key) + len(l.keys[i].Value)
	}
	return size
}

// run sends lists until ctx ends.
func (l *lister) run(ctx context.Context, lists chan<- listing) {
	for ctx.Err() == nil {
		select {
		case lists <- l.list(ctx):
		case <-ctx.Done():
		}
	}
	l.index = 0 // the last list may not have arrived
}
