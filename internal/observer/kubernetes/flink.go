package kubernetes

import (
	"context"
	"maps"
	"path"
	"strings"

	"github.com/leadership-journal/journald/internal/kubewire"
	"github.com/leadership-journal/journald/internal/observer"
)

// Labels and names of the ConfigMap with the leaders of a Flink cluster.
const (
	flinkTypeLabel    = "type"
	flinkType         = "flink-native-kubernetes"
	flinkClusterLabel = "app"
	flinkObjectSuffix = "-cluster-config-map"
)

// claimCluster sets the Flink cluster of a lock, if there is one. It returns
// false if another namespace has a cluster with the same name, because the
// leaders of the two would be mixed up.
func (t *tracker) claimCluster(l *lock, o *kubewire.Object) bool {
	name := o.Metadata.Labels[flinkClusterLabel]
	if o.Metadata.Labels[flinkTypeLabel] != flinkType || name == "" || !strings.HasSuffix(l.id.name, flinkObjectSuffix) {
		return true
	}
	if namespace, taken := t.clusters[name]; taken && namespace != l.id.namespace {
		if !t.refused[l.id] {
			t.refused[l.id] = true
			t.source.logger.ErrorContext(context.WithoutCancel(t.queue.ctx),
				"a Flink cluster is not observed, because another one has the same name; give them different values of kubernetes.cluster-id",
				"cluster", name, "namespace", l.id.namespace, "observedNamespace", namespace)
		}
		return false
	}
	t.clusters[name] = l.id.namespace
	l.cluster = name
	l.imported = t.imported[observer.Key{Group: l.id.namespace, Component: l.component()}]
	return true
}

// hasCluster reports whether a lock of this Flink cluster is known. The caller
// must hold mu.
func (t *tracker) hasCluster(name string) bool {
	for _, l := range t.locks {
		if l.cluster == name {
			return true
		}
	}
	return false
}

// clusterNames returns the namespace of each Flink cluster.
func (t *tracker) clusterNames() map[string]string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return maps.Clone(t.clusters)
}

// importedClusters returns the locks of the Flink clusters that an audit log has
// brought into the journal. Their components are configmaps/<name>/<component>.
func importedClusters(recorded []observer.Key) map[observer.Key]bool {
	locks := map[observer.Key]bool{}
	for _, key := range recorded {
		if lock := path.Dir(key.Component); strings.HasSuffix(lock, flinkObjectSuffix) {
			locks[observer.Key{Group: key.Group, Component: lock}] = true
		}
	}
	return locks
}
