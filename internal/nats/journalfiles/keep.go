package journalfiles

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/leadership-journal/journald/internal/lib/disk"
	"github.com/leadership-journal/journald/internal/nats/blockfile"
	"github.com/leadership-journal/journald/internal/nats/natsnames"
	"github.com/leadership-journal/journald/journal"
)

// Exists reports whether a data directory has the files of a journal, readable
// or not.
func Exists(dataDir string) bool {
	_, err := findStream(dataDir)
	return !errors.Is(err, fs.ErrNotExist)
}

// IsBeingRebuilt reports whether the embedded server was stopped during a
// [natslog.Log.Rebuild].
func IsBeingRebuilt(dataDir string) bool {
	_, err := os.Stat(filepath.Join(dataDir, "jetstream", "$G", "streams", natsnames.Rebuild))
	return err == nil
}

// Keep makes the journal of one data directory appear in a new one, where it
// stays if the server removes it from the first. Full blocks are linked, so
// this takes little time and space even for a large journal. The last
// block is copied, because the server goes on writing to it.
func Keep(dataDir, newDir string) error {
	f, err := find(dataDir)
	if err != nil {
		return err
	}
	relative, err := filepath.Rel(dataDir, f.dir)
	if err != nil {
		return err
	}
	to := filepath.Join(newDir, relative)
	if err := os.MkdirAll(filepath.Join(to, "msgs"), 0o750); err != nil {
		return err
	}

	for i, b := range f.blocks {
		keep := os.Link
		if i == len(f.blocks)-1 {
			keep = copyFile
		}
		if err := keep(b.path, filepath.Join(to, "msgs", filepath.Base(b.path))); err != nil {
			return err
		}
	}
	err = copyFile(filepath.Join(f.dir, "meta.inf"), filepath.Join(to, "meta.inf"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return disk.SyncDir(filepath.Join(to, "msgs"))
}

func copyFile(from, to string) error {
	content, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return writeSynced(to, content)
}

// Newest returns the newest readable record in a data directory, or nil if
// there is none. It reads only the end of the journal.
func Newest(ctx context.Context, dataDir string) (*journal.Record, error) {
	f, err := find(dataDir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	for _, b := range slices.Backward(f.blocks) {
		var newest *blockfile.Entry
		err := b.read(ctx, func(e *blockfile.Entry) {
			if e.Kind == blockfile.Message {
				newest = new(*e)
			}
		}, func(blockfile.Fault) {})
		if err != nil {
			return nil, fmt.Errorf("read the end of the journal: %w", err)
		}
		if newest != nil {
			return new(f.record(newest)), nil
		}
	}
	return nil, nil
}
