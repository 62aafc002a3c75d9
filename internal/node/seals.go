package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/snapshot/ledger"
	"github.com/leadership-journal/journald/journal/stream"
	"github.com/leadership-journal/journald/replay/seal"
)

// seals holds the parts that make the journal tamper-evident. The sealer
// periodically signs the Merkle root of all records, and stores the result as a
// checkpoint. After each start, the checker compares the records with the
// stored hashes, to detect any that were changed or removed after they were
// sealed.
type seals struct {
	signingKey *seal.Key
	store      *ledger.Store
	sealer     *ledger.Sealer
	checker    *ledger.Checker
}

// beforeStream has the hashes of all sequences before the stream's first: blank ones for those that the
// journal has skipped at its beginning, and the archive's for records that were cut. Without a cut it needs no archive.
type beforeStream struct{ archived }

func (b beforeStream) AskLastCut(ctx context.Context) (cut uint64, err error) {
	if b.Archive != nil {
		cut, err = b.archived.AskLastCut(ctx)
	}
	return max(cut, b.log.Skipped()), err
}

func (b beforeStream) Tile(ctx context.Context, level int, index uint64) ([]byte, error) {
	switch {
	case index < b.log.Skipped()>>((level+1)*seal.TileHeight):
		return seal.BlankTile(level), nil
	case b.Archive == nil:
		return nil, ledger.ErrNone
	}
	return b.Archive.Tile(ctx, level, index)
}

func (b beforeStream) TreeAt(ctx context.Context, size uint64) (*seal.Tree, error) {
	if size > b.log.Skipped() {
		return b.Archive.TreeAt(ctx, size)
	}
	tree := seal.NewTree(nil)
	tree.SkipTo(size)
	return tree, nil
}

// openSeals initializes n.seals, and returns the number of records that the
// newest checkpoint covers. That is 0 if there is no readable checkpoint.
func (n *Node) openSeals(ctx context.Context, replicas int) (sealed uint64, err error) {
	if n.seals.signingKey, err = ledger.LoadKey(n.effective.SealKey(), n.effective.Instance); err != nil {
		return 0, misconfigured(err)
	}

	n.seals.store = ledger.New(n.Log.JetStream(), replicas)
	if n.segments != nil || n.Log.Skipped() > 0 {
		n.seals.store.UseArchive(beforeStream{archived{n.segments, n.Log}})
	}
	n.seals.checker, err = ledger.NewChecker(ledger.CheckerOptions{
		Store:  n.seals.store,
		Log:    stream.SparingLog{Log: n.Log},
		Logger: n.logger,
	})
	if err != nil {
		return 0, err
	}

	n.seals.sealer, err = ledger.NewSealer(ledger.SealerOptions{
		Store:    n.seals.store,
		Log:      n.Log,
		Key:      n.seals.signingKey,
		Instance: n.effective.Instance,
		Within:   n.config.SealInterval,
		OnDamage: n.seals.checker.ReportDamage,
		Logger:   n.logger,
	})
	if err != nil {
		return 0, err
	}

	newest, err := n.seals.store.Newest(ctx)
	switch {
	case errors.Is(err, ledger.ErrNone):
		return 0, nil
	case err != nil:
		// This does not prevent the start. The sealer logs how to repair it.
		n.logger.ErrorContext(ctx, "the newest checkpoint can't be read", "error", err)
		return 0, nil
	}
	n.warnOfOtherKey(ctx, newest)
	return newest.Size, nil
}

// warnOfOtherKey logs a warning if this instance has signed the newest
// checkpoint with another key. Its key file was lost, or belongs to another
// journal.
//
// The records are still checked, but people who have only the old public key
// can't verify new checkpoints. For a checkpoint by another instance there is
// no warning.
func (n *Node) warnOfOtherKey(ctx context.Context, newest *ledger.Signed) {
	sameInstance := seal.OriginOf(newest.Origin) == seal.Origin(n.effective.Instance)
	if !sameInstance || newest.Key == n.seals.signingKey.Verifier() {
		return
	}
	n.logger.WarnContext(ctx,
		"this instance signed the newest checkpoint with another key; "+
			"restore the old key file and restart, "+
			"or give the new public key to all auditors",
		"file", n.effective.SealKey(), "signedWith", newest.Key, "has", n.seals.signingKey.Verifier())
}

// announceKey keeps this instance's public key in the bucket, so that an auditor
// can save the keys of all instances before they sign anything.
func (n *Node) announceKey(ctx context.Context) error {
	key := n.seals.signingKey.Verifier()
	n.logger.InfoContext(ctx, "signing checkpoints and exports", "publicKey", key)
	for pause := time.Duration(0); sleep.For(ctx, pause); {
		switch err := n.seals.store.AddKey(ctx, key); {
		case err == nil || ctx.Err() != nil:
			pause = time.Minute // the bucket may get lost
		case errors.Is(err, jetstream.ErrNoStreamResponse):
			pause = time.Second // the active instance has yet to create the bucket
		default:
			pause = 10 * time.Second
			n.logger.WarnContext(ctx, "announcing the public key failed", "error", err, "retryIn", pause)
		}
	}
	return nil
}

// checkSeals runs the checker until ctx ends. It returns an error if sealed
// records have changed, which shuts the server down.
func (n *Node) checkSeals(ctx context.Context) error {
	if err := n.seals.checker.Run(ctx); err != nil {
		return unreachable(fmt.Errorf("compare the journal with its seals: %w", err))
	}
	return nil
}
