package natsserver

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/leadership-journal/journald/internal/lib/disk"
)

const (
	gib = 1 << 30

	// Bounds of the default size of the JetStream store. A configured size may
	// lie outside of them.
	minDefaultStore = 1 * gib
	maxDefaultStore = 64 * gib

	// maxStoreFile, in the data directory, has one line: the size in bytes, a
	// space, and maxStoreFileComment.
	maxStoreFile        = "max-store"
	maxStoreFileComment = "bytes that the embedded server may store; raise it by configuration, never lower it"
)

// resolveStorageLimit returns the limit on the total size of the server's
// streams.
//
// The limit must never shrink, because the server refuses streams that are
// larger than its store. But the default depends on the free disk space, which
// does shrink as the journal grows. So the limit is saved in the data
// directory, and later starts can only raise it.
//
// If requested is 0, the saved limit is used, or the default at the first
// start.
func resolveStorageLimit(dir string, requested int64) (int64, error) {
	saved, err := readStorageLimit(dir)
	if err != nil {
		return 0, err
	}

	switch {
	case saved > 0 && (requested == 0 || requested == saved):
		return saved, nil
	case requested > 0 && requested < saved:
		return 0, fmt.Errorf("MaxStore of %s is %d bytes and can't be lowered to %d: streams there may be larger",
			dir, saved, requested)
	case requested == 0:
		usage, err := disk.Stat(dir)
		if err != nil {
			return 0, err
		}
		requested = defaultStorageLimit(int64(usage.Available))
	}
	return requested, writeStorageLimit(dir, requested)
}

// defaultStorageLimit returns half of the free disk space, in whole GiB, from 1
// to 64.
func defaultStorageLimit(free int64) int64 {
	return min(max(free/2/gib*gib, minDefaultStore), maxDefaultStore)
}

// readStorageLimit returns the storage limit saved in the data directory, or 0
// if there is none yet.
func readStorageLimit(dir string) (int64, error) {
	text, err := os.ReadFile(filepath.Join(dir, maxStoreFile)) //nolint:gosec // our own directory
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("read MaxStore: %w", err)
	}

	number, _, _ := strings.Cut(string(text), " ")
	n, err := strconv.ParseInt(number, 10, 64)
	if err != nil || n <= 0 {
		return 0, fmt.Errorf("read MaxStore: %s holds %q, not a number of bytes",
			filepath.Join(dir, maxStoreFile), number)
	}
	return n, nil
}

// writeStorageLimit saves the limit on the size of all streams in the data
// directory.
func writeStorageLimit(dir string, n int64) error {
	line := fmt.Appendf(nil, "%d %s\n", n, maxStoreFileComment)
	if err := disk.WriteFile(filepath.Join(dir, maxStoreFile), line); err != nil {
		return fmt.Errorf("keep MaxStore: %w", err)
	}
	return nil
}

// storeTag begins the tag with which a member states its limit.
const storeTag = "journald-store:"

// shareStorageLimit states a member's limit to the others. NATS refuses a copy whose maximum
// size exceeds it, however empty that is. So NATS enforces only a configured limit, and
// a member with a smaller disk can still join.
func (s *Server) shareStorageLimit(opts *server.Options) {
	opts.Tags = append(opts.Tags, storeTag+strconv.FormatInt(s.maxStoreBytes, 10))
	if s.opts.MaxStore == 0 {
		opts.JetStreamMaxStore = 1 << 50
	}
}

// StoreOf returns the limit that the tags of a member state, or 0.
func StoreOf(tags []string) (store int64) {
	for _, tag := range tags {
		if _, err := fmt.Sscanf(tag, storeTag+"%d", &store); err == nil {
			return store
		}
	}
	return 0
}
