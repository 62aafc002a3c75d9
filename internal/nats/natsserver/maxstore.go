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

	// maxStoreFile, in the data directory, has one line: the size in bytes, a space, and one of the two comments.
	maxStoreFile      = "max-store"
	configuredComment = "configured"
	defaultComment    = "bytes that the embedded server may store; it rises with the disk, and never falls"
)

// storageLimit is the limit on the total size of the server's streams.
type storageLimit struct {
	bytes        int64
	isConfigured bool
}

// resolveStorageLimit returns the limit for this start. If requested is 0, it follows the disk.
//
// The limit must never shrink, because the server refuses streams that are larger than its store. So it is saved in the data
// directory. One that was configured stays when the setting is missing, or the next start with the setting would fail.
func resolveStorageLimit(dir string, requested int64) (int64, error) {
	saved, err := readStorageLimit(dir)
	if err != nil {
		return 0, err
	}

	limit := saved
	switch {
	case requested > 0 && requested < saved.bytes:
		return 0, fmt.Errorf("MaxStore of %s is %d bytes and can't be lowered to %d: streams there may be larger",
			dir, saved.bytes, requested)
	case requested > 0:
		limit = storageLimit{bytes: requested, isConfigured: true}
	case !saved.isConfigured:
		space, err := disk.SpaceFor(dir)
		if err != nil {
			return 0, err
		}
		limit.bytes = max(saved.bytes, defaultStorageLimit(space))
	}
	if limit == saved {
		return saved.bytes, nil
	}
	return limit.bytes, writeStorageLimit(dir, limit)
}

// defaultStorageLimit is all the space in whole GiB, since the streams get only a part of their store (see package storesize).
func defaultStorageLimit(space int64) int64 { return max(space/gib, 1) * gib }

// readStorageLimit returns the limit saved in the data directory, which has 0 bytes if there is none yet.
func readStorageLimit(dir string) (limit storageLimit, err error) {
	text, err := os.ReadFile(filepath.Join(dir, maxStoreFile)) //nolint:gosec // our own directory
	if errors.Is(err, fs.ErrNotExist) {
		return limit, nil
	}
	if err != nil {
		return limit, fmt.Errorf("read MaxStore: %w", err)
	}

	number, comment, _ := strings.Cut(string(text), " ")
	n, err := strconv.ParseInt(number, 10, 64)
	if err != nil || n <= 0 {
		return limit, fmt.Errorf("read MaxStore: %s holds %q, not a number of bytes",
			filepath.Join(dir, maxStoreFile), number)
	}
	return storageLimit{bytes: n, isConfigured: strings.TrimSpace(comment) == configuredComment}, nil
}

func writeStorageLimit(dir string, limit storageLimit) error {
	comment := defaultComment
	if limit.isConfigured {
		comment = configuredComment
	}
	if err := disk.WriteFile(filepath.Join(dir, maxStoreFile), fmt.Appendf(nil, "%d %s\n", limit.bytes, comment)); err != nil {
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
