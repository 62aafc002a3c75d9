//go:build servers

package k8s_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/leadership-journal/journald/adapters/k8s"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// handoverDocument takes the lock from a holder that must yield.
func handoverDocument(holder string) *projector.Document {
	return &projector.Document{
		Group: "g", Component: "overlord", Projector: 3, Guarded: true, Fresh: true, Reelect: holder,
		Entries: map[string]projector.Entry{"overlord": {}},
	}
}

// interruptRead returns a config with which f is called ahead of the n-th read.
func interruptRead(config *rest.Config, n int, f func()) *rest.Config {
	return interceptRequests(config, func(r *http.Request) {
		if r.Method != http.MethodGet || !strings.HasSuffix(r.URL.Path, electionLock) {
			return
		}
		if n--; n == 0 {
			f()
		}
	})
}

// TestObservedLockIsTaken takes the lock right after a renewal. Nothing but the
// name of the holder changes, so each library can read the record.
func TestObservedLockIsTaken(t *testing.T) {
	for name, record := range annotationFormats() {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t)
			annotation := func(holder string, renewed int) map[string]string {
				return map[string]string{lockAnnotation: fmt.Sprintf(record, holder, 1, renewed, 7), "other": "x"}
			}
			lock := w.create(&corev1.ConfigMap{
				ObjectMeta: metav1.ObjectMeta{Name: electionLock, Annotations: annotation("a", 1), Labels: map[string]string{"app": "druid"}},
				Data:       map[string]string{"key": "value"},
			})
			config := interruptRead(w.config, 3, func() {
				lock.Annotations = annotation("a", 2)
				lock = w.update(lock)
			})
			target := connect(t, config, with(w.election(), func(s *journal.Target) { s.Layout = k8s.OnConfigMap }))
			require.True(t, w.push(target, handoverDocument("a")).Wrote)
			now := w.configMap(electionLock)
			require.JSONEq(t, annotation(projector.Reelection, 2)[lockAnnotation], now.Annotations[lockAnnotation])
			require.Equal(t, "x", now.Annotations["other"])
			require.Equal(t, lock.Labels, now.Labels)
			require.Equal(t, lock.Data, now.Data)

			shown, err := target.Read(t.Context(), []string{"overlord"})
			require.NoError(t, err)
			require.Equal(t, projector.Observation{Component: "overlord", Revision: shown[0].Revision, Holder: projector.Reelection}, shown[0])
		})
	}
}

// createLease creates the lock of client-go.
func (w *workspace) createLease(holder string) *coordinationv1.Lease {
	w.Helper()
	duration, transitions, now := int32(15), int32(7), metav1.NewMicroTime(writtenAt())
	lease, err := w.clientset.CoordinationV1().Leases(w.namespace).Create(w.Context(), &coordinationv1.Lease{
		ObjectMeta: metav1.ObjectMeta{Name: electionLock},
		Spec: coordinationv1.LeaseSpec{
			HolderIdentity: &holder, LeaseDurationSeconds: &duration, LeaseTransitions: &transitions, AcquireTime: &now, RenewTime: &now,
		},
	}, metav1.CreateOptions{})
	require.NoError(w, err)
	return lease
}

// renew renews the lock of client-go.
func (w *workspace) renew(lease *coordinationv1.Lease) *coordinationv1.Lease {
	w.Helper()
	now := metav1.NewMicroTime(lease.Spec.RenewTime.Add(time.Second))
	lease.Spec.RenewTime = &now
	lease, err := w.clientset.CoordinationV1().Leases(w.namespace).Update(w.Context(), lease, metav1.UpdateOptions{})
	require.NoError(w, err)
	return lease
}

func (w *workspace) lockedLease() *coordinationv1.Lease {
	w.Helper()
	lease, err := w.clientset.CoordinationV1().Leases(w.namespace).Get(w.Context(), electionLock, metav1.GetOptions{})
	require.NoError(w, err)
	return lease
}

// TestLockIsLeftToItsHolder covers the cases in which the lock must not be
// taken, or can't be.
func TestLockIsLeftToItsHolder(t *testing.T) {
	t.Run("another holder", func(t *testing.T) {
		w := newWorkspace(t)
		lease := w.createLease("b")
		config := interruptRead(w.config, 2, func() { lease = w.renew(lease) })
		require.False(t, w.push(connect(t, config, w.election()), handoverDocument("a")).Wrote)
		require.Equal(t, lease.Spec, w.lockedLease().Spec)
	})
	t.Run("no renewal", func(t *testing.T) {
		w := newWorkspace(t)
		lease := w.createLease("a")
		ctx, cancel := context.WithCancel(t.Context())
		target := connect(t, interruptRead(w.config, 3, cancel), w.election())
		_, err := target.Push(ctx, handoverDocument("a"))
		require.ErrorContains(t, err, "has not renewed its lock")
		require.NotErrorIs(t, err, projector.ErrPermanent)
		require.Equal(t, lease.Spec, w.lockedLease().Spec)
	})
	t.Run("a renewal in between", func(t *testing.T) {
		w := newWorkspace(t)
		lease := w.createLease("a")
		config := interruptRead(w.config, 2, func() { lease = w.renew(lease) })
		config, between := interruptWrites(config)
		between(func() { lease = w.renew(lease) })
		_, err := connect(t, config, w.election()).Push(t.Context(), handoverDocument("a"))
		require.ErrorIs(t, err, projector.ErrConflict)
		require.Equal(t, lease.Spec, w.lockedLease().Spec)
	})
	t.Run("no right to update it", func(t *testing.T) {
		w := newWorkspace(t)
		lease := w.createLease("a")
		config := interruptRead(w.config, 2, func() { lease = w.renew(lease) })
		config = interceptRequests(config, func(r *http.Request) {
			if r.Method == http.MethodPut {
				r.Header.Set("Impersonate-User", "nobody")
			}
		})
		_, err := connect(t, config, w.election()).Push(t.Context(), handoverDocument("a"))
		require.ErrorIs(t, err, projector.ErrPermanent)
		require.ErrorContains(t, err, `cannot update resource "leases"`)
		require.Equal(t, lease.Spec, w.lockedLease().Spec)
	})
	t.Run("no lock", func(t *testing.T) {
		w := newWorkspace(t)
		require.False(t, w.push(connect(t, w.config, w.election()), handoverDocument("a")).Wrote)
	})
}
