package main

import (
	"context"
	"errors"

	"github.com/leadership-journal/journald/archive"
	"github.com/leadership-journal/journald/internal/backup/segment"
	"github.com/leadership-journal/journald/internal/lib/blob"
	"github.com/leadership-journal/journald/replay/export"
	"github.com/leadership-journal/journald/replay/verify"
)

// archivedClaims opens the archive, and checks each snapshot that a restore may use.
func (v *verifyCommand) archivedClaims(ctx context.Context) (claims []verify.Claim, err error) {
	if v.archive, err = segment.Open(ctx, v.source.file, blob.S3Options{Environment: v.env}); err != nil {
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
		case !errors.Is(err, export.ErrDamaged): // the audit of the records reports that
			return nil, unreachableError(err)
		}
	}
	return claims, nil
}
