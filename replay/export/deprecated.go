package export

import (
	"context"
	"io"

	"github.com/leadership-journal/journald/journal"
)

// ErrNoPart is the old name of [ErrNotResumable].
//
// Deprecated: use [ErrNotResumable].
var ErrNoPart = ErrNotResumable

// Part is the old name of [PartialFile].
//
// Deprecated: use [PartialFile].
type Part = PartialFile

// ReadPart is the old name of [ReadPartial].
//
// Deprecated: use [ReadPartial].
func ReadPart(name string, in io.Reader) (PartialFile, error) { return ReadPartial(name, in) }

// Pass is the old name of [Reader.EachFast].
//
// Deprecated: use [Reader.EachFast].
func (r *Reader) Pass(ctx context.Context, from uint64, fn func([]journal.Record) error) error {
	return r.EachFast(ctx, from, fn)
}

// End is the old name of [Trailer].
//
// Deprecated: use [Trailer].
type End = Trailer
