package natsserver

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/leadership-journal/journald/internal/lib/disk"
	"github.com/leadership-journal/journald/journal"
)

const (
	// minFreeDiskBytes is the number of free bytes below which the disk counts
	// as full.
	minFreeDiskBytes = 1 << 20
	// freeDiskBytesToRecover is the number of free bytes at which a full disk
	// counts as usable again.
	freeDiskBytesToRecover = 16 << 20
	// diskPollInterval is how often AwaitRoom checks a full disk.
	diskPollInterval = time.Second

	// descriptorShortageWindow is how long a lack of file descriptors is
	// reported after it was last seen. It comes and goes with the connections,
	// so a single check could miss it.
	descriptorShortageWindow = time.Minute
)

var errNoFileDescriptors = errors.New("no file descriptor is free: raise the limit of the process, ulimit -n or LimitNOFILE of systemd")

// Obstacle returns the reason why the server can't store events now, or nil if
// none is known. It wraps [journal.ErrNoSpace] if the disk is full.
//
// When nats-server runs out of disk space or file descriptors, its clients just
// get no answer. Obstacle lets them explain the timeout. It draws on the
// server's log (see detectResourceShortage), and also checks the system itself,
// because the server doesn't log such errors for atomic batches.
func (s *Server) Obstacle() error {
	// After one write to a full disk the server writes nothing more until it is
	// restarted, even if there is room again.
	usage, err := disk.Stat(s.opts.Dir)
	fullNow := err == nil && usage.Available < minFreeDiskBytes
	wasFull := s.diskFullAt.Load() != nil
	if fullNow || wasFull {
		return journal.ErrNoSpace
	}

	// Open a file to find out whether a descriptor is available.
	dir, err := os.Open(s.opts.Dir)
	if err == nil {
		err = dir.Close()
	}
	now := time.Now()
	if errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) {
		s.outOfDescriptorsAt.Store(&now)
	}
	if at := s.outOfDescriptorsAt.Load(); at != nil && now.Sub(*at) < descriptorShortageWindow {
		return errNoFileDescriptors
	}
	return nil
}

// RefuseFiles makes the streams on disk that this server leads refuse all messages,
// or accept them again. Senders are told that the account is full.
func (s *Server) RefuseFiles(refuse bool) error {
	var limits map[string]server.JetStreamAccountLimits
	if refuse {
		limits = map[string]server.JetStreamAccountLimits{"": {
			MaxStore: 0, MaxMemory: -1, MaxStreams: -1, MaxConsumers: -1, MaxAckPending: -1, MemoryMaxStreamBytes: -1, StoreMaxStreamBytes: -1,
		}}
	}
	if err := s.server.GlobalAccount().UpdateJetStreamLimits(limits); err != nil {
		return fmt.Errorf("limit the streams on disk: %w", err)
	}
	return nil
}

// detectResourceShortage looks for a full disk or a lack of file descriptors in
// the text of a warning or an error of nats-server.
func (s *Server) detectResourceShortage(text string) {
	now := time.Now()
	switch {
	case strings.Contains(text, " - cid:"):
		// A message about a connection may quote the client, which must not be
		// able to fake a full disk.
	case strings.Contains(text, disk.ErrFull.Error()):
		s.diskFullAt.Store(&now)
	case strings.Contains(text, syscall.EMFILE.Error()),
		strings.Contains(text, syscall.ENFILE.Error()):
		s.outOfDescriptorsAt.Store(&now)
	}
}

// AwaitRoom returns when the server has to be restarted: its disk was full, and
// has room again. The error wraps [journal.ErrNoSpace]. It is nil if ctx ends
// first.
func (s *Server) AwaitRoom(ctx context.Context) error {
	ticker := time.NewTicker(diskPollInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}

		if s.diskFullAt.Load() == nil {
			continue
		}
		if usage, err := disk.Stat(s.opts.Dir); err == nil && usage.Available >= freeDiskBytesToRecover {
			return fmt.Errorf("%w no more, but the embedded NATS server writes again only once it is started anew",
				journal.ErrNoSpace)
		}
	}
}
