//go:build servers && !race

package k8s_test

import (
	"context"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// TestLockRenewalsAreNotReported lets another process renew the locks of a hundred
// objects every 2 s. The first reports are the changes of leaders at the end.
func TestLockRenewalsAreNotReported(t *testing.T) {
	const objects = 100 // BenchmarkObserve takes a thousand
	w := newWorkspace(t)
	c := newClient(t, w.config)
	ctx, cancel := context.WithCancel(t.Context())
	var watches sync.WaitGroup
	defer watches.Wait()
	defer cancel()
	type sighting struct {
		of int
		projector.Observation
	}
	seen := make(chan sighting, objects)
	for n := range objects {
		w.create(flinkConfigMap(n))
		target, err := c.Connect("g", with(w.guarded(), func(s *journal.Target) { s.Object = flinkConfigMapName(n) }))
		require.NoError(t, err)
		watches.Go(func() {
			_ = target.Watch(ctx, func(o projector.Observation) error {
				select {
				case seen <- sighting{n, o}:
				case <-ctx.Done():
				}
				return nil
			})
		})
	}
	for begun := 0; begun < objects; {
		if s := <-seen; s.Component == "restserver" { // the last component of a list
			begun++
		}
	}
	load := startRenewals(t, w.config, w.namespace, objects, renewInterval)
	for range 3 {
		load.round()
	}
	for n := range objects {
		moved := w.patch(flinkConfigMapName(n), `{"data":{"`+flinkPrefix+`restserver":"`+session2+`,moved"}}`)
		s := <-seen
		require.Equal(t, n, s.of)
		require.Equal(t, parseRevision(t, moved.ResourceVersion), s.Revision)
	}
}
