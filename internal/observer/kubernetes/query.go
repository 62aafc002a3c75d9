package kubernetes

import (
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/leadership-journal/journald/internal/wire/kubewire"
	"github.com/leadership-journal/journald/internal/wire/lockrecord"
)

func coordinationAPIGroup() schema.GroupVersion {
	return schema.GroupVersion{Group: "coordination.k8s.io", Version: "v1"}
}

func coreAPIGroup() schema.GroupVersion { return schema.GroupVersion{Version: "v1"} }

// query selects the objects of one watch.
//
// A lock can be a Lease, or an annotation on a ConfigMap or Endpoints object.
// Kubernetes can't select by annotation, so all objects of the latter kinds are
// watched, but only their metadata is requested.
type query struct {
	apiGroup      schema.GroupVersion
	resource      string        // leases, configmaps or endpoints
	responseKind  kubewire.Kind // the part of each object that is requested and decoded
	namespace     string        // empty for all namespaces
	labelSelector string        // label selector
	fieldSelector string        // field selector
	pageSize      int           // maximum number of objects in a response

	// selectsFlink selects the ConfigMaps of Flink clusters. They are read with
	// their data, which has the leaders.
	selectsFlink bool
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
				q.labelSelector += "," + s.selection.Selector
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
			apiGroup:      coordinationAPIGroup(),
			resource:      "leases",
			responseKind:  kubewire.Lease,
			pageSize:      500,
			labelSelector: notOurs + ",!" + lockrecord.APIServerLabel,
			fieldSelector: "metadata.namespace!=" + lockrecord.NodeNamespace,
		},
		{
			apiGroup:      coreAPIGroup(),
			resource:      "configmaps",
			responseKind:  kubewire.Metadata,
			pageSize:      500,
			labelSelector: notOurs + "," + without(flinkLabel),
		},
		{
			apiGroup:      coreAPIGroup(),
			resource:      "configmaps",
			responseKind:  kubewire.ConfigMap,
			pageSize:      20,
			labelSelector: notOurs + "," + flinkLabel,
			selectsFlink:  true,
		},
		{
			apiGroup:      coreAPIGroup(),
			resource:      "endpoints",
			responseKind:  kubewire.Metadata,
			pageSize:      500,
			labelSelector: notOurs,
		},
	}
}

// name identifies a query in a saved position.
func (q *query) name() string {
	name := q.resource
	if q.selectsFlink {
		name = "flink"
	}
	return q.namespace + "/" + name
}

// String returns a description for messages.
func (q *query) String() string {
	text := q.resource
	if q.selectsFlink {
		text += " of Flink"
	}
	if q.namespace != "" {
		text += " in namespace " + q.namespace
	}
	return text
}

// requestKind distinguishes the requests that need different response formats.
type requestKind int

const (
	watchRequest requestKind = iota
	listRequest
	getRequest
)

// acceptHeader returns the Accept header for a request. Watches prefer
// protobuf, and all other requests use JSON.
func (q *query) acceptHeader(p requestKind) string {
	formats := strings.Split(kubewire.Accept, ",")
	if p != watchRequest {
		formats = formats[1:] // drop protobuf
	}

	if q.responseKind == kubewire.Metadata {
		kind := "PartialObjectMetadata"
		if p == listRequest {
			kind += "List"
		}
		for i := range formats {
			formats[i] += ";as=" + kind + ";g=meta.k8s.io;v=v1"
		}
	}
	return strings.Join(formats, ",")
}
