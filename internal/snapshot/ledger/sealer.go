package ledger

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
	"github.com/leadership-journal/journald/view"
)

// SealerOptions configure a [Sealer].
type SealerOptions struct {
	Store    *Store
	Log      journal.Log // the journal to seal
	Key      *seal.Key
	Instance string // name of this instance in the records of checkpoints
	Every    uint64 // records between two checkpoints; defaults to 10,000

	// Within is the maximum time from a new record to its checkpoint. It
	// defaults to one minute.
	Within time.Duration

	// OnDamage is called once if a record was changed after it was sealed;
	// see [Checker.ReportDamage].
	OnDamage func(error)

	Logger *slog.Logger
}

const (
	defaultEvery  = 10_000
	defaultWithin = time.Minute
)

// Sealer makes later changes to the journal detectable. It adds each record to
// a Merkle tree, stores the tree's hashes in blocks of 256 (tiles), and
// periodically signs the root (a checkpoint). It is not safe for concurrent
// use.
//
// It writes in this order, so that no crash leaves a wrong or incomplete seal:
//
//  1. the complete tiles, each tile of leaves after the tiles above it
//  2. the signed checkpoint
//  3. the checkpoint's record in the journal
//
// After a crash, Begin restores the tree from the tiles of leaves and returns
// the next sequence after them:
//
//   - Crash before all tiles are stored: the missing ones are computed again
//     from the journal. Those that were stored above a missing tile of leaves
//     are computed again too, and must be equal.
//   - Crash between the tiles and the checkpoint: the next checkpoint covers
//     the records.
//   - Crash between the checkpoint and its record: the checkpoint is valid, but
//     has no record in the journal. The next one gets a record again.
//
// A write with an unknown outcome is treated as a crash: Seal returns an error,
// and the keeper calls Begin again.
type Sealer struct {
	opts SealerOptions

	tree         *seal.Tree
	pendingTiles []seal.Tile // complete tiles that are not stored yet
	base         []byte      // for baseKey; stored with a checkpoint, when the tree is verified

	// unverifiedCheckpoint is the newest stored checkpoint, as long as the
	// tree has fewer records. Its root is compared when the tree has
	// reached its size. The sealer writes no checkpoint before.
	unverifiedCheckpoint *Signed

	// lastSequenceAtBegin is the end of the journal when Begin was called.
	// No checkpoint is written until the sealer has caught up with it.
	lastSequenceAtBegin uint64

	// unsealedRecords counts the records since the last checkpoint, except
	// those that only announce a checkpoint.
	unsealedRecords    uint64
	lastCheckpointTime time.Time // time of the last checkpoint, or of Begin
}

// NewSealer returns a sealer, or an error if an option is missing.
func NewSealer(opts SealerOptions) (*Sealer, error) {
	if opts.Store == nil || opts.Log == nil || opts.Key == nil || opts.Instance == "" ||
		opts.OnDamage == nil || opts.Logger == nil {
		return nil, errors.New("ledger: Store, Log, Key, Instance, OnDamage and Logger are required")
	}
	if opts.Every == 0 {
		opts.Every = defaultEvery
	}
	if opts.Within == 0 {
		opts.Within = defaultWithin
	}
	return &Sealer{opts: opts}, nil
}

// Begin looks for the sealed part of the journal, and returns the first
// sequence that Seal needs. If tiles are missing, that is 1.
func (s *Sealer) Begin(ctx context.Context) (from uint64, err error) {
	if err := s.opts.Store.openOrCreate(ctx); err != nil {
		return 0, err
	}

	s.unverifiedCheckpoint, err = s.opts.Store.Newest(ctx)
	if err != nil && !errors.Is(err, ErrNone) {
		return 0, err
	}
	s.lastSequenceAtBegin, err = s.opts.Log.Last(ctx)
	if err != nil {
		return 0, fmt.Errorf("ask the log for its newest record: %w", err)
	}

	s.pendingTiles = nil
	s.unsealedRecords = 0
	s.lastCheckpointTime = time.Now()
	if err := s.restore(ctx); err != nil {
		return 0, s.reportDamage(err)
	}
	return s.tree.Size() + 1, nil
}

