package cluster

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/leadership-journal/journald/internal/lib/disk"
	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/journal"
)

const (
	roomInterval = 100 * time.Millisecond

	// A member lacks room from below minRoom until it has enoughRoom again.
	minRoom    = 16 << 20
	enoughRoom = 24 << 20

	// reserveFile holds space for the votes and the metadata that NATS writes even
	// without records. It is freed in steps, since another program may take each.
	reserveFile  = "reserve"
	reserveBytes = 8 << 20
	reserveStep  = 1 << 20
)

// room keeps the leases working while the disks are full.
//
// After one failed write a server in a cluster shuts all of JetStream down, also
// the buckets in memory. A minority may do so. But when no majority has room, the
// members refuse all messages for the disk before a write fails.
type room struct {
	*Member
	isLacking bool
}

func (r *room) step(ctx context.Context) error {
	usage, err := disk.Stat(r.opts.Server.Dir)
	if err != nil {
		return err
	}
	if usage.Used == 0 && usage.Available == 0 {
		return nil // the file system tells no size
	}
	r.isLacking = usage.Available < minRoom || (r.isLacking && usage.Available < enoughRoom)
	r.peers.setLacksRoom(r.isLacking || r.IsRemoved())
	return errors.Join(adjustReserve(filepath.Join(r.opts.Server.Dir, reserveFile), usage.Available), r.adjustLimit(ctx))
}

func (r *room) adjustLimit(ctx context.Context) error {
	// Under the limit NATS would also refuse the copies that a member still needs.
	isFull := r.CopiesError() == nil && r.peers.majorityLacksRoom()
	if r.IsRemoved() || isFull == r.isFull.Load() {
		return nil
	}
	if err := r.RefuseFiles(isFull); err != nil {
		return err
	}
	r.isFull.Store(isFull)
	if isFull {
		r.logger.ErrorContext(ctx, "no majority has room on its disks; records are refused, and leaders go on")
	} else {
		r.logger.InfoContext(ctx, "a majority has room on its disks again")
	}
	return nil
}

// adjustReserve lets the reserve grow or shrink by one step.
func adjustReserve(path string, available uint64) error {
	var size int64
	if info, err := os.Stat(path); err == nil {
		size = info.Size()
	}
	if available < reserveStep/2 && size > 0 {
		return os.Truncate(path, max(size-reserveStep, 0))
	}
	if available < enoughRoom+reserveStep || size >= reserveBytes {
		return nil
	}

	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600) //nolint:gosec // our own directory
	if err != nil {
		return fmt.Errorf("reserve space: %w", err)
	}
	filler := make([]byte, reserveStep)
	_, _ = rand.Read(filler) // never fails; a file system may compress zeros
	_, err = file.Write(filler)
	return errors.Join(err, file.Close())
}

// Obstacle adds the disks of the other members to the obstacles of this server.
func (m *Member) Obstacle() error {
	if m.isFull.Load() && !m.IsRemoved() {
		return fmt.Errorf("%w: %w", journal.ErrNoSpace, disk.ErrMajorityFull)
	}
	return m.Server.Obstacle()
}

func (p *peers) setLacksRoom(lacks bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ownReply.LacksRoom = lacks
}

// majorityLacksRoom reports whether each majority needs a member that lacks room.
func (p *peers) majorityLacksRoom() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	var with, without int
	for _, id := range p.members {
		a, ok := p.answers[id]
		if id == natsconn.PeerID(p.ownReply.Name) {
			a.lacksRoom = p.ownReply.LacksRoom
		}
		if a.lacksRoom {
			without++
		} else if ok && p.pings-a.ping <= awayAfter {
			with++
		}
	}
	return without > 0 && with <= len(p.members)/2
}
