package etcd

import (
	"encoding/json"
	"log/slog"
	"path"
	"strings"

	"github.com/leadership-journal/journald/internal/observer/keys"
)

// NewSource returns the source for the elections below a prefix. Without a
// group, their group is etcd.
func NewSource(opts Options, prefix, group string, logger *slog.Logger) (*keys.Source, error) {
	store, err := NewStore(opts, prefix)
	if err != nil {
		return nil, err
	}
	return &keys.Source{
		Title:  "etcd",
		Group:  group,
		Scope:  prefix,
		Store:  store,
		Layout: layout{base: path.Base("/" + prefix)},
		Logger: logger,
	}, nil
}

// layout finds the elections of concurrency.Election and concurrency.Mutex, in
// which each candidate has a key that is named after its lease. All other keys
// with a lease are elections with a single key, except for the registrations of servers.
//
//	key                election
//	scheduler/<lease>  scheduler
//	<lease>            the last element of the prefix
//	cron               cron
type layout struct {
	base string // last element of the prefix
}

// Election implements [keys.Layout].
func (l layout) Election(name string, k *keys.Key) string {
	if k.Owner == "" {
		// A holder may have written its key without the lease. It still blocks the others.
		if k.Owner = path.Base(name); strings.Trim(k.Owner, "0123456789abcdef") != "" || len(k.Owner) > 16 {
			return ""
		}
		k.IsForever = true
	}
	if isEndpoint(k.Value) {
		return ""
	}
	if name == k.Owner { // the prefix is that of a single election
		return l.base
	}
	if election, ok := strings.CutSuffix(name, "/"+k.Owner); ok {
		return election
	}
	return name
}

// isEndpoint reports whether etcd's package naming/endpoints has written a value.
func isEndpoint(value []byte) bool {
	var fields map[string]json.RawMessage
	return json.Unmarshal(value, &fields) == nil && fields["Op"] != nil && fields["Addr"] != nil
}

// State implements [keys.Layout]. The oldest key leads.
func (layout) State(all map[string]*keys.Key, _ *keys.Past) keys.State {
	const minLeaseDigits = 12 // of the ids that etcd chooses
	for _, k := range all {
		if !k.IsForever || len(k.Owner) >= minLeaseDigits {
			return keys.Led(keys.Oldest(all))
		}
	}
	return keys.State{Reason: "its key was deleted"}
}
