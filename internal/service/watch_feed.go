package service

import (
	"sync"

	"encoding/json/v2"

	"github.com/leadership-journal/journald/internal/history"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// Limits of the records that a feed keeps. A stream that falls further behind
// reads the journal.
const (
	maxFeedRecords = 4096
	maxFeedBytes   = 4 << 20
)

// recordFeed is a ring buffer of the newest records, shared by all clients that
// watch the journal. Without it, every stream would read each record from NATS
// and encode it separately.
//
// It holds the consecutive sequences [firstSequence, nextSequence), with
// sequence n at records[n%maxFeedRecords]. The feed never waits for a reader.
// Each stream keeps its own position, and falls back to the journal if that
// position has been evicted. The feed is safe for concurrent use.
type recordFeed struct {
	mu                          sync.Mutex
	firstSequence, nextSequence uint64 // sequences of the oldest record, and of the next one
	bytes                       int    // size of all records
	records                     [maxFeedRecords]*feedRecord
}

func newRecordFeed(v *view.View) *recordFeed {
	next := v.Sequence() + 1
	return &recordFeed{firstSequence: next, nextSequence: next}
}

// recordApplied adds a record. The projector calls it for each record, with the
// view locked.
func (f *recordFeed) recordApplied(r *journal.Record, result view.Result) {
	f.mu.Lock()
	defer f.mu.Unlock()

	if r.Sequence != f.nextSequence {
		// The journal has a hole. Start over to keep the sequences consecutive.
		clear(f.records[:])
		f.firstSequence, f.nextSequence = r.Sequence, r.Sequence
		f.bytes = 0
	}

	for !f.hasRoomFor(len(r.Raw)) {
		oldest := f.firstSequence % maxFeedRecords
		f.bytes -= len(f.records[oldest].record.Raw)
		f.records[oldest] = nil
		f.firstSequence++
	}

	f.records[r.Sequence%maxFeedRecords] = &feedRecord{
		record:  *r,
		verdict: result.Verdict,
		reason:  result.Reason,
	}
	f.bytes += len(r.Raw)
	f.nextSequence = r.Sequence + 1
}

// hasRoomFor reports whether a record of the given size fits without evicting
// another. An empty feed accepts any size. The caller must hold f.mu.
func (f *recordFeed) hasRoomFor(size int) bool {
	count := f.nextSequence - f.firstSequence
	return count == 0 || (count < maxFeedRecords && f.bytes+size <= maxFeedBytes)
}

// maxBytesInHand is the size of the records that a stream takes at once. It keeps
// them in memory while its client is slow, even after the feed has dropped them.
const maxBytesInHand = 256 << 10

// recordsFrom returns the next records from sequence on, which are none if the
// caller is up to date. ok is false if sequence is older than the feed.
func (f *recordFeed) recordsFrom(sequence uint64) (records []*feedRecord, hasMore, ok bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if sequence < f.firstSequence {
		return nil, false, false
	}
	for size := 0; sequence < f.nextSequence && size < maxBytesInHand; sequence++ {
		next := f.records[sequence%maxFeedRecords]
		records = append(records, next)
		size += len(next.record.Raw)
	}
	return records, sequence < f.nextSequence, true
}

// canResumeAt reports whether a stream can continue from the feed at sequence.
// That includes sequences that have not arrived yet.
func (f *recordFeed) canResumeAt(sequence uint64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return sequence >= f.firstSequence
}

// feedRecord is a record with its verdict.
type feedRecord struct {
	record  journal.Record
	verdict view.Verdict
	reason  string

	// encodeOnce ensures that the record is encoded once for all streams.
	encodeOnce sync.Once
	encoded    []byte
	encodeErr  error
}

// encode returns the record in JSON. Only the first call encodes it.
func (r *feedRecord) encode() ([]byte, error) {
	r.encodeOnce.Do(func() {
		r.encoded, r.encodeErr = json.Marshal(new(history.APIRecord(&r.record, r.verdict, r.reason)), json.Deterministic(true))
	})
	return r.encoded, r.encodeErr
}
