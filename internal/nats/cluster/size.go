package cluster

import (
	"context"
	"slices"

	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/internal/nats/natsserver"
)

// SmallestStore returns the least nats.maxStore of the members, and whether all have stated
// theirs. One that is away does not.
func (m *Member) SmallestStore(ctx context.Context) (smallest int64, isOfAll bool) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout/2)
	defer cancel()
	silent := m.meta().Peers
	smallest, isOfAll = m.MaxStore(), true
	err := natsconn.AskRaft(ctx, m.system, natsserver.SystemAccount, natsserver.MetaGroup, func(s natsconn.RaftState) bool {
		if store := natsserver.StoreOf(s.Tags); store > 0 {
			smallest = min(smallest, store)
		} else {
			isOfAll = false
		}
		silent = slices.DeleteFunc(silent, func(id string) bool { return id == natsconn.PeerID(s.Server) })
		return len(silent) == 0
	})
	return smallest, isOfAll && err == nil
}
