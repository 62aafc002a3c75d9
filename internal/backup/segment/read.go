package segment

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
)

// Each passes the records from one sequence up to another to fn, in batches that
// it may keep. With subjects, which are filters as in NATS, it passes only those
// that match one. It finds damage by checksums; [Archive.Check] does more.
func (a *Archive) Each(ctx context.Context, from, to uint64, subjects []string, fn func([]journal.Record) error) error {
	for from = max(from, 1); from <= to; {
		batch, last, err := a.nextFrame(ctx, from, to, subjects)
		if err != nil {
			return err
		}
		batch = slices.DeleteFunc(batch, func(r journal.Record) bool { return !isSelected(r.Subject, subjects) })
		if len(subjects) > 0 {
			for i := range batch {
				batch[i].Raw = bytes.Clone(batch[i].Raw) // or a page of records would keep a frame for each
			}
		}
		if len(batch) > 0 {
			if err := fn(batch); err != nil {
				return err
			}
		}
		from = last + 1
	}
	return nil
}

// nextFrame returns the first frame in a range that may have a subject, and its
// last sequence. It looks at one object, and returns the end of that if there is none.
func (a *Archive) nextFrame(ctx context.Context, from, to uint64, subjects []string) (batch []journal.Record, last uint64, err error) {
	err = a.with(ctx, from, func(o object, h *header) error {
		last = o.last
		i := slices.IndexFunc(h.Frames, func(f frame) bool {
			return f.Last >= from && f.First <= to && (len(subjects) == 0 || slices.ContainsFunc(subjects, f.mayMatch))
		})
		if i < 0 {
			return nil
		}
		f := &h.Frames[i]
		text, err := a.lines(ctx, o, f)
		if err != nil {
			return err
		}
		if batch, err = f.parse(o, text, from, to, subjects...); err == nil && i == 0 && from <= f.First && !batch[0].Follows(o.after) {
			return o.damaged("its first records are missing")
		}
		last = f.Last
		return err
	})
	return batch, last, err
}

func (a *Archive) readFrame(ctx context.Context, o object, f *frame, from, to uint64) ([]journal.Record, error) {
	text, err := a.lines(ctx, o, f)
	if err != nil {
		return nil, err
	}
	return f.parse(o, text, from, to)
}

// lines returns the text of a frame. An answer often needs many single records of the same one.
func (a *Archive) lines(ctx context.Context, o object, f *frame) ([]byte, error) {
	if text, ok := a.frames.Get(f.SHA256); ok {
		return text, nil
	}
	text, err := a.getPart(ctx, o, f.offset, f.Size)
	if err == nil {
		text, err = a.codec.unpack(o, f, text)
	}
	if err == nil {
		a.frames.Add(f.SHA256, text)
	}
	return text, err
}

// SequenceAt returns the first sequence at or after a time, or to+1 if there is
// none up to that. It assumes that times rise from one segment to the next.
func (a *Archive) SequenceAt(ctx context.Context, at time.Time, to uint64) (uint64, error) {
	found, err := a.SequenceIn(ctx, at, 1, to)
	for {
		damage, ok := errors.AsType[*Damage](err)
		if !ok || damage.last >= to {
			return found, err
		}
		// The damage does not matter if a record after it is still too old.
		cause := err
		if found, err = a.SequenceIn(ctx, at, damage.last+1, to); found == damage.last+1 {
			return 0, cause
		}
	}
}

// SequenceIn is like [Archive.SequenceAt], but returns at least from.
func (a *Archive) SequenceIn(ctx context.Context, at time.Time, from, to uint64) (uint64, error) {
	low, high := from, to+1
	for low < high {
		err := a.with(ctx, low+(high-low)/2, func(o object, h *header) error {
			switch i := slices.IndexFunc(h.Frames, func(f frame) bool { return !f.Newest.Before(at) }); i {
			case -1:
				low = o.last + 1
			case 0:
				high = o.after + 1
			default:
				low, high = h.Frames[i].First, h.Frames[i].First
			}
			return nil
		})
		if err != nil {
			return 0, err
		}
	}
	if high > to {
		return to + 1, nil
	}

	batch, last, err := a.nextFrame(ctx, max(from, high), to, nil)
	if i := slices.IndexFunc(batch, func(r journal.Record) bool { return !r.Time.Before(at) }); i >= 0 {
		last = batch[i].Sequence - 1
	}
	return min(last, to) + 1, err
}

// Tile returns a complete tile of the journal's Merkle tree, as [seal.Tiles] does.
func (a *Archive) Tile(ctx context.Context, level int, index uint64) ([]byte, error) {
	key, width := [2]uint64{uint64(level), index}, uint64(1)<<((level+1)*seal.TileHeight)
	hashes, ok := a.tiles.Get(key)
	if ok {
		return hashes, nil
	}

	end := (index + 1) * width
	err := a.with(ctx, end, func(o object, h *header) error {
		switch i := slices.IndexFunc(h.Tiles, func(t seal.Tile) bool { return t.Level == level && t.Index == index }); {
		case i >= 0:
			hashes = h.Tiles[i].Hashes
		case end < h.Frames[0].First:
			hashes = seal.BlankTile(level)
		case level > 0:
			return o.damaged("it lacks a tile")
		}
		return nil
	})
	if err == nil && hashes == nil {
		err = a.Each(ctx, end-width+1, end, nil, func(batch []journal.Record) error {
			for i := range batch {
				leaf := seal.Leaf(&batch[i])
				hashes = append(hashes, leaf[:]...)
			}
			return nil
		})
	}
	if err == nil {
		a.tiles.Add(key, hashes)
	}
	return hashes, err
}
