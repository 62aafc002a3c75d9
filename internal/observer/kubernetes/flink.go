package kubernetes

import (
	"maps"
	"path"
	"strings"

	"github.com/leadership-journal/journald/internal/lib/validname"
	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/internal/wire/kubewire"
)

// Labels and names of the ConfigMap with the leaders of a Flink cluster.
const (
	flinkTypeLabel    = "type"
	flinkType         = "flink-native-kubernetes"
	flinkClusterLabel = "app"
	flinkObjectSuffix = "-cluster-config-map"
)

// nameFlinkCluster gives l the name of its Flink cluster, if o is the ConfigMap of one. The caller must hold t.mu.
//
// The name is the cluster id, which is unique only within a namespace. So a later cluster with the
// same id is named ID.NAMESPACE, and stays so when the first one goes, since that name has another history.
func (t *lockTracker) nameFlinkCluster(l *lock, o *kubewire.Object) {
	name := o.Metadata.Labels[flinkClusterLabel]
	if name == "" || o.Metadata.Labels[flinkTypeLabel] != flinkType || !strings.HasSuffix(l.id.name, flinkObjectSuffix) {
		return
	}

	qualified := validname.Shorten(name+"."+l.id.namespace, "-")
	if namespace, isTaken := t.flinkNamespaces[name]; t.knownGroups[qualified] || (isTaken && namespace != l.id.namespace) {
		name, t.knownGroups[qualified] = qualified, true
	}
	t.flinkNamespaces[name] = l.id.namespace
	l.flinkCluster = name
	l.keepsAuditLogNames = t.locksFromAuditLog[observer.Key{Group: l.id.namespace, Component: l.component()}]
}

// hasFlinkCluster reports whether a lock of this Flink cluster is known. The
// caller must hold t.mu.
func (t *lockTracker) hasFlinkCluster(name string) bool {
	for _, l := range t.locks {
		if l.flinkCluster == name {
			return true
		}
	}
	return false
}

// copyFlinkNamespaces returns the namespace of each Flink cluster.
func (t *lockTracker) copyFlinkNamespaces() map[string]string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return maps.Clone(t.flinkNamespaces)
}

// flinkLocksFromAuditLog returns the locks of the Flink clusters that were
// imported from an audit log. An import names their elections
// <namespace>/configmaps/<name>/<component>, and the observer keeps these names
// so that their history continues.
func flinkLocksFromAuditLog(recorded []observer.Key) map[observer.Key]bool {
	locks := map[observer.Key]bool{}
	for _, key := range recorded {
		if lock := path.Dir(key.Component); strings.HasSuffix(lock, flinkObjectSuffix) {
			locks[observer.Key{Group: key.Group, Component: lock}] = true
		}
	}
	return locks
}
