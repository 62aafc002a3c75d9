package observertest

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/journal"
)

// InMemory returns a journal that begins with the imported records. Unlike
// [New] it does no I/O, so it works with the virtual clock of testing/synctest.
func InMemory(tb testing.TB, imported ...journal.Record) *Journal {
	tb.Helper()
	return newJournal(tb, &memoryLog{records: imported}, observer.NewPositionsInBucket(&memoryBucket{}))
}

// memoryLog is a journal.Log in which records[i] has the sequence i+1.
type memoryLog struct {
	mu      sync.Mutex
	records []journal.Record
}

func (l *memoryLog) Append(
	ctx context.Context, events ...journal.Event,
) (acks []journal.Ack, err error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range events {
		text, err := events[i].Encode()
		if err != nil {
			return nil, err
		}
		sequence := uint64(len(l.records) + 1)
		record := journal.NewRecord(sequence, time.Now().UTC(), events[i].Subject(), text)
		l.records = append(l.records, record)
		acks = append(acks, journal.Ack{Sequence: sequence})
	}
	return acks, nil
}

func (l *memoryLog) Read(_ context.Context, from uint64, limit int) ([]journal.Record, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	rest := l.records[from-1:]
	return rest[:min(limit, len(rest))], nil
}

// Follow passes on the stored records. An observer never waits for more.
func (l *memoryLog) Follow(_ context.Context, from uint64, fn func([]journal.Record) error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := fn(l.records[from-1:]); err != nil {
		return err
	}
	return errors.New("an observer has read beyond the end of the journal")
}

func (l *memoryLog) Last(context.Context) (uint64, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return uint64(len(l.records)), nil
}

// memoryBucket implements Get and Put, which is all that observer.Positions
// uses. The embedded interface is nil, so any other method panics.
type memoryBucket struct {
	jetstream.KeyValue
	entries sync.Map
}

func (b *memoryBucket) Put(_ context.Context, key string, value []byte) (uint64, error) {
	b.entries.Store(key, memoryEntry{value: value})
	return 1, nil
}

func (b *memoryBucket) Get(_ context.Context, key string) (jetstream.KeyValueEntry, error) {
	if entry, ok := b.entries.Load(key); ok {
		return entry.(memoryEntry), nil
	}
	return nil, jetstream.ErrKeyNotFound
}

type memoryEntry struct {
	jetstream.KeyValueEntry
	value []byte
}

func (e memoryEntry) Value() []byte { return e.value }
