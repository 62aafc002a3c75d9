package kubernetes

import (
	"strings"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/leadership-journal/journald/internal/kubewire"
	"github.com/leadership-journal/journald/internal/lockrecord"
	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/internal/validname"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// objectID identifies an object in the cluster.
type objectID struct{ resource, namespace, name string }

// lock is an object with the lock of an election.
type lock struct {
	id       objectID
	feed     *feed
	revision uint64
	record   lockrecord.Record

	seenAt    time.Time // time at which the last renewal was observed
	renewedAt time.Time // time of that renewal
	lapsed    bool      // the lock was not renewed for its duration

	// doubtful is set if the lock has expired by the times in its record.
	// The clock of its holder may be wrong, so it is not reported before the
	// next renewal, or before the duration of the lock has passed.
	doubtful bool

	cluster  string           // name of the Flink cluster; empty: the lock is the election
	imported bool             // the cluster keeps the names that it has from an audit log
	entries  map[string]entry // leaders of the Flink cluster, by component

	reported map[observer.Key]string // session of each election as it was reported; empty: nobody leads
}

// entry is the leader that a Flink cluster shows for a component.
type entry struct {
	value  string // empty: the entry was removed
	holder string // holder of the lock when the entry was written
}

// isHeld reports whether the lock has a holder that renews it.
func (l *lock) isHeld() bool { return l.record.Holder != "" && !l.lapsed && !l.doubtful }

// isSameTerm reports whether nobody has acquired the lock between two records.
func isSameTerm(a, b *lockrecord.Record) bool {
	return a.Holder == b.Holder && a.Acquired == b.Acquired && a.Transitions == b.Transitions
}

// updateEntries stores the leaders that a Flink cluster shows.
func (l *lock) updateEntries(o *kubewire.Object) {
	data := map[string]string{}
	if len(o.Data) > 0 && json.Unmarshal(o.Data, &data, kubewire.FromAPIServer()) != nil {
		return
	}
	if l.entries == nil {
		l.entries = map[string]entry{}
	}
	for component, e := range l.entries {
		if data[lockrecord.FlinkPrefix+component] != "" {
			continue
		}
		if policy.IsTemporary(component) {
			delete(l.entries, component)
		} else {
			l.entries[component] = entry{holder: e.holder}
		}
	}
	for key, value := range data {
		component, ok := strings.CutPrefix(key, lockrecord.FlinkPrefix)
		if ok && component != "" && l.entries[component].value != value {
			l.entries[component] = entry{value, l.record.Holder}
		}
	}
}

// component returns the name of the component that the lock stands for.
func (l *lock) component() string { return validname.Shorten(l.id.resource+"/"+l.id.name, "-") }

// leaders returns the leader of each election that depends on the lock; nil:
// nobody leads.
func (l *lock) leaders() map[observer.Key]*journal.LeaderInfo {
	all := map[observer.Key]*journal.LeaderInfo{}
	holder := l.record.Leader()
	if !l.isHeld() {
		holder = nil
	}
	if l.cluster == "" {
		all[observer.Key{Group: l.id.namespace, Component: l.component()}] = holder
		return all
	}
	for component, e := range l.entries {
		key := observer.Key{Group: l.cluster, Component: validname.Shorten(component, "-")}
		if l.imported {
			key = observer.Key{Group: l.id.namespace, Component: validname.Shorten(l.component()+"/"+component, "-")}
		}
		all[key] = nil
		if leader := lockrecord.ParseFlinkLeader(e.value); leader != nil && holder != nil && e.holder == l.record.Holder {
			leader.Candidate = holder.Candidate
			all[key] = leader
		}
	}
	return all
}
