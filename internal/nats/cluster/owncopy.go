package cluster

import (
	"context"
	"fmt"
	"time"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/natslog"
)

// holeError returns an error if records are missing within this member's copy: they were
// damaged while it ran, or the member from which it has fetched them lacks them.
func (m *Member) holeError() error {
	if missing := m.MissingIn(natslog.Name); missing > 0 {
		return fmt.Errorf("%w: the copy of member %s lacks %d records; it fetches them at its next start", journal.ErrHole, m.name, missing)
	}
	return nil
}

// AwaitHole returns an error once this member's copy has a hole, or nil if ctx ends first.
// The member must then stop, so that it neither leads nor is copied.
func (m *Member) AwaitHole(ctx context.Context) error {
	for sleep.For(ctx, time.Second) {
		// A copy that is catching up may have a gap until it has applied a cut.
		if m.holeError() != nil && m.Server.CopiesError() == nil {
			if err := m.holeError(); err != nil {
				return err
			}
		}
	}
	return nil
}
