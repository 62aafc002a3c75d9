package segment

import (
	"context"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/leadership-journal/journald/internal/lib/blob"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
)

// asidePrefix begins the name of an object that hides another from all readers.
// So a promotion deletes nothing, and another promotion undoes it.
const asidePrefix = tailsFolder + "/set-aside-"

func asideName(name string) string { return asidePrefix + strings.Replace(name, "/", "-", 1) }

// asideIn returns the names of the objects that a listing of the tails hides.
func asideIn(entries []blob.Object) map[string]bool {
	aside := map[string]bool{}
	for _, entry := range entries {
		if rest, ok := strings.CutPrefix(entry.Name, asidePrefix); ok {
			aside[strings.Replace(rest, "-", "/", 1)] = true
		}
	}
	return aside
}

// LiveRecord returns a record after the cut of a live journal, or nil if that has none.
type LiveRecord func(sequence uint64) (*journal.Record, error)

// SetAsideOthers hides the objects that contradict a live journal, and returns their
// number. Records up to cut that only they have are stored again first.
func (a *Archive) SetAsideOthers(ctx context.Context, key *seal.Key, cut uint64, live LiveRecord) (int, error) {
	if err := a.bringBack(ctx, cut); err != nil {
		return 0, err
	}
	names, err := a.otherSnapshots(cut, live)
	if err != nil {
		return 0, err
	}
	for _, o := range a.catalog().from(cut + 1) {
		isOther, err := a.contradicts(ctx, o, live)
		if err == nil && isOther && o.after < cut {
			err = a.keepUpTo(ctx, key, o, cut)
		}
		if err != nil {
			return 0, err
		}
		if isOther {
			names = append(names, o.name())
		}
	}
	for _, name := range names {
		if err := a.put(ctx, asideName(name), []byte("written by journald promote\n")); err != nil {
			return 0, err
		}
	}
	return len(names), a.RefreshAll(ctx)
}

// bringBack shows the hidden objects that the journal may need.
func (a *Archive) bringBack(ctx context.Context, cut uint64) error {
	if err := a.Refresh(ctx); err != nil {
		return err
	}
	for name := range *a.aside.Load() {
		if o, ok := parseName(name); ok && o.last <= cut && a.Missing(o.after, o.last) == nil {
			continue
		}
		if err := a.remove(ctx, asideName(name)); err != nil {
			return err
		}
	}
	return a.RefreshAll(ctx)
}

func (a *Archive) otherSnapshots(cut uint64, live LiveRecord) (names []string, _ error) {
	for _, s := range a.Snapshots() {
		if s.Sequence <= cut {
			continue
		}
		r, err := live(s.Sequence)
		if err != nil {
			return nil, err
		}
		if r == nil || !namesRecord(s.Name(), r) {
			names = append(names, viewsFolder+"/"+s.Name())
		}
	}
	return names, nil
}

func namesRecord(snapshot string, r *journal.Record) bool {
	leaf := seal.Leaf(r)
	return strings.HasSuffix(snapshot, hex.EncodeToString(leaf[:]))
}

// contradicts compares an object's last record. Journals that have diverged never
// agree again, since a record has its time. A damaged object is left to the writer.
func (a *Archive) contradicts(ctx context.Context, o object, live LiveRecord) (bool, error) {
	own, err := live(o.last)
	if own == nil || err != nil {
		return true, err
	}
	var last []journal.Record
	h, err := a.header(ctx, o)
	if err == nil {
		last, err = a.readFrame(ctx, o, &h.Frames[len(h.Frames)-1], o.last, o.last)
	}
	if IsDamage(err) {
		return false, nil
	}
	return err == nil && seal.Leaf(&last[0]) != seal.Leaf(own), err
}

// keepUpTo stores the records of an object up to a sequence as a tail of their own.
func (a *Archive) keepUpTo(ctx context.Context, key *seal.Key, o object, last uint64) error {
	h, err := a.header(ctx, o)
	if err != nil {
		return err
	}
	w := &Writer{archive: a, key: key, surplus: map[object]bool{}}
	if w.tree, err = resumeTree(o.after, h.Edge); err != nil {
		return err
	}
	for _, f := range slices.DeleteFunc(slices.Clone(h.Frames), func(f frame) bool { return f.First > last }) {
		batch, err := a.readFrame(ctx, o, &f, f.First, last)
		if err == nil {
			err = w.Add(ctx, batch)
		}
		if err != nil {
			return err
		}
	}
	return w.Flush(ctx)
}
