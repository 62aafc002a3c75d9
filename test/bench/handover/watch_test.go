//go:build servers

package handover_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	coordination "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
)

// leaseWatcher tracks the holder of each Lease in a namespace.
type leaseWatcher struct {
	mu      sync.Mutex
	holders map[string]string
	since   map[string]time.Time
	changed chan struct{}
}

func watchLeases(b *testing.B, api kubernetes.Interface, namespace string) *leaseWatcher {
	lw := &leaseWatcher{
		holders: map[string]string{},
		since:   map[string]time.Time{},
		changed: make(chan struct{}),
	}
	w, err := api.CoordinationV1().Leases(namespace).Watch(b.Context(), metav1.ListOptions{})
	require.NoError(b, err)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for e := range w.ResultChan() {
			if lease, ok := e.Object.(*coordination.Lease); ok {
				lw.record(lease)
			}
		}
	}()
	b.Cleanup(func() { w.Stop(); <-ended })
	return lw
}

func (lw *leaseWatcher) record(l *coordination.Lease) {
	holder := ""
	if l.Spec.HolderIdentity != nil {
		holder = *l.Spec.HolderIdentity
	}
	lw.mu.Lock()
	defer lw.mu.Unlock()
	if lw.holders[l.Name] == holder {
		return
	}
	lw.holders[l.Name], lw.since[l.Name] = holder, time.Now()
	close(lw.changed)
	lw.changed = make(chan struct{})
}

// awaitNewHolder waits for a holder other than previous, and returns it with
// the time at which it was first seen.
func (lw *leaseWatcher) awaitNewHolder(
	ctx context.Context, b *testing.B, lease, previous string,
) (string, time.Time) {
	for {
		lw.mu.Lock()
		holder, since, changed := lw.holders[lease], lw.since[lease], lw.changed
		lw.mu.Unlock()
		if holder != "" && holder != previous {
			return holder, since
		}
		select {
		case <-changed:
		case <-ctx.Done():
			require.Fail(b, "no new holder", "%s is held by %q", lease, holder)
			return "", time.Time{}
		}
	}
}

// quantile returns the q-quantile of times; q = 1 gives the maximum.
func quantile(times []time.Duration, q float64) time.Duration {
	times = slices.Sorted(slices.Values(times))
	return times[min(int(q*float64(len(times))), len(times)-1)]
}
