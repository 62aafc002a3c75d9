package kubewire

import (
	"encoding/binary"
	"encoding/json"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
	"k8s.io/apimachinery/pkg/watch"
)

// apiEvent is an event that an API server encodes.
type apiEvent struct {
	eventType watch.EventType
	object    runtime.Object
}

func (e apiEvent) protobuf(tb testing.TB) string {
	tb.Helper()
	object := &strings.Builder{}
	require.NoError(tb, protobuf.NewSerializer(nil, nil).Encode(e.object, object))
	return protobufEvent(tb, e.eventType, object.String())
}

func protobufEvent(tb testing.TB, eventType watch.EventType, object string) string {
	tb.Helper()
	text, err := (&metav1.WatchEvent{Type: string(eventType), Object: runtime.RawExtension{Raw: []byte(object)}}).Marshal()
	require.NoError(tb, err)
	return string(binary.BigEndian.AppendUint32(nil, uint32(len(text)))) + string(text)
}

func (e apiEvent) json(tb testing.TB) string {
	tb.Helper()
	object, err := json.Marshal(e.object)
	require.NoError(tb, err)
	text, err := json.Marshal(&metav1.WatchEvent{Type: string(e.eventType), Object: runtime.RawExtension{Raw: object}})
	require.NoError(tb, err)
	return string(text) + "\n"
}

func newTestDecoder(kind Kind, body string) *Decoder {
	return NewDecoder(kind, strings.NewReader(body), &Buffers{})
}

func newConfigMap(revision string, annotations, data map[string]string) *corev1.ConfigMap {
	immutable := true
	var owned metav1.FieldsV1
	_ = owned.UnmarshalJSON([]byte("{}")) // it only copies
	return &corev1.ConfigMap{
		TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "ConfigMap"},
		ObjectMeta: metav1.ObjectMeta{
			Name: "leaders", Namespace: "flink", ResourceVersion: revision, Generation: 1 << 40, Annotations: annotations,
			CreationTimestamp: metav1.Unix(1, 0), Labels: map[string]string{"a": "b"}, Finalizers: []string{"f"},
			ManagedFields: []metav1.ManagedFieldsEntry{
				{Manager: "m", FieldsV1: &owned}, {Manager: "n", Time: new(metav1.Unix(1_800_000_000, 0))},
			},
		},
		Data: data, BinaryData: map[string][]byte{"bin": {0, 255}}, Immutable: &immutable,
	}
}

func newLease(revision, holder string, annotations map[string]string) *coordinationv1.Lease {
	l := &coordinationv1.Lease{
		TypeMeta:   metav1.TypeMeta{APIVersion: "coordination.k8s.io/v1", Kind: "Lease"},
		ObjectMeta: metav1.ObjectMeta{Name: "leader", ResourceVersion: revision, Annotations: annotations},
	}
	if holder != "" {
		seconds, now, acquired, transitions := int32(15), metav1.NowMicro(), metav1.UnixMicro(1_800_000_000, 123456789), int32(300)
		l.Spec = coordinationv1.LeaseSpec{
			HolderIdentity: &holder, LeaseDurationSeconds: &seconds, RenewTime: &now, AcquireTime: &acquired, LeaseTransitions: &transitions,
		}
	}
	return l
}

// TestProtobufAndJSONDecodeEqually decodes the same events in both encodings.
func TestProtobufAndJSONDecodeEqually(t *testing.T) {
	lock := map[string]string{"lock": `{"holderIdentity":"jm-1"}`, "é": "\x00"}
	data := map[string]string{"": "empty", "é\n": "\"\\<&\u2028", "no UTF-8": "a\xffb", "long": strings.Repeat("x", 100_000)}
	for kind, events := range map[Kind][]apiEvent{
		ConfigMap: {
			{watch.Added, newConfigMap("1", nil, nil)},
			{watch.Modified, newConfigMap("2", lock, data)},
			{watch.Modified, newConfigMap("3", map[string]string{"lock": `{"holderIdentity":"jm-2"}`}, data)},
			{watch.Modified, newConfigMap("4", nil, map[string]string{"long": "y"})},
			{watch.Bookmark, &corev1.ConfigMap{TypeMeta: metav1.TypeMeta{Kind: "ConfigMap"}, ObjectMeta: metav1.ObjectMeta{ResourceVersion: "5"}}},
			{watch.Modified, newConfigMap("6", lock, data)},
			{watch.Deleted, newConfigMap("7", lock, data)},
			{watch.Error, &metav1.Status{
				Status: metav1.StatusFailure, Code: 410, Reason: metav1.StatusReasonExpired, Message: "too old",
				Details: &metav1.StatusDetails{RetryAfterSeconds: 7},
			}},
		},
		Lease: {
			{watch.Added, newLease("1", "", nil)},
			{watch.Modified, newLease("2", "jm-1", lock)},
			{watch.Modified, newLease("3", "jm-1", map[string]string{"session": "s"})},
			{watch.Modified, newLease("4", "jm-2", nil)},
			{watch.Deleted, newLease("5", "", nil)},
		},
	} {
		t.Run(map[Kind]string{ConfigMap: "ConfigMap", Lease: "Lease"}[kind], func(t *testing.T) {
			binary, text := &strings.Builder{}, &strings.Builder{}
			for _, e := range events {
				binary.WriteString(e.protobuf(t))
				text.WriteString(e.json(t))
			}
			fromProtobuf, fromJSON := newTestDecoder(kind, binary.String()), newTestDecoder(kind, text.String())
			for _, e := range events {
				got, want := &Event{}, &Event{}
				require.NoError(t, fromProtobuf.Next(got))
				require.NoError(t, fromJSON.Next(want))
				require.EqualValues(t, e.eventType, got.Type)
				require.Equal(t, decodeData(t, want), decodeData(t, got))
				want.Object.Data, got.Object.Data = nil, nil
				require.Equal(t, want, got)
			}
			require.NotNil(t, fromJSON.json)
			require.ErrorIs(t, fromProtobuf.Next(&Event{}), io.EOF)
			require.ErrorIs(t, fromJSON.Next(&Event{}), io.EOF)
		})
	}
}

