package audit

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/backup/segment"
	"github.com/leadership-journal/journald/internal/lib/blob"
	"github.com/leadership-journal/journald/internal/node"
	"github.com/leadership-journal/journald/internal/snapshot"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/export"
	"github.com/leadership-journal/journald/replay/seal"
	"github.com/leadership-journal/journald/replay/verify"
)

// archivedClaims opens the archive, and checks each snapshot that a restore may use.
func (v *verifyCommand) archivedClaims(ctx context.Context) (claims []verify.Claim, err error) {
	if v.archive, err = segment.Open(ctx, v.source.File, node.S3Options(&v.ArchiveSettings, v.Env)); err != nil {
		return nil, cli.OpenArchiveError(err)
	}
	if err := v.archive.RefreshSnapshots(ctx); err != nil {
		return nil, cli.UnreachableError(err)
	}
	for _, s := range v.archive.UsableSnapshots() {
		name := "the snapshot views/" + s.Name()
		switch _, err := v.archive.LoadSnapshot(ctx, s); {
		case err == nil:
			claims = append(claims, verify.Claim{By: name, Sequence: s.Sequence, View: s.ViewHash})
		case errors.Is(err, snapshot.ErrDamaged):
			v.violations.add(verify.Violation{Sequence: s.Sequence, Rule: verify.Hash, Detail: name + ": " + err.Error()})
		case errors.Is(err, blob.ErrCold):
			fmt.Fprintf(v.Err, "Not checked: %s: %v\n", name, err)
		case !errors.Is(err, export.ErrDamaged): // the audit of the records reports that
			return nil, cli.UnreachableError(err)
		}
	}
	return claims, nil
}

// checkPastLoss compares the records after an accepted loss with the Merkle roots of
// the claims. For an archive it also checks that a restore gets its view.
func (v *verifyCommand) checkPastLoss(ctx context.Context, reader *export.Reader, claims []verify.Claim) (s verify.Summary, _ error) {
	manifest, err := reader.Manifest(ctx)
	if err != nil {
		return s, err
	}
	tree := manifest.Tree()
	fmt.Fprintf(v.Err, "The history up to record %d is not known, and its loss was accepted. "+
		"The hashes of later records are checked, but their decisions are not.\n", tree.Size())
	// Whoever can write to the archive can accept a loss, so that counts for nothing against an auditor's evidence.
	if v.checkpoint != "" || len(v.checkpoints.keys) > 0 || v.authors != nil {
		v.violations.add(verify.Violation{Sequence: 1, Rule: ruleFile, Detail: fmt.Sprintf("the records up to %d are missing", tree.Size())})
	}

	claims = slices.DeleteFunc(claims, func(c verify.Claim) bool { return c.Root == tlog.Hash{} })
	err = reader.Each(ctx, manifest.First(), func(batch []journal.Record) error {
		for i := range batch {
			tree.AppendRecord(&batch[i])
			v.compareRoot(tree, claims)
			s.Records, s.Last, s.Until = s.Records+1, batch[i].Sequence, batch[i].Time
		}
		return nil
	})
	if err != nil {
		return s, err
	}
	v.compareRoot(tree, v.endClaims(reader.End()))
	if v.archive != nil {
		_, err = v.archive.View(ctx, slog.New(slog.NewTextHandler(v.Err, nil)))
	}
	return s, err
}

func (v *verifyCommand) compareRoot(tree *seal.Tree, claims []verify.Claim) {
	for _, c := range claims {
		if c.Sequence == tree.Size() && c.Root != (tlog.Hash{}) && c.Root != tree.Root() {
			v.violations.add(verify.Violation{Sequence: c.Sequence, Rule: verify.Hash, Detail: c.By + " has another root than the records"})
		}
	}
}
