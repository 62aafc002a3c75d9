package k8s

import (
	"fmt"
	"strconv"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	kubejson "k8s.io/apimachinery/pkg/util/json"

	"github.com/leadership-journal/journald/internal/wire/kubewire"
	"github.com/leadership-journal/journald/internal/wire/lockrecord"
)

// objectVersion is an object at one revision.
//
// At first only the fields of kubewire.Object are decoded. The whole object is
// decoded when it has to be written. This saves time, because most events of a
// watch are renewals of a lock, which need no write.
type objectVersion struct {
	kubewire.Object
	revision uint64

	// partial is set if the watch kept only the embedded fields. No write can
	// be based on such a version.
	partial bool

	// raw is the JSON of the whole object. It is nil if the object does not
	// exist, or if partial is set.
	raw jsontext.Value

	// whole is raw after decodeWhole. It is shared, and must not be changed.
	whole *unstructured.Unstructured
}

// newObjectVersion decodes an object from the API server's JSON.
func newObjectVersion(text jsontext.Value) (*objectVersion, error) {
	v := &objectVersion{}
	if err := json.Unmarshal(text, v, kubewire.FromAPIServer()); err != nil {
		return nil, fmt.Errorf("decode an object: %w", err)
	}
	var err error
	v.revision, err = parseRevision(v.Metadata.ResourceVersion)
	return v, err
}

// UnmarshalJSONFrom implements [json.UnmarshalerFrom]. It keeps a copy of the
// text.
func (v *objectVersion) UnmarshalJSONFrom(d *jsontext.Decoder) error {
	text, err := d.ReadValue()
	if err != nil {
		return err
	}
	v.raw = text.Clone()
	return json.Unmarshal(v.raw, &v.Object, kubewire.FromAPIServer())
}

// decodeWhole decodes the whole object, if there is one. It must not be called
// concurrently.
func (v *objectVersion) decodeWhole(k kind) error {
	if v.raw == nil || v.whole != nil {
		return nil
	}

	o := &unstructured.Unstructured{}
	if err := kubejson.Unmarshal(v.raw, &o.Object); err != nil {
		return fmt.Errorf("decode an object: %w", err)
	}
	o.SetAPIVersion(k.version.String()) // objects in a list don't have these fields
	o.SetKind(k.objectKind)
	v.whole = o
	return nil
}

// clone returns a copy, for another goroutine that calls decodeWhole.
func (v *objectVersion) clone() *objectVersion {
	c := *v
	return &c
}

// lockAnnotation is the annotation in which client-go, fabric8 and Druid store
// the lock of an election.
const lockAnnotation = lockrecord.Annotation

// lockHolder returns the holder of the object's lock, or "" if there is no lock
// or nobody holds it.
func (v *objectVersion) lockHolder() string {
	return kubewire.LockHolder(v.Metadata.Annotations[lockAnnotation])
}

// parseRevision parses a resourceVersion. It is a number that rises with each
// change (KEP-5504).
func parseRevision(s string) (uint64, error) {
	n, err := strconv.ParseUint(s, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("resourceVersion %q is not a number", s)
	}
	return n, nil
}
