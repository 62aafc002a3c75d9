package consul

import (
	"log/slog"

	"github.com/leadership-journal/journald/internal/observer/keys"
	"github.com/leadership-journal/journald/journal"
)

// NewSource returns the source for the locks below a prefix. Without a group,
// their group is consul.
func NewSource(opts Options, prefix, group string, logger *slog.Logger) (*keys.Source, error) {
	store, err := NewStore(opts, prefix)
	if err != nil {
		return nil, err
	}
	return &keys.Source{
		Title:  "consul",
		Group:  group,
		Scope:  prefix,
		Store:  store,
		Layout: layout{},
		Logger: logger,
	}, nil
}

// layout treats each lock as an election with a single key. The leader is the
// session that holds the key.
type layout struct{}

// Election implements [keys.Layout].
func (layout) Election(name string, k *keys.Key) string {
	if k.Acquired == 0 {
		return ""
	}
	return name
}

// State implements [keys.Layout].
func (layout) State(all map[string]*keys.Key, _ *keys.Past) keys.State {
	if holder := keys.Oldest(all); holder != nil {
		return keys.Led(holder)
	}
	state := keys.State{Reason: "no session holds the lock"}
	for _, k := range all {
		if len(k.Value) > 0 { // else it is a free mutex
			state.Vacant = journal.EndReleased
		}
	}
	return state
}
