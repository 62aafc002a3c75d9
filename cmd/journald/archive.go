package main

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/backup/segment"
	"github.com/leadership-journal/journald/internal/lib/blob"
	"github.com/leadership-journal/journald/journal"
)

// openArchive returns the content of an archive as an exported file.
func (p *process) openArchive(ctx context.Context, location string) (io.ReadCloser, error) {
	file, err := segment.OpenExport(ctx, location, blob.S3Options{Environment: p.env})
	switch {
	case errors.Is(err, journal.ErrArchive):
		return nil, unreachableError(err)
	case err != nil:
		return nil, usageError(err)
	}
	return file, nil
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
	if a.Fault != "" {
		text += "\n          " + printable(a.Fault)
	}
	return "Archive:  " + text + "\n"
}
