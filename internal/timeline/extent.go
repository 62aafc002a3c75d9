package timeline

import (
	"slices"
	"time"

	"github.com/leadership-journal/journald/replay"
)

// Extent is the part of the journal that an index covers.
type Extent struct {
	Start     uint64 // the index covers the records after this one
	StartTime time.Time
	End       uint64
	IsFull    bool // the index can't grow backward
}

// Extent returns the part of the journal that the index covers now.
func (x *Index) Extent() Extent {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return Extent{x.start.sequence, x.start.time(), x.end.sequence, x.isFull}
}

// Reaches reports whether the extent begins before a position. The zero
// position is the beginning of the journal.
func (e Extent) Reaches(p replay.Position) bool {
	return e.Start == 0 || p.Sequence > e.Start || p.Time.After(e.StartTime)
}

// Prepend takes over the entries of an index that ends where x starts. It does
// nothing if x has become full in the meantime.
func (x *Index) Prepend(older *Index) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.isFull {
		return
	}
	for k, l := range older.lanes {
		x.lane(k.group, k.component).prepend(l, x.start.sequence)
	}
	x.start, x.isFull = older.start, older.isFull
	x.size += older.size
	x.trim()
}

// prepend joins two lanes. Both have the term and the spans that were current
// at the sequence where they meet.
func (l *lane) prepend(older *lane, meeting uint64) {
	if older.firstGrant.sequence != 0 {
		l.firstGrant = older.firstGrant
	}
	if open := older.openTerm(); open != nil && len(l.terms) > 0 {
		if open.confirmed.sequence != 0 {
			l.terms[0].confirmed = open.confirmed
		}
		older.terms = older.terms[:len(older.terms)-1]
	}
	l.terms = concat(older.terms, l.terms)
	l.marks = concat(older.marks, l.marks)
	l.gaps = concat(older.gaps, l.gaps)
	for _, old := range older.targets {
		t := l.target(old.name)
		if len(t.spans) > 0 && t.spans[0].since.sequence == meeting {
			t.spans = t.spans[1:]
		}
		t.spans = concat(old.spans, t.spans)
	}
}

func concat[T any](older, newer []T) []T {
	if len(older) == 0 {
		return newer
	}
	return slices.Concat(older, newer)
}

// trim enforces the limit. It frees a quarter at once, because it has to visit
// all lanes.
func (x *Index) trim() {
	if x.size <= x.limit {
		return
	}
	x.isFull = true
	for x.size > x.limit*3/4 && x.start.sequence < x.end.sequence {
		x.start.sequence += (x.end.sequence-x.start.sequence)/4 + 1
		for _, l := range x.lanes {
			x.trimLane(l)
		}
	}
}

func (x *Index) trimLane(l *lane) {
	l.terms = dropEnded(x, l.terms, func(i int) point { return l.terms[i].ended })
	l.marks = dropEnded(x, l.marks, func(i int) point { return l.marks[i].at })
	l.gaps = dropEnded(x, l.gaps, func(i int) point { return l.gaps[i].until })
	for _, t := range l.targets {
		t.spans = dropEnded(x, t.spans, t.spanEnd)
	}
}

// dropEnded removes the entries that ended up to the start of the index, and
// moves the time of the start past them.
func dropEnded[T any](x *Index, entries []T, endOf func(int) point) []T {
	n := 0
	for ; n < len(entries); n++ {
		end := endOf(n)
		if end.sequence == 0 || end.sequence > x.start.sequence {
			break
		}
		x.start.nanos = max(x.start.nanos, min(end.nanos, x.end.nanos))
	}
	if n == 0 {
		return entries
	}
	x.size -= n
	return append([]T(nil), entries[n:]...) // frees the old array
}

func (t *target) spanEnd(i int) point {
	if i+1 == len(t.spans) {
		return point{}
	}
	return t.spans[i+1].since
}
