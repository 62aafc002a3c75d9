package zookeeper

import (
	"context"
	"log/slog"
	"path"
	"regexp"

	"github.com/leadership-journal/journald/internal/observer/keys"
)

// NewSource returns the source for all elections below a path. Without a group,
// their group is zookeeper.
func NewSource(
	connect func(context.Context) (Client, error), root, group string, logger *slog.Logger,
) *keys.Source {
	return &keys.Source{
		Title:  "zookeeper",
		Group:  group,
		Scope:  root,
		Store:  NewStore(connect, root),
		Logger: logger,
		Layout: layout{
			base:      path.Base(root),
			candidate: regexp.MustCompile(`(latch-|lock-|__lock__)\d{10}$`),
		},
	}
}

// layout recognizes ZooKeeper's election recipe: each candidate creates an
// ephemeral node with a ten-digit sequence number, such as
// overlord/_c_<uuid>-latch-0000000007. The parent names the election.
type layout struct {
	base      string         // last element of the observed path
	candidate *regexp.Regexp // matches the names of candidates' nodes
}

// Election implements [keys.Layout].
func (l layout) Election(name string, k *keys.Key) string {
	if k.Owner == "" || !l.candidate.MatchString(name) {
		return ""
	}
	if election := path.Dir(name); election != "." {
		return election
	}
	return l.base // the path is that of a single election
}

// State implements [keys.Layout]. The oldest node has the lowest number, and
// leads.
func (layout) State(all map[string]*keys.Key) keys.State {
	if first := keys.Oldest(all); first != nil {
		return keys.Led(first)
	}
	return keys.State{Reason: "its znode was deleted"}
}
