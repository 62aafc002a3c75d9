package journal

import (
	"slices"
	"time"

	"github.com/go-json-experiment/json/jsontext"
)

// Event is one event, before or after it is stored.
type Event struct {
	ID        string    // unique for its source; 1 to 128 characters
	Source    string    // the publisher, such as candidate/jm-1 or operator/alice
	Group     string    // "_": all groups, for a takeover or checkpoint
	Component string    // empty if the event concerns the whole group
	Time      time.Time // the publisher's clock, UTC; never used for order
	Data      Data      // has the type of the event's kind; required

	// Extensions holds the unknown members of the envelope as a JSON
	// object, or nil.
	Extensions jsontext.Value
}

// Data is the content of an event: a pointer to the type of its kind, such as
// [*Grant].
type Data interface {
	// Kind returns the name of the kind, as in subjects and event types.
	Kind() string

	validate(c *checker)
	subjectScope() subjectScope
}

// subjectScope tells which subjects an event of a kind can have.
type subjectScope int

const (
	componentScope subjectScope = iota // <group>/<component>
	groupScope                         // <group>
	eitherScope                        // <group>/<component> or <group>
	allScope                           // "_", for events that concern all groups
)

// Lock names the lock object of the external elector, and its revision at the
// grant.
//
// Revisions of one kind of lock rise, and a grant with a lower revision than an
// earlier one is stale. So after a restore of the backend from a backup, whose
// revisions start lower, the lock needs another kind. Revisions may exceed
// 2^53, as on GKE. Readers that parse JSON numbers as floating point lose the
// last digits.
type Lock struct {
	Kind     string `json:"kind"`
	Revision uint64 `json:"revision"`
}

// Target describes where a group's leaders are shown: one object of a backend,
// or one for each component if Object or Path contains {component}.
type Target struct {
	Name string `json:"name"` // unique in its group
	Kind string `json:"kind"` // k8s/configmap, k8s/lease, zk, …

	// Layout is flink, json or latch, or empty if the kind has only one
	// layout.
	Layout string `json:"layout,omitzero"`

	Namespace string `json:"namespace,omitzero"` // Kubernetes
	Object    string `json:"object,omitzero"`    // Kubernetes: name of the object
	Path      string `json:"path,omitzero"`      // ZooKeeper

	// Components lists the components that the target shows. Empty: all.
	Components []string `json:"components,omitempty"`

	// Guarded is set if another system writes the entries, and journald
	// never does.
	Guarded bool `json:"guarded,omitzero"`

	// Observe is set if journald only reads the target.
	Observe bool `json:"observe,omitzero"`
}

// Decision is part of every record that the projector writes.
type Decision struct {
	// Projector is the epoch of the instance: the sequence of its takeover.
	Projector uint64 `json:"projector"`

	// Basis is the version of the group that the decision is based on.
	Basis uint64 `json:"basis"`

	// Cause has the sequences of the records that led to the decision.
	Cause []uint64 `json:"cause,omitempty"`
}

// Order is part of every operator's event.
type Order struct {
	Actor  string `json:"actor"`
	Reason string `json:"reason"`

	// Approves is the sequence of a pending order that this one repeats,
	// and so approves.
	Approves uint64 `json:"approves,omitzero"`
}

// Shows reports whether the target shows a component.
func (t *Target) Shows(component string) bool {
	return len(t.Components) == 0 || slices.Contains(t.Components, component)
}
