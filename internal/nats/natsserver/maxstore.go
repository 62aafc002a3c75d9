package natsserver

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/leadership-journal/journald/internal/lib/disk"
	"github.com/leadership-journal/journald/internal/lib/sleep"
)

const (
	gib = 1 << 30

	// maxStoreFile, in the data directory, has one line: the size in bytes, a space, and one of the two comments.
	maxStoreFile      = "max-store"
	configuredComment = "configured"
	defaultComment    = "bytes that the embedded server may store; it rises with the disk"
)

// storageLimit is the limit on the total size of the server's streams.
type storageLimit struct {
	bytes        int64
	isConfigured bool
}

// resolveStorageLimit returns the limit for this start. If requested is 0, it follows the disk.
//
// The limit is saved in the data directory, and the streams fit into the saved one at all times. So a lower one is left to
// [Server.SaveLowerStore]. One that was configured stays when the setting is missing.
func resolveStorageLimit(dir string, requested int64) (bytes int64, isLower bool, err error) {
	saved, err := readStorageLimit(dir)
	if err != nil {
		return 0, false, err
	}

	limit := saved
	switch {
	case requested > 0 && requested < saved.bytes:
		return requested, true, nil
	case requested > 0:
		limit = storageLimit{bytes: requested, isConfigured: true}
	case !saved.isConfigured:
		space, err := disk.SpaceFor(dir)
		if err != nil {
			return 0, false, err
		}
		limit.bytes = max(saved.bytes, defaultStorageLimit(space))
	}
	if limit == saved {
		return saved.bytes, false, nil
	}
	return limit.bytes, false, writeStorageLimit(dir, limit)
}

// HasLowerStore reports whether this start has lowered the limit, so that the streams may have to shrink.
func (s *Server) HasLowerStore() bool { return s.hasLowerStore }

// SaveLowerStore saves a lowered limit as soon as this server's streams fit into it. In a cluster they shrink a moment after the request.
func (s *Server) SaveLowerStore(ctx context.Context) error {
	if !s.hasLowerStore {
		return nil
	}
	for {
		_, reserved, err := s.server.JetStreamReservedResources()
		if err != nil {
			return fmt.Errorf("read the size of the streams: %w", err)
		}
		if reserved <= s.maxStoreBytes {
			return writeStorageLimit(s.opts.Dir, storageLimit{bytes: s.maxStoreBytes, isConfigured: true})
		}
		if !sleep.For(ctx, 50*time.Millisecond) {
			return fmt.Errorf("the streams may still grow to %d bytes: %w", reserved, context.Cause(ctx))
		}
	}
}

// enforcedStorageLimit returns the limit for NATS, which counts each stream with its maximum size, however empty it is.
func (s *Server) enforcedStorageLimit() int64 {
	const none = 1 << 50
	switch {
	case s.hasLowerStore:
		return none // NATS changes no stream while they exceed the limit, not even to shrink it
	case s.opts.Cluster != nil && s.opts.MaxStore == 0:
		return none // so a member with a smaller disk can still join
	}
	return s.maxStoreBytes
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

// shareStorageLimit states a member's limit to the others.
func (s *Server) shareStorageLimit(opts *server.Options) {
	opts.Tags = append(opts.Tags, storeTag+strconv.FormatInt(s.maxStoreBytes, 10))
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
