package kubewire

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/wire/lockrecord"
)

// TestPatroniLock has the annotations that Patroni 4 writes.
func TestPatroniLock(t *testing.T) {
	const acquired, renewed = "2026-01-01T00:00:00.123456+00:00", "2026-01-01T00:00:10.123456+00:00"
	o := &Object{Metadata: ObjectMeta{Annotations: map[string]string{
		"leader": "pg-0", "acquireTime": acquired, "renewTime": renewed, "ttl": "30", "transitions": "2", "optime": "67108960",
	}}}
	lock, ok := o.Lock(Metadata)
	require.True(t, ok)
	require.Equal(t, lockrecord.Record{Holder: "pg-0", Acquired: acquired, Renewed: renewed, Transitions: 2, Duration: 30 * time.Second}, lock)

	o.Metadata.Annotations = map[string]string{"leader": "pg-0", "member": "pg-1"}
	_, ok = o.Lock(Metadata)
	require.False(t, ok, "an order to fail over")
}
