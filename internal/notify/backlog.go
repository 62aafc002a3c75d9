package notify

import (
	"context"
	"slices"
	"sort"
	"sync"
)

// maxBacklog is the number of notifications by which a receiver may lag before it needs a feed of its own.
const maxBacklog = 4 * maxPending

// backlog has the latest notifications of the feed that all senders share.
type backlog struct {
	folding sync.Mutex // guards feed
	feed    *feed

	mu         sync.Mutex
	news       []*notification // of the records in (start, end]; they never change
	start, end uint64
	changed    chan struct{}
}

func newBacklog(f *feed) *backlog {
	return &backlog{feed: f, start: f.after, end: f.sequence(), changed: make(chan struct{})}
}

// fill follows the journal until ctx ends or that fails.
func (b *backlog) fill(ctx context.Context) error {
	return b.feed.follow(ctx, &b.folding, func(found []*notification, end uint64) bool {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.news, b.end = append(b.news, found...), end
		if extra := len(b.news) - maxBacklog; extra > maxPending {
			b.start, b.news = b.news[extra-1].Sequence, slices.Clone(b.news[extra:])
		}
		close(b.changed)
		b.changed = make(chan struct{})
		return true
	})
}

// after returns the notifications from after a record up to end, and a channel that is closed
// when there are more. The channel is nil if the backlog does not reach back that far.
func (b *backlog) after(sequence uint64) (news []*notification, end uint64, changed <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if sequence < b.start {
		return nil, b.start, nil
	}
	return newsAfter(b.news, sequence), b.end, b.changed
}

func newsAfter(news []*notification, sequence uint64) []*notification {
	return news[sort.Search(len(news), func(i int) bool { return news[i].Sequence > sequence }):]
}

// activeAlerts returns those of a receiver that were raised up to a record.
func (b *backlog) activeAlerts(ctx context.Context, e endpoint, upTo uint64) ([]*notification, error) {
	b.folding.Lock()
	defer b.folding.Unlock()
	return b.feed.activeAlerts(ctx, func(n *notification) bool { return n.Sequence <= upTo && e.wants(n) })
}
