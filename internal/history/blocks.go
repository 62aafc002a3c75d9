package history

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/klauspost/compress/snappy"

	"github.com/leadership-journal/journald/internal/history/records"
	"github.com/leadership-journal/journald/journal"
)

// A list of terms needs a few records of each. A long list, or one for each component, needs so many that it is
// faster to read all records. Nobody knows that in advance. So a block of the journal is read and cached once
// its single reads have cost about as much, which never takes more than twice the better way.
const (
	blockRecords   = 1024
	readsPerBlock  = 32
	recordsPerPack = 16
	maxBlockBytes  = 2 << 20
	maxCounts      = 4096
)

// block has those records of a range of sequences that terms may cite. Their text is compressed, because
// the terms of each component are spread over all blocks: the cache must hold those together, or it is of no use.
type block struct {
	number  uint64
	records []packedRecord
	packs   [][]byte // each has the text of recordsPerPack records
}

// packedRecord has the offsets of a record's subject and body in the text of its pack.
type packedRecord struct {
	sequence           uint64
	unixNano           int64
	subject, body, end int
}

// readCounts has the number of single reads by block.
type readCounts struct {
	mu     sync.Mutex
	counts map[uint64]int
}

// isWorthReading counts a single read.
func (c *readCounts) isWorthReading(block uint64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.counts == nil || len(c.counts) > maxCounts {
		c.counts = map[uint64]int{}
	}
	c.counts[block]++
	return c.counts[block]%readsPerBlock == 0
}

// RecordOfTerm returns a record from its block. If ok is false, the caller has to read it singly.
func (h *Views) RecordOfTerm(ctx context.Context, sequence uint64) (_ journal.Record, ok bool) {
	number := sequence / blockRecords
	b := cached(&h.cache, share, func(b *block) bool { return b.number == number })
	if b == nil && !h.singleReads.isWorthReading(number) {
		return journal.Record{}, false
	}
	if b == nil {
		b = h.readBlock(ctx, number)
	}
	i, ok := slices.BinarySearchFunc(b.records, sequence, func(r packedRecord, s uint64) int { return cmp.Compare(r.sequence, s) })
	if !ok {
		return journal.Record{}, false
	}
	text, err := snappy.Decode(nil, b.packs[i/recordsPerPack])
	if err != nil {
		return journal.Record{}, false
	}
	r := b.records[i]
	return journal.NewRecord(sequence, time.Unix(0, r.unixNano).UTC(), string(text[r.subject:r.body]), text[r.body:r.end]), true
}

func (h *Views) readBlock(ctx context.Context, number uint64) *block {
	const bytesPerRecord = 40
	b, size, last := &block{number: number}, 0, (number+1)*blockRecords-1
	var text []byte
	pack := func() {
		packed := bytes.Clone(snappy.Encode(nil, text)) // without the room for the worst case
		b.packs, size, text = append(b.packs, packed), size+len(packed), text[:0]
	}
	// After an error the block lacks records, whose single reads will report it.
	_ = h.Reader.Each(ctx, records.Query{From: number * blockRecords, Page: blockRecords / 2}, func(r *journal.Record) bool {
		if mayBeCited(r) {
			start := len(text)
			text = append(append(text, r.Subject...), r.Raw...)
			b.records = append(b.records, packedRecord{r.Sequence, r.Time.UnixNano(), start, start + len(r.Subject), len(text)})
			if size += bytesPerRecord; len(b.records)%recordsPerPack == 0 {
				pack()
			}
		}
		return r.Sequence < last && size+len(text) < maxBlockBytes
	})
	pack()
	h.cache.add(b, size)
	return b
}

// mayBeCited is false for the frequent records that hardly any term cites. A yield cites the health runs that failed.
func mayBeCited(r *journal.Record) bool {
	switch d := r.Event.Data.(type) {
	case *journal.Health:
		return d.Status != "pass"
	case *journal.Push, *journal.Join, *journal.Alert, *journal.Clear:
		return false
	}
	return true
}
