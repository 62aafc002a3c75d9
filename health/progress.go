package health

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/lib/utf8text"
)

// Progress returns a probe that checks whether work makes progress. It calls
// the function read for a value that changes with the work, such as a counter.
//
// The probe fails after maxRuns runs in a row with the same value, until the
// value changes. Any change is progress, also to a lower value: a restarted
// worker counts from 0. If read returns an error, the run fails and the value
// stays the same. [Number] and [FileChanges] return functions for read.
func Progress[T comparable](read func(context.Context) (T, error), maxRuns int) (Probe, error) {
	if err := errors.Join(
		errorUnless(read != nil, "there is nothing to read"),
		errorUnless(maxRuns >= 1, "%d is too few runs without progress; the minimum is 1", maxRuns),
	); err != nil {
		return nil, err
	}

	var (
		last          T
		hasLast       bool // a value has been read
		unchangedRuns int  // runs in a row that have read last again
	)
	return func(ctx context.Context) error {
		value, err := read(ctx)
		if err != nil {
			return err
		}
		if !hasLast || value != last {
			last = value
			hasLast = true
			unchangedRuns = 0
			return nil
		}

		unchangedRuns++
		return errorUnless(unchangedRuns < maxRuns,
			"no progress: it has been %v for %d runs", last, unchangedRuns)
	}, nil
}

// Number returns a function for [Progress] that reads a file with one whole
// number.
func Number(path string) func(context.Context) (uint64, error) {
	return func(context.Context) (uint64, error) {
		text, err := utf8text.ReadFile(path)
		if err != nil {
			return 0, err
		}
		n, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64)
		if err != nil {
			return 0, fmt.Errorf("%s has no whole number in it", path)
		}
		return n, nil
	}
}

// FileState is the size of a file and the time of its last change.
type FileState struct {
	Size     int64
	Modified int64 // nanoseconds since 1970
}

// String returns the size and the time, in words.
func (s FileState) String() string {
	return fmt.Sprintf("%d bytes of %s",
		s.Size, time.Unix(0, s.Modified).UTC().Format(time.RFC3339Nano))
}

// FileChanges returns a function for [Progress] that reads the size and
// modification time of a file. A write to the file is progress.
func FileChanges(path string) func(context.Context) (FileState, error) {
	return func(context.Context) (FileState, error) {
		info, err := os.Stat(path)
		if err != nil {
			return FileState{}, err
		}
		return FileState{Size: info.Size(), Modified: info.ModTime().UnixNano()}, nil
	}
}
