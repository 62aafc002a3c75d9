package kubewire

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
)

const lockRecord = `{"holderIdentity":"jm-1","leaseDuration":"PT15S","acquireTime":"2026-01-01T00:00:00.000000Z",` +
	`"renewTime":"2026-01-01T00:00:05.000000Z","leaderTransitions":3}`

// repeat returns the same bytes without end.
type repeat struct {
	text string
	rest string
}

func (r *repeat) Read(p []byte) (int, error) {
	if r.rest == "" {
		r.rest = r.text
	}
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

// BenchmarkRenewal decodes the renewal of the lock on a Flink ConfigMap of 3
// KB, with this package and with the generated code of k8s.io/api.
func BenchmarkRenewal(b *testing.B) {
	data := map[string]string{}
	for n := range 5 {
		data[fmt.Sprint("org.apache.flink.k8s.leader.", n)] = "01234567-89ab-cdef-fedc-ba9876543210,http://10.0.0.1:8081"
	}
	data["jobGraph-1"] = strings.Repeat("rO0ABXNyADtvcmcu", 160)
	event := apiEvent{watch.Modified, newConfigMap("7", map[string]string{"lock": lockRecord}, data)}.protobuf(b)

	b.Run("kubewire", func(b *testing.B) {
		d := NewDecoder(ConfigMap, &repeat{text: event}, &Buffers{})
		b.ReportAllocs()
		for b.Loop() {
			e := &Event{}
			require.NoError(b, d.Next(e))
			require.Equal(b, "7", e.Object.Metadata.ResourceVersion)
		}
	})
	b.Run("generated code", func(b *testing.B) {
		message := []byte(event[eventLengthSize:])
		b.ReportAllocs()
		for b.Loop() {
			e, cm := &metav1.WatchEvent{}, &corev1.ConfigMap{}
			require.NoError(b, e.Unmarshal(message))
			object, err := unwrapObject(message)
			require.NoError(b, err)
			require.NoError(b, cm.Unmarshal(object))
			require.Equal(b, "7", cm.ResourceVersion)
		}
	})
}

// BenchmarkLockHolder compares the scanner with a JSON decoder.
func BenchmarkLockHolder(b *testing.B) {
	b.Run("kubewire", func(b *testing.B) {
		for b.Loop() {
			require.Equal(b, "jm-1", LockHolder(lockRecord))
		}
	})
	b.Run("encoding/json", func(b *testing.B) {
		for b.Loop() {
			var lock struct{ HolderIdentity string }
			require.NoError(b, json.Unmarshal([]byte(lockRecord), &lock))
			require.Equal(b, "jm-1", lock.HolderIdentity)
		}
	})
}
