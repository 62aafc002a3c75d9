package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/leadership-journal/journald/archive"
	"github.com/leadership-journal/journald/internal/backup/segment"
	"github.com/leadership-journal/journald/internal/lib/blob"
	"github.com/leadership-journal/journald/internal/node"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/export"
	"github.com/leadership-journal/journald/replay/verify"
)

// archivedClaims opens the archive, and checks each snapshot that a restore may use.
func (v *verifyCommand) archivedClaims(ctx context.Context) (claims []verify.Claim, err error) {
	if v.archive, err = segment.Open(ctx, v.source.file, node.S3Options(&v.archiveSettings, v.env)); err != nil {
		return nil, openArchiveError(err)
	}
	if err := v.archive.RefreshSnapshots(ctx); err != nil {
		return nil, unreachableError(err)
	}
	for _, s := range v.archive.UsableSnapshots() {
		name := "the snapshot views/" + s.Name()
		switch _, err := v.archive.LoadSnapshot(ctx, s); {
		case err == nil:
			claims = append(claims, verify.Claim{By: name, Sequence: s.Sequence, View: s.ViewHash})
		case errors.Is(err, archive.ErrDamaged):
			v.violations.add(verify.Violation{Sequence: s.Sequence, Rule: verify.Hash, Detail: name + ": " + err.Error()})
		case errors.Is(err, blob.ErrCold):
			fmt.Fprintf(v.err, "Not checked: %s: %v\n", name, err)
		case !errors.Is(err, export.ErrDamaged): // the audit of the records reports that
			return nil, unreachableError(err)
		}
	}
	return claims, nil
}

// isAcceptedLoss reports whether damage is no violation. Whoever can write to the
// archive can accept a loss, so that counts for nothing against an auditor's evidence.
func (v *verifyCommand) isAcceptedLoss(err error) bool {
	d, ok := errors.AsType[*segment.Damage](err)
	hasEvidence := v.checkpoint != "" || len(v.checkpoints.keys) > 0 || v.authors != nil
	return ok && v.archive != nil && d.Sequence <= v.archive.AcceptedLoss() && !hasEvidence
}

// checkPastLoss checks the objects after the accepted loss, and that a restore gets a view.
func (v *verifyCommand) checkPastLoss(ctx context.Context, summary *verify.Summary) error {
	lost := v.archive.AcceptedLoss()
	fmt.Fprintf(v.err, "The history up to record %d is not known, and its loss was accepted. "+
		"Later records are checked for a restore, but their decisions are not.\n", lost)
	err := v.archive.Check(ctx, lost+1, v.archive.Last(), func(batch []journal.Record) error {
		summary.Records, summary.Last = summary.Records+uint64(len(batch)), batch[len(batch)-1].Sequence
		return nil
	})
	if err == nil {
		_, err = v.archive.View(ctx, slog.New(slog.NewTextHandler(v.err, nil)))
	}
	if errors.Is(err, export.ErrDamaged) {
		v.violations.add(damageViolation(err, summary.Last))
	} else if err != nil {
		return unreachableError(err)
	}
	return nil
}
