package segment

import (
	"context"
	"fmt"
	"io"
	"os"

	"github.com/leadership-journal/journald/internal/lib/blob"
	"github.com/leadership-journal/journald/journal"
)

// IsLocation reports whether a name is that of a directory or a bucket.
func IsLocation(name string) bool {
	info, err := os.Stat(name)
	return blob.IsS3(name) || (err == nil && info.IsDir())
}

// Open returns the listed archive at a location. If the store can't be listed, the
// error wraps [journal.ErrArchive].
func Open(ctx context.Context, location string, options blob.S3Options) (*Archive, error) {
	store, err := blob.Open(location, options)
	if err != nil {
		return nil, fmt.Errorf("archive: %w", err)
	}
	a, err := New(store)
	if err != nil {
		return nil, err
	}
	if err := a.Refresh(ctx); err != nil {
		return nil, fmt.Errorf("%w: %w", journal.ErrArchive, err)
	}
	if a.Last() == 0 {
		return nil, fmt.Errorf("%s is a directory or a bucket without an archive", location)
	}
	return a, nil
}

// OpenExport is like [Open], but returns the content as an exported file.
func OpenExport(ctx context.Context, location string, options blob.S3Options) (io.ReadCloser, error) {
	a, err := Open(ctx, location, options)
	if err != nil {
		return nil, err
	}
	r, w := io.Pipe()
	go func() { w.CloseWithError(a.Export(ctx, w)) }() // it ends when the reader is closed
	return r, nil
}
