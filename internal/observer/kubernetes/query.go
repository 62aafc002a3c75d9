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
//
// A lock can be a Lease, or an annotation on a ConfigMap or Endpoints object.
// Kubernetes can't select by annotation, so all objects of the latter kinds are
// watched, but only their metadata is requested.
type query struct {
	group     schema.GroupVersion
	resource  string        // leases, configmaps or endpoints
	wire      kubewire.Kind // the part of each object that is requested and decoded
	namespace string        // empty for all namespaces
	labels    string        // label selector
	fields    string        // field selector
	pageSize  int           // maximum number of objects in a response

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

	var all []query
	for _, namespace := range namespaces {
		for _, q := range baseQueries() {
			q.namespace = namespace
			if s.selection.Selector != "" {
				q.labels += "," + s.selection.Selector
			}
			all = append(all, q)
		}
	}
	return all
}

// baseQueries returns a query for each kind of lock. They leave out objects
// that elect nobody: journald's own, and the Leases of nodes and API servers.
func baseQueries() []query {
	without := func(label string) string { return strings.Replace(label, "=", "!=", 1) }
	notOurs := without(managedByJournald)
	return []query{
		{
			group:    coordination(),
			resource: "leases",
			wire:     kubewire.Lease,
			pageSize: 500,
			labels:   notOurs + ",!" + lockrecord.APIServerLabel,
			fields:   "metadata.namespace!=" + lockrecord.NodeNamespace,
		},
		{
			group:    core(),
			resource: "configmaps",
			wire:     kubewire.Metadata,
			pageSize: 500,
			labels:   notOurs + "," + without(flinkLabel),
		},
		{
			group:    core(),
			resource: "configmaps",
			wire:     kubewire.ConfigMap,
			pageSize: 20,
			labels:   notOurs + "," + flinkLabel,
			flink:    true,
		},
		{
			group:    core(),
			resource: "endpoints",
			wire:     kubewire.Metadata,
			pageSize: 500,
			labels:   notOurs,
		},
	}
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

// purpose distinguishes the requests that need different response formats.
type purpose int

const (
	forWatch purpose = iota
	forList
	forObject
)

// accept returns the Accept header for a request. Watches prefer protobuf, and
// all other requests use JSON.
func (q *query) accept(p purpose) string {
	formats := strings.Split(kubewire.Accept, ",")
	if p != forWatch {
		formats = formats[1:] // drop protobuf
	}

	if q.wire == kubewire.Metadata {
		kind := "PartialObjectMetadata"
		if p == forList {
			kind += "List"
		}
		for i := range formats {
			formats[i] += ";as=" + kind + ";g=meta.k8s.io;v=v1"
		}
	}
	return strings.Join(formats, ",")
}