// decodeData returns a ConfigMap's data. Its JSON may differ in escapes.
func decodeData(t *testing.T, e *Event) (data map[string]string) {
	if len(e.Object.Data) > 0 {
		require.NoError(t, json.Unmarshal(e.Object.Data, &data))
	}
	return data
}

// TestUnchangedDataAreDecodedOnce requires that the renewal of a lock allocates
// no data.
func TestUnchangedDataAreDecodedOnce(t *testing.T) {
	data := map[string]string{"dispatcher": "x"}
	d := newTestDecoder(ConfigMap, apiEvent{watch.Added, newConfigMap("1", nil, data)}.protobuf(t)+
		apiEvent{watch.Modified, newConfigMap("2", map[string]string{"renewed": "1"}, data)}.protobuf(t))
	first, second := &Event{}, &Event{}
	require.NoError(t, d.Next(first))
	require.NoError(t, d.Next(second))
	require.Same(t, &first.Object.Data[0], &second.Object.Data[0])
	require.Equal(t, "2", second.Object.Metadata.ResourceVersion)
}

func TestMalformedEvents(t *testing.T) {
	whole := apiEvent{watch.Added, newConfigMap("1", nil, map[string]string{"a": "b"})}.protobuf(t)
	for name, c := range map[string]struct{ body, want string }{
		"nothing":                    {"", "EOF"},
		"a truncated length":         {whole[:2], "unexpected EOF"},
		"a length without an event":  {whole[:4], "unexpected EOF"},
		"a truncated event":          {whole[:len(whole)-1], "unexpected EOF"},
		"an event that is too large": {"\xff\xff\xff\xff", "an event of 4294967295 bytes"},
		"an empty event":             {"\x00\x00\x00\x00", "not an event"},
		"HTML":                       {"<html></html>", "not an event"},
		"a truncated field":          {"\x00\x00\x00\x02\x0a\x05", "not an event"},
		"a truncated tag":            {"\x00\x00\x00\x01\x80", "not an event"},
		"no magic number":            {protobufEvent(t, watch.Added, "\x12\x02\x0a\x00"), "not an event"},
		"no object":                  {protobufEvent(t, watch.Added, protobufMagic), "not an event"},
		"no metadata":                {protobufEvent(t, watch.Added, protobufMagic+"\x12\x02\x12\x00"), "not an event"},
		"a malformed status":         {protobufEvent(t, watch.Error, protobufMagic+"\x12\x01\x0a"), "decode a status"},
		"a truncated annotation":     {protobufEvent(t, watch.Added, protobufMagic+"\x12\x06\x0a\x04\x62\x02\x0a\x05"), "not an event"},
		"a truncated entry of data":  {protobufEvent(t, watch.Added, protobufMagic+"\x12\x06\x0a\x00\x12\x02\x0a\x05"), "not an event"},
		"truncated JSON":             {`{"type":`, "unexpected EOF"},
	} {
		t.Run(name, func(t *testing.T) {
			require.ErrorContains(t, newTestDecoder(ConfigMap, c.body).Next(&Event{}), c.want)
		})
	}
}

// FuzzDecoder decodes any response to a watch. It must not panic, and must
// return an error after at most one event for each byte.
func FuzzDecoder(f *testing.F) {
	f.Add(apiEvent{watch.Added, newConfigMap("1", map[string]string{"a": "b"}, map[string]string{"c": "d"})}.protobuf(f), false)
	f.Add(apiEvent{watch.Modified, newLease("1", "jm-1", nil)}.protobuf(f), true)
	f.Add(apiEvent{watch.Error, &metav1.Status{Code: 410}}.protobuf(f), false)
	f.Add(apiEvent{watch.Added, newConfigMap("1", nil, nil)}.json(f), false)
	f.Fuzz(func(t *testing.T, body string, isLease bool) {
		kind := ConfigMap
		if isLease {
			kind = Lease
		}
		d := newTestDecoder(kind, body)
		var err error
		for n := 0; err == nil; n++ {
			require.LessOrEqual(t, n, len(body))
			err = d.Next(&Event{})
		}
	})
}

// FuzzConfigMap compares with the generated code of k8s.io/api.
func FuzzConfigMap(f *testing.F) {
	f.Add("1", "note", "value", "key", "value", "other", "")
	f.Fuzz(func(t *testing.T, revision, name, value, key1, value1, key2, value2 string) {
		annotations, data := map[string]string{name: value}, map[string]string{key1: value1, key2: value2}
		d := newTestDecoder(ConfigMap, apiEvent{watch.Added, newConfigMap(revision, annotations, nil)}.protobuf(t))
		require.NoError(t, d.Next(&Event{}))
		text, err := newConfigMap(revision, annotations, data).Marshal()
		require.NoError(t, err)
		o := &Object{}
		require.NoError(t, d.decodeObject(text, o))
		require.Equal(t, revision, o.Metadata.ResourceVersion)
		require.Equal(t, annotations, o.Metadata.Annotations)
		decoded, err := stringMapField(d.lastContent, configMapData)
		require.NoError(t, err)
		require.Equal(t, data, decoded)
	})
}
