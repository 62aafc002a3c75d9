package patroni

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/internal/observer/keys"
	"github.com/leadership-journal/journald/journal"
)

// DefaultPrefix is the default of Patroni's setting namespace.
const DefaultPrefix = "/service"

// NewSource returns the source for all clusters in a store, which must have the
// keys below Patroni's namespace. Without a group, each cluster is a group with
// the component leader, as in the import of Patroni's history.
func NewSource(store keys.Store, prefix, group string, logger *slog.Logger) *keys.Source {
	return &keys.Source{
		Title:              "patroni",
		PredecessorSources: []string{"patroni-history"},
		Group:              group,
		GroupPerElection:   true,
		Scope:              prefix,
		EmptyHint:          "; check Patroni's namespace, and that it uses etcd3, since journald does not read the keys of its section etcd",
		Store:              store,
		Layout:             layout{},
		Logger:             logger,
	}
}

// Names of the keys of a cluster.
const (
	leaderKey   = "leader"
	historyKey  = "history"  // past PostgreSQL timelines, one for each promotion
	failsafeKey = "failsafe" // members to ask if the store is down; only in failsafe mode
	failoverKey = "failover" // an operator's pending request for a switchover
	configKey   = "config"
	memberKeys  = "members" // directory with a key for each member
)

// layout maps the keys of a Patroni cluster to one election,
// "<cluster>/leader". The leader key alone decides which member is the primary.
// The other keys add its address, the time of its promotion, and the reason for
// a vacancy.
type layout struct{}

// Election implements [keys.Layout].
func (layout) Election(name string, _ *keys.Key) string {
	cluster, key := path.Split(name)
	switch key {
	case leaderKey, historyKey, failsafeKey, failoverKey, configKey:
		return cluster + leaderKey
	}
	if cluster, ok := strings.CutSuffix(cluster, memberKeys+"/"); ok {
		return cluster + leaderKey
	}
	return ""
}

// clusterKeys holds the keys of one cluster by relative name, such as "leader"
// or "members/pg-1".
type clusterKeys map[string]*keys.Key

// decode decodes the JSON of a key. If the key is missing or invalid, the target
// is unchanged.
func (c clusterKeys) decode(key string, target any) {
	if k := c[key]; k != nil {
		_ = json.Unmarshal(k.Value, target)
	}
}

// State implements [keys.Layout].
func (layout) State(all map[string]*keys.Key) keys.State {
	if len(all) == 0 {
		return keys.State{Deleted: true}
	}

	c := clusterKeys{}
	for name, k := range all {
		dir, key := path.Split(name)
		if strings.HasSuffix(dir, memberKeys+"/") {
			key = memberKeys + "/" + key
		}
		c[key] = k
	}

	if k := c[leaderKey]; k != nil && k.Owner != "" {
		return keys.State{
			Leader: c.leader(k), Since: c.promotedAt(string(k.Value)), Owner: k.Owner, Orderly: journal.EndLapsed,
			NameIsHolding: true, Members: c.members(string(k.Value)),
		}
	}

	s := keys.State{Reason: c.reason(), Grace: c.grace(), Vacant: journal.EndAbandoned, NameIsHolding: true}
	for name := range c {
		if strings.HasPrefix(name, memberKeys+"/") {
			s.Vacant = journal.EndUnmeasured
		}
	}
	if config := c[configKey]; config != nil && IsPaused(config.Value) {
		s.Grace, s.Unknown = 0, Paused
	} else if s.Grace > 0 {
		s.Unknown = Failsafe
		if s.Vacant == journal.EndAbandoned {
			s.Grace = 0 // no member reaches the store, so the primary could not take its key back
		}
	}
	return s
}

// members describes the members that can't work, by their own keys.
func (c clusterKeys) members(leader string) *observer.MemberState {
	var state observer.MemberState
	var standbys []string
	for _, key := range slices.Sorted(maps.Keys(c)) {
		name, isMember := strings.CutPrefix(key, memberKeys+"/")
		switch fault := Fault(c[key].Value); {
		case !isMember || fault == "":
		case name == leader:
			state.Leader = fault
		default:
			standbys = append(standbys, name+" can't take over: it "+fault)
		}
	}
	state.Standbys = fmt.Sprintf("%.1000s", strings.Join(standbys, "; "))
	return &state
}

// leader describes the holder of the leader key k, with the URLs from its
// member key.
func (c clusterKeys) leader(k *keys.Key) *journal.LeaderInfo {
	var member struct {
		Postgres string `json:"conn_url"`
		API      string `json:"api_url"`
	}
	c.decode(memberKeys+"/"+string(k.Value), &member)
	l := keys.Holder(k)
	l.Address = member.Postgres
	if member.API != "" {
		l.Properties = map[string]string{"api_url": member.API}
	}
	return l
}

// promotedAt returns when a member became primary, or the zero time if unknown.
func (c clusterKeys) promotedAt(member string) (at time.Time) {
	var timelines [][]any
	c.decode(historyKey, &timelines)
	if len(timelines) == 0 {
		return at
	}

	// An entry is [timeline, LSN, reason, time of the end, next leader]. The
	// last element exists since Patroni 2.1.
	const timeIndex, leaderIndex = 3, 4
	last := timelines[len(timelines)-1]
	if len(last) <= leaderIndex || last[leaderIndex] != member {
		return at
	}
	text, _ := last[timeIndex].(string)
	at, _ = time.Parse(time.RFC3339, text)
	return at.UTC()
}

// reason tells why there is no leader.
func (c clusterKeys) reason() string {
	var order struct{ Leader, Member string }
	c.decode(failoverKey, &order)
	switch {
	case order.Member != "":
		return "switchover to " + order.Member
	case order.Leader != "":
		return "switchover"
	}
	return "the leader key was deleted"
}

// grace returns how long to wait for a lost leader key to come back.
//
// In failsafe mode a primary keeps working while the store is down, as long as
// all members agree. Its key expires although it still leads, and it creates
// the key again later. There is no grace period without that mode, or during a
// switchover.
func (c clusterKeys) grace() time.Duration {
	var members map[string]string
	c.decode(failsafeKey, &members)
	var order map[string]any
	c.decode(failoverKey, &order)
	if len(members) == 0 || len(order) > 0 {
		return 0
	}

	config := struct {
		LoopWait     float64 `json:"loop_wait"`
		RetryTimeout float64 `json:"retry_timeout"`
	}{LoopWait: 10, RetryTimeout: 10} // Patroni's defaults, in seconds
	c.decode(configKey, &config)
	return time.Duration((config.LoopWait + config.RetryTimeout) * float64(time.Second))
}
