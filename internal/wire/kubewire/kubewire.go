// Package kubewire decodes the events of a Kubernetes watch, but only the few
// fields that leadership depends on.
//
// An installation may watch a thousand objects with locks that are renewed
// every two seconds. Nearly all events are such renewals. Decoding the whole
// object each time would take several times as much CPU time.
//
// A watch of only the metadata would not help, because it doesn't show whether
// the data has changed: resourceVersion rises with each renewal, and the times
// in managedFields are whole seconds.
//
// Replace this package by k8s.io/api when its benchmarks show that the
// generated code takes less than twice as long.
package kubewire

import (
	"time"

	"encoding/json/jsontext"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Kind is the kind of the watched objects.
type Kind int

// The kinds that a [Decoder] supports.
const (
	ConfigMap Kind = iota
	Lease
	Metadata // any object, of which only the metadata is requested
)

// Event is one event of a watch.
type Event struct {
	Type   string `json:"type"` // a watch.EventType, such as MODIFIED
	Object Object `json:"object"`
}

// Object holds the decoded fields of an object. In an event of type ERROR the
// embedded Status is set in their place.
type Object struct {
	Metadata ObjectMeta     `json:"metadata"`
	Data     jsontext.Value `json:"data"` // data of a ConfigMap, as JSON
	Spec     LeaseSpec      `json:"spec"` // spec of a Lease
	Status
}

// ObjectMeta holds the decoded fields of an object's metadata.
type ObjectMeta struct {
	Name            string            `json:"name"`
	Namespace       string            `json:"namespace"`
	ResourceVersion string            `json:"resourceVersion"`
	Labels          map[string]string `json:"labels"`
	Annotations     map[string]string `json:"annotations"`
	OwnerReferences []OwnerReference  `json:"ownerReferences"`
	ManagedFields   []ManagedFields   `json:"managedFields"`
}

// ManagedFields has the time of a client's last write of an object.
type ManagedFields struct {
	Time time.Time `json:"time"`
}

// WrittenAt returns the second in which the API server handled the last write, by
// its own clock. It is zero for an object without managedFields.
func (m *ObjectMeta) WrittenAt() (newest time.Time) {
	for _, f := range m.ManagedFields {
		if f.Time.After(newest) {
			newest = f.Time
		}
	}
	return newest
}

// OwnerReference has the kind of an object's owner.
type OwnerReference struct {
	Kind string `json:"kind"`
}

// LeaseSpec holds the decoded fields of a Lease's spec.
type LeaseSpec struct {
	HolderIdentity       string `json:"holderIdentity"`
	LeaseDurationSeconds int64  `json:"leaseDurationSeconds"`
	AcquireTime          string `json:"acquireTime"`
	RenewTime            string `json:"renewTime"`
	LeaseTransitions     int64  `json:"leaseTransitions"`
}

// Status has those fields of a [metav1.Status] that explain the end of a watch.
type Status struct {
	Code    int32                 `json:"code"`
	Reason  metav1.StatusReason   `json:"reason"`
	Message string                `json:"message"`
	Details *metav1.StatusDetails `json:"details"`
}

// FromAPIServer returns the option for decoding JSON from an API server. It
// allows duplicate names, because the search for them takes a fifth of the
// time, and an API server writes none.
func FromAPIServer() jsontext.Options { return jsontext.AllowDuplicateNames(true) }

// Err returns the status as an error of the API server.
func (s *Status) Err() error {
	return &apierrors.StatusError{ErrStatus: metav1.Status{
		Status:  metav1.StatusFailure,
		Code:    s.Code,
		Reason:  s.Reason,
		Message: s.Message,
		Details: s.Details,
	}}
}

// List is the response to a list request, in JSON.
type List struct {
	Metadata struct {
		ResourceVersion string `json:"resourceVersion"`
		Continue        string `json:"continue"` // token for the next page, or empty on the last
	} `json:"metadata"`
	Items []Object `json:"items"`
}
