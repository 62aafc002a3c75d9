package datadir

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/leadership-journal/journald/internal/lib/disk"
	"github.com/leadership-journal/journald/internal/lib/shell"
	"github.com/leadership-journal/journald/internal/nats/journalfiles"
	"github.com/leadership-journal/journald/journal"
)

const unverifiedDir = "unverified"

// KeepCopy protects a member's copy of the journal until [Dir.ReleaseCopy].
//
// The servers at the routes may be of a release without identities, or may have been
// rolled back together. NATS would then replace this copy, which may be the only one
// with the newest records.
// The copy of an earlier start stays if it was never released.
func (d *Dir) KeepCopy() error {
	kept, unfinished := d.join(unverifiedDir), d.join(unverifiedDir+".new")
	if exists(kept) || !journalfiles.Exists(d.path) {
		return nil
	}

	err := os.RemoveAll(unfinished)
	if err == nil {
		err = journalfiles.Keep(d.path, unfinished)
	}
	if err == nil {
		err = os.Rename(unfinished, kept)
	}
	if err != nil {
		return fmt.Errorf("keep this member's copy of the journal: %w", errors.Join(err, os.RemoveAll(unfinished)))
	}
	return disk.SyncDir(d.path)
}

// NewestKept returns the newest record of the kept copy, or nil.
func (d *Dir) NewestKept(ctx context.Context) (*journal.Record, error) {
	return journalfiles.Newest(ctx, d.join(unverifiedDir))
}

// ReleaseCopy removes the kept copy, once the cluster is known to have its
// records.
func (d *Dir) ReleaseCopy() error { return os.RemoveAll(d.join(unverifiedDir)) }

// ForeignClusterError returns the error for a cluster that lacks a
// record of the kept copy.
func (d *Dir) ForeignClusterError(sequence uint64) error {
	return d.refuse(fmt.Sprintf("has record %d of a journal, and the cluster at nats.cluster.routes does not. "+
		"It is another cluster, or was restored from an older backup. "+
		"`journald export --data %s -f FILE` saves this member's copy. "+
		"To join that cluster anyway, move this directory aside", sequence, shell.Word(d.join(unverifiedDir))))
}
