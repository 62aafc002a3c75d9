package kubewire

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"google.golang.org/protobuf/encoding/protowire"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
)

// Accept is the value of the Accept header in requests that a [Decoder] reads
// the response to. It prefers protobuf, because the decoder can skip fields
// there without parsing them.
const Accept = runtime.ContentTypeProtobuf + "," + runtime.ContentTypeJSON

// Field numbers from the generated.proto files of Kubernetes. They never
// change.
const (
	eventType    protowire.Number = 1 // in WatchEvent
	eventObject  protowire.Number = 2 // field of WatchEvent: a RawExtension
	extensionRaw protowire.Number = 1 // field of RawExtension: a prefix and an Unknown
	unknownRaw   protowire.Number = 2 // field of Unknown: the object, or a Status

	objectMetadata      protowire.Number = 1  // field of each object: an ObjectMeta
	metaName            protowire.Number = 1  // in ObjectMeta
	metaNamespace       protowire.Number = 3  // in ObjectMeta
	metaResourceVersion protowire.Number = 6  // in ObjectMeta
	metaLabels          protowire.Number = 11 // field of ObjectMeta: a map
	metaAnnotations     protowire.Number = 12 // field of ObjectMeta: a map
	metaOwnerReferences protowire.Number = 13 // field of ObjectMeta: a list of OwnerReference
	ownerKind           protowire.Number = 1  // in OwnerReference
	metaManagedFields   protowire.Number = 17 // field of ObjectMeta: a list of ManagedFieldsEntry
	managedTime         protowire.Number = 4  // field of ManagedFieldsEntry: a Time

	configMapData        protowire.Number = 2 // field of ConfigMap: a map
	leaseSpec            protowire.Number = 2 // field of Lease: a LeaseSpec
	specHolderIdentity   protowire.Number = 1 // in LeaseSpec
	specLeaseDuration    protowire.Number = 2 // in LeaseSpec
	specAcquireTime      protowire.Number = 3 // field of LeaseSpec: a MicroTime
	specRenewTime        protowire.Number = 4 // field of LeaseSpec: a MicroTime
	specLeaseTransitions protowire.Number = 5 // in LeaseSpec
)

const (
	protobufMagic   = "k8s\x00"
	eventLengthSize = 4        // size of the length before each event
	maxEventSize    = 16 << 20 // maximum size of an event; objects in etcd are smaller
)

// Buffers is the memory for events, shared by all decoders of a client. The
// zero value is ready to use.
type Buffers struct{ pool sync.Pool }

func (b *Buffers) get() *[]byte {
	if buffer, ok := b.pool.Get().(*[]byte); ok {
		return buffer
	}
	return new([]byte)
}

// Decoder reads the events of a watch, in protobuf or JSON. It decodes the data
// or the spec of an object only if these bytes differ from those in the
// previous event. Most events are renewals of a lock, which change only an
// annotation.
//
// In protobuf, each event is preceded by its length, and wraps the object in
// several layers:
//
//	WatchEvent
//	  type
//	  object: RawExtension
//	    raw: "k8s\x00", then Unknown
//	      raw: the object (metadata, then data or spec), or a Status
//
// Events may share the memory of their Data, so the caller must not modify it.
// A Decoder is not safe for concurrent use.
type Decoder struct {
	kind    Kind
	body    io.Reader
	buffers *Buffers
	length  [eventLengthSize]byte // length prefix of the current event
	json    *jsontext.Decoder     // nil unless the response has turned out to be JSON

	lastObject  Object
	lastContent []byte // fields of lastObject after the metadata, as protobuf
}

// NewDecoder returns a decoder for the response to a watch request.
func NewDecoder(kind Kind, body io.Reader, buffers *Buffers) *Decoder {
	return &Decoder{kind: kind, body: body, buffers: buffers}
}

// Next waits for the next event and decodes it into e, which must be the zero
// value. It returns io.EOF if the response has ended after a complete event.
func (d *Decoder) Next(e *Event) error {
	if d.json != nil {
		return json.UnmarshalDecode(d.json, e)
	}

	if _, err := io.ReadFull(d.body, d.length[:]); err != nil {
		return err
	}
	if d.length[0] == '{' {
		// The server chose JSON: as a length, these bytes would far
		// exceed maxEventSize. Put them back in front of the stream.
		whole := io.MultiReader(bytes.NewReader(d.length[:]), d.body)
		d.json = jsontext.NewDecoder(whole, FromAPIServer())
		return json.UnmarshalDecode(d.json, e)
	}

	buffer := d.buffers.get()
	defer d.buffers.pool.Put(buffer)
	if err := d.readMessage(buffer); err != nil {
		return err
	}
	return d.decodeEvent(*buffer, e)
}

// readMessage reads the next message, which has d.length bytes.
func (d *Decoder) readMessage(buffer *[]byte) error {
	size := binary.BigEndian.Uint32(d.length[:])
	if size > maxEventSize {
		return fmt.Errorf("%w: an event of %d bytes", errNotProtobuf, size)
	}
	*buffer = slices.Grow((*buffer)[:0], int(size))[:size]
	_, err := io.ReadFull(d.body, *buffer)
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF // the length promised a message
	}
	return err
}

