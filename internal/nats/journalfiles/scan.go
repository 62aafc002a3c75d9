package journalfiles

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/leadership-journal/journald/internal/nats/blockfile"
	"github.com/leadership-journal/journald/journal"
)

// scanner holds the state of a search for gaps: ranges of sequences without a
// readable record.
//
// A journal numbers its records from its first one on, and skips none. Damaged bytes don't tell
// which records they held, so the extent of a gap is known only at the next
// intact record:
//
//	record 7 | damaged bytes | record 11    gives the gap 8 to 10
//
// Until then, the scanner remembers the first cause that it has seen.
type scanner struct {
	nextSequence uint64   // sequence after the newest intact record
	pending      Gap      // explains the next gap; First and Last are not set yet
	damaged      bool     // there were unreadable bytes after that record
	deleted      []uint64 // sequences that an entry marks as deleted
}

// scan reads all blocks once, and finds the gaps.
func (f *Files) scan(ctx context.Context) error {
	s := scanner{nextSequence: f.streamInfo.skipped + 1}
	for i, b := range f.blocks {
		isLastBlock := i == len(f.blocks)-1
		err := b.read(ctx,
			func(e *blockfile.Entry) { f.scanEntry(&s, e) },
			func(fault blockfile.Fault) { f.scanFault(&s, b, fault, isLastBlock) })
		if err != nil {
			return err
		}
	}

	// No record follows a gap at the end of the journal. Such a gap extends
	// to the highest sequence of which there is any trace.
	lastIntact := s.nextSequence - 1
	lastDeleted := slices.Max(append(s.deleted, 0))
	f.last = max(lastIntact, lastDeleted, f.streamInfo.last)
	if s.damaged {
		f.last = max(f.last, s.nextSequence) // assume that the bytes held a record
	}
	f.closeGap(&s, f.last+1)
	f.addDeleted(s.deleted)

	// Which records were cut is only known once the server runs. A reader then looks
	// for all before the stream's first one in the archive.
	for f.streamInfo.mayBeCut && len(f.gaps) > 0 && f.gaps[0].First == f.firstStored() {
		f.cut, f.gaps = f.gaps[0].Last, f.gaps[1:]
	}
	return nil
}

func (f *Files) scanEntry(s *scanner, e *blockfile.Entry) {
	switch {
	case e.Sequence <= f.streamInfo.skipped:
		// The server marks the end of the skipped sequences by a tombstone.
	case e.Kind == blockfile.Tombstone:
		s.deleted = append(s.deleted, e.Sequence)
	case e.Sequence < s.nextSequence:
		// This sequence is already accounted for.
	case e.Kind == blockfile.Erased:
		s.pending.Cause = cmp.Or(s.pending.Cause, "deleted")
		s.deleted = append(s.deleted, e.Sequence)
	default:
		if s.nextSequence == 1 && !f.streamInfo.mayBeCut && isBeginning(f.record(e)) {
			f.streamInfo.skipped, s.nextSequence, s.deleted = e.Sequence-1, e.Sequence, nil // the metadata is lost
		}
		f.closeGap(s, e.Sequence)
		s.nextSequence = e.Sequence + 1
	}
}

func isBeginning(r journal.Record) bool { return r.Sequence > 1 && r.Follows(0) }

// scanFault handles a damaged part of the block b. It is either a write that a
// crash interrupted, an entry that could be corrected, or a loss.
func (f *Files) scanFault(s *scanner, b *block, fault blockfile.Fault, isLastBlock bool) {
	cause := fmt.Sprintf("%s is damaged at byte %d: %s",
		filepath.Base(b.path), fault.Start, fault.Cause)

	// An interrupted write at the end of the journal is harmless, because
	// it was never acknowledged. A replicated stream syncs its files less
	// often, so intact records may follow such a write. The server then
	// fetches the missing ones from another replica.
	isTornWrite := isLastBlock && fault.Unfinished && (fault.AtEnd || f.streamInfo.replicated)
	if isTornWrite {
		s.pending.Cause = cmp.Or(s.pending.Cause, cause)
		s.pending.onOtherReplica = f.streamInfo.replicated
		b.tornWrite = &fault
		return
	}

	b.faults = append(b.faults, fault)
	if e := fault.Corrected; e != nil {
		f.scanEntry(s, e)
		if e.Kind == blockfile.Message {
			f.corrected = append(f.corrected, Gap{First: e.Sequence, Last: e.Sequence, Cause: cause})
		}
		return
	}

	s.pending.Cause = cmp.Or(s.pending.Cause, cause)
	s.damaged = true
}

// closeGap records the gap that ends just before sequence, if any records were
// skipped, and resets the scanner for the next one.
func (f *Files) closeGap(s *scanner, sequence uint64) {
	if sequence > s.nextSequence {
		g := s.pending
		g.First, g.Last = s.nextSequence, sequence-1
		g.Cause = cmp.Or(g.Cause, "missing in the files")
		f.gaps = append(f.gaps, g)
	}
	s.pending, s.damaged = Gap{}, false
}

// addDeleted adds a gap for each deleted record that is not in one yet. The
// server can delete a record by writing a tombstone later in the stream, so the
// record still looked intact when the scan passed it.
func (f *Files) addDeleted(sequences []uint64) {
	missing := f.gaps // sorted, unlike the gaps that are appended below
	for _, n := range sequences {
		_, isMissing := slices.BinarySearchFunc(missing, n, func(g Gap, n uint64) int {
			if g.First <= n && n <= g.Last {
				return 0
			}
			return cmp.Compare(g.First, n)
		})
		if n > 0 && !isMissing && !f.deleted[n] {
			f.deleted[n] = true
			f.gaps = append(f.gaps, Gap{First: n, Last: n, Cause: "deleted"})
		}
	}
	slices.SortFunc(f.gaps, func(a, b Gap) int { return cmp.Compare(a.First, b.First) })
}
