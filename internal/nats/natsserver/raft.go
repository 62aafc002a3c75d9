package natsserver

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	_ "unsafe" // for go:linkname

	"github.com/nats-io/nats-server/v2/server"
)

// The accounts of an embedded server, and the Raft group in the system account
// that holds the list of members and streams.
const (
	JournalAccount = server.DEFAULT_GLOBAL_ACCOUNT
	SystemAccount  = server.DEFAULT_SYSTEM_ACCOUNT
	MetaGroup      = "_meta_"
)

// Group is this server's part of a Raft group. Servers are named by their peer
// ids.
type Group struct {
	Peers    []string // including this server
	Leader   string   // empty if this server knows of none
	Term     uint64
	Majority int
	LogEnd   LogEnd
	IsCopied bool // this server has a log, and fetches no older entries
	IsPaused bool // it has a snapshot, and can't be elected until a leader has sent the messages in it

	// Committed is the newest entry that this server knows to be committed, and
	// IsBehind tells that it has or awaits later ones.
	Committed uint64
	IsBehind  bool

	// Replicated has the newest entry that each other server has acknowledged, if this one leads.
	Replicated map[string]uint64
}

// LogEnd is the term and the index of a Raft log's last entry. A server votes for
// none whose log ends before its own.
type LogEnd [2]uint64

// Groups returns the Raft groups of an account in which this server takes part.
// It waits while one of them writes to the disk.
func (s *Server) Groups(account string) map[string]Group {
	groups := map[string]Group{}
	status := s.server.Raftz(&server.RaftzOptions{AccountFilter: account})
	for name, g := range (*status)[account] {
		replicated := map[string]uint64{}
		for id, peer := range g.Peers {
			replicated[id] = peer.LastReplicatedIndex
		}
		groups[name] = Group{
			Peers:     append(slices.Collect(maps.Keys(g.Peers)), g.ID),
			Leader:    g.Leader,
			Term:      g.Term,
			Majority:  g.QuorumNeeded,
			LogEnd:    LogEnd{g.PTerm, g.PIndex},
			IsCopied:  g.PIndex > 0 && !g.CatchingUp,
			IsPaused:  g.Paused,
			Committed: g.Committed,
			IsBehind:  g.PIndex > g.Committed || g.CatchingUp,

			Replicated: replicated,
		}
	}
	return groups
}

// GroupOf returns the name of the Raft group of a stream, or "" if this server
// has no replica of it.
func (s *Server) GroupOf(stream string) (string, error) {
	account, err := s.server.JszAccount(&server.JSzOptions{Account: JournalAccount, Streams: true, RaftGroups: true})
	if err != nil {
		return "", fmt.Errorf("list the streams of this server: %w", err)
	}
	for _, detail := range account.Streams {
		if detail.Name == stream {
			return detail.RaftGroup, nil
		}
	}
	return "", nil
}

// Campaign lets the election timer of a Raft group run out within a second,
// unless its leader is heard first. Raft's safety does not depend on timers.
func (s *Server) Campaign(group string) {
	if node := lookupRaftNode(s.server, group); node != nil {
		_ = node.Campaign() // fails only if this server leads by now
	}
}

// StepDown ends this server's leadership of a Raft group, if it has it. It may name
// one successor by its peer id.
func (s *Server) StepDown(group string, successor ...string) {
	if node := lookupRaftNode(s.server, group); node != nil {
		_ = node.StepDown(successor...) // fails only if this server does not lead
	}
}

// Retire is [Server.StepDown] for good. The server still votes, and stores entries.
func (s *Server) Retire(group string) {
	if node := lookupRaftNode(s.server, group); node != nil {
		_ = node.StepDown() // fails only if this server does not lead
		node.SetObserver(true)
	}
}

// nats-server exports RaftNode with its method Campaign, but no way to get one,
// and its election timeout is no option. If a later version drops this method,
// the program does not link. See docs/internals/design.md.
//
//go:linkname lookupRaftNode github.com/nats-io/nats-server/v2/server.(*Server).lookupRaftNode
func lookupRaftNode(s *server.Server, group string) server.RaftNode

// ReconnectRoutes closes the connections to the other servers of the cluster.
// They are made again within two seconds, each with a new handshake.
func (s *Server) ReconnectRoutes() { removeAllRoutesExcept(s.server, "") }

// nats-server exports no way to close a route; see lookupRaftNode.
//
//go:linkname removeAllRoutesExcept github.com/nats-io/nats-server/v2/server.(*Server).removeAllRoutesExcept
func removeAllRoutesExcept(s *server.Server, remoteID string)

// CopiesError returns nil if this server has all that it was assigned: the list
// of streams, and its replicas with a leader each.
func (s *Server) CopiesError() error {
	for _, e := range s.server.Healthz(&server.HealthzOptions{Details: true}).Errors {
		if e.Type != server.HealthzErrorConsumer {
			return errors.New(s.withRemedy(e.Error))
		}
	}
	for _, g := range s.Groups(JournalAccount) {
		if g.Leader == "" || !g.IsCopied {
			return errors.New("a stream has no leader, or is still being copied")
		}
	}
	return nil
}

// withRemedy adds advice to those errors of nats-server that waiting does not cure.
func (s *Server) withRemedy(text string) string {
	switch {
	case strings.Contains(text, "snapshot corrupt"):
		return text + "; a Raft file of member " + s.opts.Name + " is damaged. If the other members are ready, stop this one, " +
			"move its data directory aside and start it with an empty one. If not, keep it: `journald export --data` reads its records"
	case strings.Contains(text, "insufficient storage"):
		return text + "; raise nats.maxStore of " + s.opts.Name + " to that of the other members, or leave it out"
	}
	return text
}

// MissingIn returns the number of messages that this server knows to be missing between
// the first and the last one of its copy of a stream.
func (s *Server) MissingIn(stream string) int {
	if account, err := s.server.JszAccount(&server.JSzOptions{Account: JournalAccount, Streams: true}); err == nil {
		for _, detail := range account.Streams {
			if detail.Name == stream && detail.State.Msgs > 0 {
				return detail.State.NumDeleted
			}
		}
	}
	return 0
}

// IsRemoved reports whether the server has shut its JetStream down, as it does
// when it learns of its removal from the cluster.
func (s *Server) IsRemoved() bool { return !s.server.JetStreamEnabled() }
