package natsserver

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/leadership-journal/journald/journal"
)

const (
	minFree     = 1 << 20     // bytes; with less the disk counts as full
	recoverFree = 16 << 20    // bytes; a full disk has room again from here on
	recheckRoom = time.Second // interval between looks at a full disk

	// noFilesFor is the time for which a lack of file descriptors counts as
	// an obstacle. It comes and goes with the connections.
	noFilesFor = time.Minute
)

var errNoFiles = errors.New("no file descriptor is free: raise the limit of the process, ulimit -n or LimitNOFILE of systemd")

// Obstacle returns the reason why the server can't store events now, or nil. It
// wraps [journal.ErrNoSpace] if the disk is full. nats-server only logs such
// errors, and not for atomic batches: clients get no answer. After a write to a
// full disk it writes nothing more until it is restarted, even if there is
// room.
func (s *Server) Obstacle() error {
	if free, err := freeDisk(s.opts.Dir); s.fullAt.Load() != nil || err == nil && free < minFree {
		return journal.ErrNoSpace
	}
	dir, err := os.Open(s.opts.Dir)
	if err == nil {
		err = dir.Close()
	}
	now := time.Now()
	if errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) {
		s.noFilesAt.Store(&now)
	}
	if at := s.noFilesAt.Load(); at != nil && now.Sub(*at) < noFilesFor {
		return errNoFiles
	}
	return nil
}

// noteFailure looks for an obstacle in the text of a warning or an error of
// nats-server.
func (s *Server) noteFailure(text string) {
	now := time.Now()
	switch {
	case strings.Contains(text, " - cid:"): // about a client, and may quote it
	case strings.Contains(text, syscall.ENOSPC.Error()):
		s.fullAt.Store(&now)
	case strings.Contains(text, syscall.EMFILE.Error()), strings.Contains(text, syscall.ENFILE.Error()):
		s.noFilesAt.Store(&now)
	}
}

// AwaitRoom returns when the server has to be restarted: its disk was full, and
// has room again. The error wraps [journal.ErrNoSpace]. It is nil if ctx ends
// first.
func (s *Server) AwaitRoom(ctx context.Context) error {
	ticker := time.NewTicker(recheckRoom)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		if s.fullAt.Load() == nil {
			continue
		}
		if free, err := freeDisk(s.opts.Dir); err == nil && free >= recoverFree {
			return fmt.Errorf("%w no more, but the embedded NATS server writes again only once it is started anew", journal.ErrNoSpace)
		}
	}
}
