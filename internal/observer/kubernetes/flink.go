package kubernetes

import (
	"context"
	"maps"
	"path"
	"strings"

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

// reserveFlinkClusterName checks whether o is the ConfigMap of a Flink cluster
// and, if so, reserves the cluster's name for the namespace of l. It reports
// whether the lock may be tracked.
//
// The journal names a Flink cluster by its cluster id alone, which is unique
// only within a namespace. The leaders of two clusters with the same id would
// be mixed up, so the first one wins, and the other is logged once and ignored.
//
// The caller must hold t.mu.
func (t *lockTracker) reserveFlinkClusterName(l *lock, o *kubewire.Object) bool {
	name := o.Metadata.Labels[flinkClusterLabel]
	isFlink := o.Metadata.Labels[flinkTypeLabel] == flinkType &&
		strings.HasSuffix(l.id.name, flinkObjectSuffix)
	if !isFlink || name == "" {
		return true // an ordinary lock
	}

	if namespace, taken := t.flinkNamespaces[name]; taken && namespace != l.id.namespace {
		if !t.duplicateFlinkClusters[l.id] {
			t.duplicateFlinkClusters[l.id] = true
			t.source.logger.ErrorContext(context.WithoutCancel(t.queue.ctx),
				"a Flink cluster is not observed, because another one has the same name; give them different values of kubernetes.cluster-id",
				"cluster", name, "namespace", l.id.namespace, "observedNamespace", namespace)
		}
		return false
	}

	t.flinkNamespaces[name] = l.id.namespace
	l.flinkCluster = name
	l.keepsAuditLogNames = t.locksFromAuditLog[observer.Key{Group: l.id.namespace, Component: l.component()}]
	return true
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
