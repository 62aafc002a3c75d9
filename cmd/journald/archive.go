package main

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/backup/segment"
	"github.com/leadership-journal/journald/internal/node"
	"github.com/leadership-journal/journald/journal"
)

// openArchive returns the content of an archive as an exported file.
func (p *process) openArchive(ctx context.Context, location string) (io.ReadCloser, error) {
	file, err := segment.OpenExport(ctx, location, node.S3Options(&p.archiveSettings, p.env))
	if err != nil {
		return nil, openArchiveError(err)
	}
	return file, nil
}

func openArchiveError(err error) error {
	if errors.Is(err, journal.ErrArchive) {
		return unreachableError(err)
	}
	return usageError(err)
}

// archiveText returns the lines of `journald status` about the archive.
func archiveText(a *api.Archive) string {
	if a == nil {
		return ""
	}
	text := notKnown
	if a.Sequence != nil {
		text = fmt.Sprintf("up to record %d", *a.Sequence)
	}
	if a.Lag != nil {
		text += fmt.Sprintf(", %s behind", a.Lag)
	}
	if a.Cut > 0 {
		text += fmt.Sprintf("; the only copy up to record %d", a.Cut)
	}
	if a.Location != "" {
		text += "; in " + printable(a.Location)
	}
	if a.Fault != "" {
		text += "\n          " + printable(a.Fault)
	}
	return "Archive:  " + text + "\n"
}
