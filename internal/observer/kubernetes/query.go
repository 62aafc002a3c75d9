package kubernetes

import (
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/leadership-journal/journald/internal/kubewire"
	"github.com/leadership-journal/journald/internal/lockrecord"
)

func coordination() schema.GroupVersion {
	return schema.GroupVersion{Group: "coordination.k8s.io", Version: "v1"}
}

func core() schema.GroupVersion { return schema.GroupVersion{Version: "v1"} }

// query selects the objects of one watch.
type query struct {
	group     schema.GroupVersion
	resource  string // leases, configmaps or endpoints
	wire      kubewire.Kind
	namespace string // empty: all
	labels    string // label selector
	fields    string // field selector
	pageSize  int    // maximum number of objects in a response

	// flink selects the ConfigMaps of Flink clusters. They are read with
	// their data, which has the leaders.
	flink bool
}

const (
	managedByJournald = "app.kubernetes.io/managed-by=journald"

	// flinkLabel is on the ConfigMaps of Flink clusters. They are read by a
	// query of their own. Flink 2 has dropped the label configmap-type.
	flinkLabel = flinkTypeLabel + "=" + flinkType
)

// queries returns the watches for all selected objects.
func (s *Source) queries() []query {
	namespaces := s.selection.Namespaces
	if len(namespaces) == 0 {
		namespaces = []string{""}
	}
	without := func(label string) string { return strings.Replace(label, "=", "!=", 1) }
	notOurs := without(managedByJournald)
	var all []query
	for _, namespace := range namespaces {
		all = append(all,
			query{
				group: coordination(), resource: "leases", wire: kubewire.Lease, pageSize: 500,
				labels: notOurs + ",!" + lockrecord.APIServerLabel, fields: "metadata.namespace!=" + lockrecord.NodeNamespace,
			},
			query{
				group: core(), resource: "configmaps", wire: kubewire.Metadata, pageSize: 500,
				labels: notOurs + "," + without(flinkLabel),
			},
			query{
				group: core(), resource: "configmaps", wire: kubewire.ConfigMap, pageSize: 20,
				labels: notOurs + "," + flinkLabel, flink: true,
			},
			query{group: core(), resource: "endpoints", wire: kubewire.Metadata, pageSize: 500, labels: notOurs},
		)
		for i := len(all) - 4; i < len(all); i++ {
			all[i].namespace = namespace
			if s.selection.Selector != "" {
				all[i].labels += "," + s.selection.Selector
			}
		}
	}
	return all
}

// name identifies a query in a saved position.
func (q *query) name() string {
	name := q.resource
	if q.flink {
		name = "flink"
	}
	return q.namespace + "/" + name
}

// String returns a description for messages.
func (q *query) String() string {
	text := q.resource
	if q.flink {
		text += " of Flink"
	}
	if q.namespace != "" {
		text += " in namespace " + q.namespace
	}
	return text
}

// purpose is that of a request.
type purpose int

const (
	forWatch purpose = iota
	forList
	forObject
)

// accept returns the wanted format of a response. It is JSON, except for a
// watch. If the metadata has the lock, only that is requested.
func (q *query) accept(p purpose) string {
	formats := strings.Split(kubewire.Accept, ",")
	if p != forWatch {
		formats = formats[1:]
	}
	for i := range formats {
		if q.wire != kubewire.Metadata {
			break
		}
		kind := "PartialObjectMetadata"
		if p == forList {
			kind += "List"
		}
		formats[i] += ";as=" + kind + ";g=meta.k8s.io;v=v1"
	}
	return strings.Join(formats, ",")
}
