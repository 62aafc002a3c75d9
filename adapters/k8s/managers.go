package k8s

import (
	"bytes"
	"encoding/json"
	"slices"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/leadership-journal/journald/projector"
)

// lazyManagers decodes the managers of an object's fields when they are first needed.
func lazyManagers(object []byte) func() []metav1.ManagedFieldsEntry {
	return sync.OnceValue(func() []metav1.ManagedFieldsEntry {
		var metadata metav1.PartialObjectMetadata
		if json.Unmarshal(object, &metadata) != nil {
			return nil // a missing object has no text
		}
		return metadata.ManagedFields
	})
}

// otherManager returns the client other than journald that has set one of the
// fields, or "". Kubernetes keeps no trace of one that has only removed a field.
func otherManager(managed []metav1.ManagedFieldsEntry, fields ...string) string {
	for _, m := range managed {
		if m.Manager == fieldManager || m.FieldsV1 == nil {
			continue
		}
		owned, _ := m.FieldsV1.MarshalJSON() // it was read from JSON, which it returns as it is
		if slices.ContainsFunc(fields, func(field string) bool { return bytes.Contains(owned, []byte(`"f:`+field+`":{}`)) }) {
			return m.Manager
		}
	}
	return ""
}

// observationWithWriter names who has set an entry that journald should write.
func (o *object) observationWithWriter(l *leadership, component string) projector.Observation {
	observation := l.observation(component)
	if l.managers == nil {
		return observation
	}
	fields := []string{"holderIdentity", SessionAnnotation, AddressAnnotation}
	if layout, ok := o.layout.(configMap); ok {
		fields = []string{layout.key(component)}
	}
	observation.Writer = otherManager(l.managers(), fields...)
	return observation
}