// restore restores the tree from the stored tiles. If the store lacks a tile,
// it starts with an empty tree.
func (s *Sealer) restore(ctx context.Context) error {
	leaves, err := s.opts.Store.completeLeaves(ctx)
	if err != nil {
		return err
	}
	if s.base, err = s.opts.Store.base(ctx); err != nil {
		return err
	}
	s.tree, err = s.opts.Store.restoreTree(ctx, leaves, s.addPendingTile)
	if errors.Is(err, ErrNone) {
		s.opts.Logger.WarnContext(ctx, "a tile is missing, sealing the journal from its beginning",
			"error", err)
		s.tree, err = s.opts.Store.treeAtCut(ctx, s.addPendingTile)
	}
	if err == nil {
		err = s.opts.Store.skipCut(ctx, s.tree)
	}

	switch {
	case err != nil:
		return err
	case s.unverifiedCheckpoint == nil:
		s.unsealedRecords = s.tree.Size()
		return nil
	case s.unverifiedCheckpoint.Size > s.tree.Size():
		// The checkpoint is ahead of the tiles. appendRecords verifies it once
		// the tree has caught up, provided that the records still exist.
		return checkLength(ctx, s.opts.Log, s.unverifiedCheckpoint.Size)
	}

	s.unsealedRecords = s.tree.Size() - s.unverifiedCheckpoint.Size
	err = s.checkRoot(ctx, s.unverifiedCheckpoint)
	s.unverifiedCheckpoint = nil
	return err
}

// addPendingTile queues a complete tile for the store. The tree calls it for
// the tiles of lower levels first.
//
// A tile of leaf hashes must be stored after the tiles above it, because
// restore takes it as the proof that these are stored. So addPendingTile
// inserts each higher tile before it.
func (s *Sealer) addPendingTile(t seal.Tile) {
	s.pendingTiles = slices.Insert(s.pendingTiles, len(s.pendingTiles)-t.Level, t)
}

// checkRoot returns an error if the root in a checkpoint differs from the root
// of the tree at that size.
func (s *Sealer) checkRoot(ctx context.Context, c *Signed) error {
	root, err := s.tree.RootAt(c.Size, s.opts.Store.Tiles(ctx))
	if err != nil {
		return err
	}
	if root != c.Root {
		return errRootMismatch(c.Checkpoint)
	}
	return nil
}

// reportDamage calls OnDamage if the error means that the journal was changed.
// It returns the error.
func (s *Sealer) reportDamage(err error) error {
	if errors.Is(err, journal.ErrHole) {
		s.opts.OnDamage(err)
	}
	return err
}

// Seal seals the next records. The parameter v is the view after the last of
// them. Call it about every second, without records if there are none. After an
// error, call Begin again.
func (s *Sealer) Seal(ctx context.Context, records []journal.Record, v *view.View) error {
	if err := s.appendRecords(ctx, records); err != nil {
		return s.reportDamage(err)
	}

	for _, t := range s.pendingTiles {
		if err := s.opts.Store.storeTile(ctx, t); err != nil {
			return s.reportDamage(err)
		}
	}
	s.pendingTiles = nil

	if !s.needsCheckpoint(v) || !s.isCheckpointDue() {
		return nil
	}
	return s.reportDamage(s.writeCheckpoint(ctx, v.Hash()))
}

// isCheckpointDue reports whether enough records or enough time have passed
// since the last checkpoint.
func (s *Sealer) isCheckpointDue() bool {
	return s.unsealedRecords >= s.opts.Every || time.Since(s.lastCheckpointTime) >= s.opts.Within
}

