package segment

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"
	"sort"
	"strings"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/leadership-journal/journald/replay/seal"
)

const (
	segmentsFolder = "segments"
	tailsFolder    = "tails"
	viewsFolder    = "views"
)

// object is a segment or a tail, as its name describes it. It covers the
// sequences in (after, last], including those that a restore has skipped.
type object struct {
	folder      string
	after, last uint64
	root        tlog.Hash
}

func (o object) name() string {
	return fmt.Sprintf("%s/%016d-%016d-%x.zst", o.folder, o.after+1, o.last, o.root[:])
}

func parseName(name string) (o object, ok bool) {
	var root []byte
	var first uint64
	folder, rest, _ := strings.Cut(name, "/")
	_, err := fmt.Sscanf(rest, "%16d-%16d-%64x", &first, &o.last, &root)
	o.folder, o.after = folder, first-1
	copy(o.root[:], root)
	return o, err == nil && o.after < o.last && o.name() == name
}

// catalog is a listing of objects, ordered by their last records. It is never changed.
type catalog []object

func newCatalog(objects []object) catalog {
	slices.SortFunc(objects, func(a, b object) int {
		return cmp.Or(cmp.Compare(a.last, b.last), cmp.Compare(b.after, a.after),
			cmp.Compare(b.folder, a.folder), bytes.Compare(a.root[:], b.root[:]))
	})
	return slices.Compact(objects)
}

func (c catalog) last() uint64 {
	if len(c) == 0 {
		return 0
	}
	return c[len(c)-1].last
}

// from returns the objects that end at or after a sequence.
func (c catalog) from(sequence uint64) catalog {
	return c[sort.Search(len(c), func(i int) bool { return c[i].last >= sequence }):]
}

// find returns the segment that covers a sequence, or else the tail that reaches furthest.
func (c catalog) find(sequence uint64) (found object, _ error) {
	next := uint64(math.MaxUint64)
	for _, o := range c.from(sequence) {
		if next = min(next, o.after); o.after < sequence {
			if found = o; o.folder == segmentsFolder {
				break
			}
		}
	}
	switch {
	case next == math.MaxUint64:
		problem := fmt.Sprintf("the segments from record %d on are missing", sequence)
		return found, &Damage{Sequence: sequence, last: math.MaxInt64, Problem: problem}
	case next >= sequence:
		problem := fmt.Sprintf("the segment with the records %d to %d is missing", sequence, next)
		return found, &Damage{Sequence: sequence, last: next, Problem: problem}
	}
	return found, nil
}

// missing returns a [Damage] for the first sequence in (after, last] that no object has.
func (c catalog) missing(after, last uint64) error {
	for after < last {
		o, err := c.find(after + 1)
		if err != nil {
			return err
		}
		after = o.last
	}
	return nil
}

// compare returns an error if an object ends with a tree's newest leaf, and names another root.
func (c catalog) compare(tree *seal.Tree) error {
	for _, o := range c.from(tree.Size()) {
		if o.last > tree.Size() {
			break
		}
		if o.root != tree.Root() {
			return o.damaged("the records up to its end have another root: it was changed, or is of another journal")
		}
	}
	return nil
}

// without returns the other objects.
func (c catalog) without(objects []object) catalog {
	if len(objects) == 0 {
		return c
	}
	return slices.DeleteFunc(slices.Clone(c), func(o object) bool { return slices.Contains(objects, o) })
}

// gapEnd returns the last sequence of the gap in which a sequence is.
func (c catalog) gapEnd(sequence uint64) uint64 {
	end := uint64(math.MaxInt64)
	for _, o := range c.from(sequence) {
		end = min(end, o.after)
	}
	return max(end, sequence)
}
