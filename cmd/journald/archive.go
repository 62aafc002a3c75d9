package main

import (
	"context"
	"fmt"
	"io"
	"os"

	"github.com/leadership-journal/journald/config"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/blob"
	"github.com/leadership-journal/journald/internal/node"
)

// isArchive reports whether the name of a file is that of an archive.
func isArchive(name string) bool {
	info, err := os.Stat(name)
	return blob.IsS3(name) || (name != "-" && err == nil && info.IsDir())
}

// openArchive returns the content of an archive as an exported file.
func (p *process) openArchive(ctx context.Context, location string) (io.ReadCloser, error) {
	segments, err := node.OpenSegments(&config.Archive{Location: location}, p.env)
	if err != nil {
		return nil, err
	}
	if err := segments.Refresh(ctx); err != nil {
		return nil, unreachableError(err)
	}
	if segments.Last() == 0 {
		return nil, usageError(fmt.Errorf("%s is a directory or a bucket without an archive", location))
	}
	r, w := io.Pipe()
	go func() { w.CloseWithError(segments.Export(ctx, w)) }() // it ends when the reader is closed
	return r, nil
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
