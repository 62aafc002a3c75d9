package k8s

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/leadership-journal/journald/projector"
)

// Remove implements [projector.Remover].
func (t *target) Remove(ctx context.Context, doc *projector.Document) error {
	o := t.object(doc.Component)
	t.mu.Lock()
	delete(t.objects, o.component)
	t.mu.Unlock()
	o.watches.Stop()

	v, err := o.latest(ctx, true)
	if err != nil || v.whole == nil {
		return err
	}
	if !o.isRemovable(v, doc) {
		return projector.ErrShared
	}
	projector.BeginWrite(ctx)
	unchanged := fmt.Appendf(nil, `{"preconditions": {"resourceVersion": "%d"}}`, v.revision)
	request := o.request(http.MethodDelete).Name(o.name).SetHeader("Content-Type", runtime.ContentTypeJSON).Body(unchanged)
	if _, err := o.sendRequest(ctx, request); err != nil {
		return classifyWrite(fmt.Errorf("delete %s: %w", &o.resource, err), true, false)
	}
	return nil
}

// isRemovable reports whether journald has created an object for this election,
// and it has neither content nor a field that another client has set.
func (o *object) isRemovable(v *objectVersion, doc *projector.Document) bool {
	if v.Metadata.Labels[managedByLabel] != managedBy || v.Metadata.Annotations[SubjectAnnotation] != o.subject {
		return false
	}
	isEmpty := len(dataOf(v.whole)) == 0 && v.whole.Object["binaryData"] == nil && leaseHolder(v.whole) == ""
	managers := v.whole.GetManagedFields() // somebody may have cleared them
	isShared := len(managers) == 0 ||
		slices.ContainsFunc(managers, func(m metav1.ManagedFieldsEntry) bool { return m.Manager != fieldManager })
	return isEmpty && !isShared && doc.Admit(v.owner(), v.fence()) == nil
}