// End writes a checkpoint for the records since the last one. So changes are
// detected even if they are made while no instance is running. NATS can also
// silently drop the last records of a damaged file, which only a checkpoint reveals.
func (s *Sealer) End(ctx context.Context, v *view.View) error {
	if !s.needsCheckpoint(v) {
		return nil
	}
	return s.reportDamage(s.writeCheckpoint(ctx, v.Hash()))
}

// appendRecords adds the leaf hashes of records to the tree.
func (s *Sealer) appendRecords(ctx context.Context, records []journal.Record) error {
	for i := range records {
		r := &records[i]
		if r.Sequence != s.tree.Size()+1 {
			return fmt.Errorf("record %d came instead of %d", r.Sequence, s.tree.Size()+1)
		}

		s.tree.Append(seal.Leaf(r))
		if _, isCheckpoint := r.Event.Data.(*journal.Checkpoint); !isCheckpoint || r.Err != nil {
			s.unsealedRecords++
		}

		if s.unverifiedCheckpoint != nil && s.unverifiedCheckpoint.Size == s.tree.Size() {
			if err := s.checkRoot(ctx, s.unverifiedCheckpoint); err != nil {
				return err
			}
			s.unverifiedCheckpoint = nil
			s.unsealedRecords = 0
		}
	}
	return nil
}

// needsCheckpoint reports whether there are new records to seal. The records of
// checkpoints don't count, or each checkpoint would require another one.
func (s *Sealer) needsCheckpoint(v *view.View) bool {
	size := s.tree.Size()
	isCaughtUp := size == v.Sequence() && size >= s.lastSequenceAtBegin
	return isCaughtUp && s.unverifiedCheckpoint == nil && s.unsealedRecords > 0
}

// writeCheckpoint signs and stores a checkpoint, and then adds a record of it
// to the journal.
func (s *Sealer) writeCheckpoint(ctx context.Context, viewHash string) error {
	if s.base != nil {
		if err := s.opts.Store.put(ctx, baseKey, s.base, mustNotExist); err != nil && !errors.Is(err, errWrongRevision) {
			return err
		}
		s.base = nil
	}

	c := seal.Checkpoint{Size: s.tree.Size(), Root: s.tree.Root(), View: viewHash}
	note, err := s.opts.Key.Sign(c)
	if err != nil {
		return err
	}
	signed := &Signed{Checkpoint: c, Note: note, Key: s.opts.Key.Verifier(), Tail: s.tree.Tail()}

	// Another instance may have stored a checkpoint in the meantime.
	// Replace it only if this tree extends it.
	published, err := s.opts.Store.publish(ctx, signed, func(current *Signed) error {
		return s.checkRoot(ctx, current)
	})
	if err != nil {
		return err
	}

	s.unsealedRecords = 0
	s.lastCheckpointTime = time.Now()
	if !published {
		return nil // another instance has already sealed these records
	}
	return s.appendCheckpoint(ctx, c)
}

// appendCheckpoint adds the record of a checkpoint to the journal. If the
// journal is full, it does without the record, and the checkpoint is still
// valid.
func (s *Sealer) appendCheckpoint(ctx context.Context, c seal.Checkpoint) error {
	id, err := uuid.NewV7()
	if err != nil {
		return fmt.Errorf("make an id for a checkpoint: %w", err)
	}

	_, err = s.opts.Log.Append(ctx, journal.Event{
		ID:     id.String(),
		Source: journal.RoleProjector.Source(s.opts.Instance),
		Group:  "_", // concerns all groups
		Time:   time.Now().UTC(),
		Data:   c.Record(),
	})
	if errors.Is(err, journal.ErrFull) {
		s.opts.Logger.WarnContext(ctx, "the journal is full, stored a checkpoint without a record",
			"sequence", c.Size)
		return nil
	}
	if err != nil {
		return fmt.Errorf("append the checkpoint of %d records: %w", c.Size, err)
	}

	s.opts.Logger.DebugContext(ctx, "stored a checkpoint", "sequence", c.Size, "root", c.Root.String())
	return nil
}
