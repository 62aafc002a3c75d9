package datadir

import (
	"errors"
	"fmt"
	"os"

	"github.com/leadership-journal/journald/internal/lib/disk"
)

const singleDir = "single"

// growth is the state of a single instance that becomes a member:
//
//	single <-> waiting -> copying -> member
//
// Each state is recorded before its first step, and each step can be repeated,
// so a start after a crash goes on where the last one ended.
type growth string

const (
	waiting growth = "waiting" // the cluster has nothing of the journal, so there is a way back
	copying growth = "copying" // the cluster may have the journal, and newer records
)

// IsGrowing reports whether the directory was that of a single instance, and its
// journal is still to be copied from [Dir.SinglePath] into the cluster.
func (d *Dir) IsGrowing() bool { return d.read().Growth != "" }

// SinglePath returns the data directory with the files of the single instance.
// journald never removes a journal from there.
func (d *Dir) SinglePath() string { return d.join(singleDir) }

// BeginCopy must be called before anything is copied. From then on the
// directory can't be started as a single instance again.
func (d *Dir) BeginCopy() error { return d.update(func(c *content) { c.Growth = copying }) }

// EndGrowth records that the cluster's copies are verified.
func (d *Dir) EndGrowth() error { return d.update(func(c *content) { c.Growth = "" }) }

func (d *Dir) beginGrowth(want Role) error {
	if exists(d.join(singleDir, natsFiles)) {
		return d.refuse("has two journals of single instances; move " + d.SinglePath() + " elsewhere")
	}
	return d.update(func(c *content) { *c = content{Role: want, HasJournal: true, Identity: c.Identity, Growth: waiting} })
}

// setSingleAside moves the single instance's files to where the member's server
// does not find them, unless they are there.
func (d *Dir) setSingleAside() error {
	if exists(d.join(singleDir, natsFiles)) {
		return nil
	}
	err := os.MkdirAll(d.SinglePath(), 0o750)
	if err == nil {
		err = d.move(d.join(natsFiles), d.join(singleDir, natsFiles))
	}
	if err != nil {
		return fmt.Errorf("set the single instance's files aside: %w", err)
	}
	return nil
}

// abandonGrowth makes the directory that of a single instance again.
func (d *Dir) abandonGrowth() error {
	if exists(d.join(singleDir, natsFiles)) {
		err := os.RemoveAll(d.join(natsFiles))
		if err == nil {
			err = d.move(d.join(singleDir, natsFiles), d.join(natsFiles))
		}
		if err != nil {
			return fmt.Errorf("put the single instance's files back: %w", err)
		}
	}
	return d.update(func(c *content) { *c = content{Role: Role{Mode: Single}, HasJournal: true} })
}

// move renames a directory durably, to or from SinglePath.
func (d *Dir) move(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return errors.Join(disk.SyncDir(d.SinglePath()), disk.SyncDir(d.path))
}