func (d *Decoder) decodeEvent(message []byte, e *Event) error {
	typeName, err := bytesField(message, eventType)
	if err != nil {
		return err
	}
	object, err := unwrapObject(message)
	if err != nil {
		return err
	}

	e.Type = string(typeName)
	if e.Type == string(watch.Error) {
		return e.Object.Status.unmarshal(object)
	}
	if err := d.decodeObject(object, &e.Object); err != nil {
		return err
	}
	d.lastObject = e.Object
	return nil
}

// unwrapObject returns the object inside a WatchEvent.
func unwrapObject(event []byte) ([]byte, error) {
	extension, err := bytesField(event, eventObject)
	if err != nil {
		return nil, err
	}
	raw, err := bytesField(extension, extensionRaw)
	if err != nil {
		return nil, err
	}
	unknown, ok := bytes.CutPrefix(raw, []byte(protobufMagic))
	if !ok {
		return nil, errNotProtobuf
	}
	return bytesField(unknown, unknownRaw)
}

func (s *Status) unmarshal(message []byte) error {
	decoded := &metav1.Status{}
	if err := decoded.Unmarshal(message); err != nil {
		return fmt.Errorf("decode a status: %w", err)
	}
	*s = Status{
		Code:    decoded.Code,
		Reason:  decoded.Reason,
		Message: decoded.Message,
		Details: decoded.Details,
	}
	return nil
}

func (d *Decoder) decodeObject(message []byte, o *Object) error {
	metadata, content, err := splitMetadata(message)
	if err != nil {
		return err
	}
	if err := o.Metadata.decode(metadata); err != nil {
		return err
	}
	if d.kind == Metadata {
		return nil
	}

	// If only the metadata has changed, reuse the decoded content.
	if bytes.Equal(content, d.lastContent) {
		o.Data = d.lastObject.Data
		o.Spec = d.lastObject.Spec
		return nil
	}

	d.lastContent = append(d.lastContent[:0], content...)
	if d.kind == Lease {
		return o.Spec.decode(content)
	}
	return o.decodeData(content)
}

// splitMetadata separates the metadata of an object from its other fields. The
// metadata is the first field.
func splitMetadata(object []byte) (metadata, content []byte, err error) {
	number, kind, metadata, size := consumeField(object)
	if size < 0 || number != objectMetadata || kind != protowire.BytesType {
		return nil, nil, errNotProtobuf
	}
	return metadata, object[size:], nil
}

func (m *ObjectMeta) decode(message []byte) error {
	return forEachBytesField(message, func(number protowire.Number, value []byte) (err error) {
		switch number {
		case metaName:
			m.Name = string(value)
		case metaNamespace:
			m.Namespace = string(value)
		case metaResourceVersion:
			m.ResourceVersion = string(value)
		case metaLabels:
			err = addMapEntry(&m.Labels, value)
		case metaAnnotations:
			err = addMapEntry(&m.Annotations, value)
		case metaOwnerReferences:
			var kind []byte
			kind, err = bytesField(value, ownerKind)
			m.OwnerReferences = append(m.OwnerReferences, OwnerReference{Kind: string(kind)})
		case metaManagedFields:
			var at metav1.Time
			if value, err = bytesField(value, managedTime); err == nil {
				err = at.Unmarshal(value)
			}
			m.ManagedFields = append(m.ManagedFields, ManagedFields{Time: at.UTC()})
		}
		return err
	})
}

// decodeData sets Data to the JSON that the API server would write for this
// object.
func (o *Object) decodeData(content []byte) error {
	data, err := stringMapField(content, configMapData)
	if err != nil || data == nil {
		return err
	}
	o.Data, err = json.Marshal(data, json.Deterministic(true), jsontext.AllowInvalidUTF8(true))
	if err != nil {
		return fmt.Errorf("encode data: %w", err)
	}
	return nil
}

func (s *LeaseSpec) decode(content []byte) error {
	spec, err := bytesField(content, leaseSpec)
	if err != nil {
		return err
	}
	holder, err := bytesField(spec, specHolderIdentity)
	if err != nil {
		return err
	}

	s.HolderIdentity = string(holder)
	s.LeaseDurationSeconds = int64(varintField(spec, specLeaseDuration))
	s.LeaseTransitions = int64(varintField(spec, specLeaseTransitions))
	if s.AcquireTime, err = microTimeField(spec, specAcquireTime); err != nil {
		return err
	}
	s.RenewTime, err = microTimeField(spec, specRenewTime)
	return err
}

// microTimeField returns a time in the format that it has in JSON. It returns
// an empty text if the message doesn't have the field.
func microTimeField(message []byte, wanted protowire.Number) (string, error) {
	value, err := bytesField(message, wanted)
	if err != nil || value == nil {
		return "", err
	}
	var at metav1.MicroTime
	if err := at.Unmarshal(value); err != nil {
		return "", fmt.Errorf("decode a time: %w", err)
	}
	return at.UTC().Format(metav1.RFC3339Micro), nil
}
