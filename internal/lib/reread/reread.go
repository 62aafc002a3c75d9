// Package reread keeps a value in step with the files from which it is read, so
// that credentials can be replaced under a running program.
//
// It needs no goroutine: each call for the value looks for changes. A file
// that can't be read never takes the value away. The error is kept beside it.
package reread

import (
	"log/slog"
	"os"
	"slices"
	"sync"
	"time"
)

// Interval is the longest time for which [File.Get] overlooks a change. It is
// also the time that a writer gets to finish a file; see [SettlesAt].
const Interval = time.Second

// File is a value that is read from one or more files. It is safe for
// concurrent use.
type File[T any] struct {
	paths  []string
	read   func(previous T) (T, error)
	logger *slog.Logger

	mu       sync.Mutex
	value    T
	err      error
	versions []os.FileInfo // of the paths before the last read; nil for a missing file
	readAt   time.Time
	lookedAt time.Time
}

// New reads the value for the first time; [File.Err] tells the result. Empty
// paths are ignored.
//
// The value that read returns counts even with an error. So read returns the
// previous value, or as much of the new one as it can trust.
func New[T any](logger *slog.Logger, read func(previous T) (T, error), paths ...string) *File[T] {
	f := &File[T]{read: read, logger: logger}
	f.paths = slices.DeleteFunc(paths, func(path string) bool { return path == "" })
	f.update(f.look())
	return f
}

// Get returns the value. It looks at the files once in each [Interval].
func (f *File[T]) Get() T {
	f.mu.Lock()
	defer f.mu.Unlock()
	if time.Since(f.lookedAt) >= Interval {
		f.refresh()
	}
	return f.value
}

// Latest looks at the files now. It returns the value, and the error of the last
// read.
func (f *File[T]) Latest() (T, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.refresh()
	return f.value, f.err
}

// Err looks at the files now, and returns the error of the last read.
func (f *File[T]) Err() error {
	_, err := f.Latest()
	return err
}

func (f *File[T]) refresh() {
	// A failed read is repeated even without a change, since its cause may be
	// elsewhere, such as in the file's owner.
	versions, before := f.look(), f.err
	if slices.EqualFunc(versions, f.versions, isSame) && (before == nil || time.Since(f.readAt) < Interval) {
		return
	}

	switch f.update(versions); {
	case f.err == nil:
		f.logger.Info("credentials read again", "files", f.paths)
	case before == nil || before.Error() != f.err.Error():
		f.logger.Error("credentials not read again in full", "error", f.err)
	}
}

// update takes versions from before the read, so that a change during the read
// is noticed next time.
func (f *File[T]) update(versions []os.FileInfo) {
	f.value, f.err = f.read(f.value)
	f.versions, f.readAt = versions, time.Now()
}

func (f *File[T]) look() []os.FileInfo {
	f.lookedAt = time.Now()
	versions := make([]os.FileInfo, len(f.paths))
	for i, path := range f.paths {
		if info, err := os.Stat(path); err == nil {
			versions[i] = info
		}
	}
	return versions
}

func isSame(a, b os.FileInfo) bool {
	if a == nil || b == nil {
		return a == b
	}
	return os.SameFile(a, b) && a.ModTime().Equal(b.ModTime()) && a.Size() == b.Size() && a.Mode() == b.Mode()
}

// SettlesAt returns the time from which a file counts as complete. Editors and
// shells empty a file before they write it, so until then a missing entry proves
// nothing. The result is never more than [Interval] ahead.
func SettlesAt(path string) time.Time {
	info, err := os.Stat(path)
	if err != nil || info.ModTime().After(time.Now()) {
		return time.Now()
	}
	return info.ModTime().Add(Interval)
}
