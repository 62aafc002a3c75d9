package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/nats/natsserver"
	"github.com/leadership-journal/journald/journal/natslog"
)

// RemoveMember takes a stopped member out of the cluster. NATS gives its copies
// to a member without them, now or when one joins. The error wraps
// [api.ErrNoSuchMember] or [api.ErrRemovalRefused] if nothing was changed for
// such a reason.
func (m *Member) RemoveMember(ctx context.Context, name string) error {
	meta := m.meta()
	i := slices.IndexFunc(meta.Peers, func(id string) bool { return m.peers.name(id) == name })
	if i < 0 {
		return fmt.Errorf("%w: %q; the members are %s", api.ErrNoSuchMember, name,
			strings.Join(slices.Sorted(maps.Keys(m.Members())), ", "))
	}
	id := meta.Peers[i]
	if why := m.whyNotRemove(meta, id); why != "" {
		return fmt.Errorf("%w: %s", api.ErrRemovalRefused, why)
	}

	ctx, cancel := context.WithTimeout(ctx, 5*requestTimeout)
	defer cancel()
	if err := m.checkOtherCopies(ctx, name); err != nil {
		return err
	}

	var answer struct{ Error *jetstream.APIError }
	reply, err := m.system.RequestWithContext(ctx, "$JS.API.SERVER.REMOVE", fmt.Appendf(nil, `{"peer_id":%q}`, id))
	if err == nil {
		err = json.Unmarshal(reply.Data, &answer)
	}
	if err == nil && answer.Error != nil {
		err = answer.Error
	}
	if err != nil {
		return fmt.Errorf("remove member %s: %w", name, err)
	}
	m.logger.InfoContext(ctx, "member removed", "member", name)
	return nil
}

// whyNotRemove returns the reason against removing a member, or "".
func (m *Member) whyNotRemove(meta natsserver.Group, id string) string {
	name := m.peers.name(id)
	others := slices.DeleteFunc(slices.Clone(meta.Peers), func(other string) bool { return other == id })
	running := m.peers.countHeard(others)
	switch {
	case running <= len(others)/2:
		return fmt.Sprintf("without %s, %d of the %d remaining members would be running, which is no majority; "+
			"start the others first", name, running, len(others))
	case m.peers.hears(id):
		return name + " is running, and NATS would delete its copy of the journal; stop it first"
	}
	return ""
}

// checkOtherCopies refuses the removal unless the journal has a leader, and a
// majority of its other copies are on running members.
func (m *Member) checkOtherCopies(ctx context.Context, name string) error {
	s, err := m.js.Stream(ctx, natslog.Name)
	if err == nil && s.CachedInfo().Cluster.Leader == "" {
		err = errors.New("it has no leader")
	}
	if err != nil {
		return fmt.Errorf("ask for the copies of the journal: %w", err)
	}

	running := m.Members()
	others, good := 1, 1 // the leader
	for _, replica := range s.CachedInfo().Cluster.Replicas {
		if replica.Name != name && replica.Peer != name {
			others++
			if running[replica.Name] {
				good++
			}
		}
	}
	if good <= others/2 {
		return fmt.Errorf("%w: without %s, %d of the %d remaining copies of the journal would be running, which is no majority",
			api.ErrRemovalRefused, name, good, others)
	}
	return nil
}
