package etcd

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/observer/keys"
)

// After a stall, the first of two deletions must not end the time that is not known.
func TestWatchCatchesUpWithAllDeletions(t *testing.T) {
	var changes []int
	w := &watch{
		Store: &Store{}, names: map[string]int64{"a": 0, "b": 0}, revision: 1, awaitedRevision: 2, probedRevision: 9,
		report: func(r *keys.Report) error { changes = append(changes, len(r.Changed)); return nil },
	}
	for _, key := range []string{`{"key": "YQ==", "mod_revision": "2"}`, `{"key": "Yg==", "mod_revision": "3"}`} {
		var r watchResponse
		require.NoError(t, json.Unmarshal([]byte(`{"result": {"events": [{"type": "DELETE", "kv": `+key+`}]}}`), &r))
		require.NoError(t, w.handle(t.Context(), &r))
	}
	require.Equal(t, []int{1, 1, 0}, changes)
}
