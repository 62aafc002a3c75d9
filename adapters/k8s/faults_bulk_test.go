//go:build servers && !race

package k8s_test

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/leadership-journal/journald/projector"
)

// TestPushesBesideAnEditor runs another writer that edits all content but
// journald's. At the end its last edit is complete, and no read has found the
// entry missing or a lower sequence.
func TestPushesBesideAnEditor(t *testing.T) {
	const pushes = 300
	w := newWorkspace(t)
	w.create(&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "leaders"}, BinaryData: map[string][]byte{"bin": {0, 1, 2, 255}}})
	target := connect(t, w.config, w.flink())
	w.push(target, oneLeader(1, 1))
	ctx, cancel := context.WithCancel(t.Context())
	edits := make(chan *corev1.ConfigMap, 1)
	var editor sync.WaitGroup
	editor.Go(func() { edits <- w.edit(ctx) })
	conflicts := 0
	for n := range pushes {
		doc := oneLeader(uint64(n+2), n+2)
		_, err := target.Push(t.Context(), doc)
		for doc.Fresh = true; err != nil; conflicts++ {
			require.ErrorIs(t, err, projector.ErrConflict)
			_, err = target.Push(t.Context(), doc)
		}
	}
	cancel()
	editor.Wait()
	last, now := <-edits, w.configMap("leaders")
	t.Log("conflicts", conflicts, "edits", last.Annotations["example.com/edit"])
	require.Positive(t, conflicts, "no edit came between the read and the write of a push")
	require.Equal(t, fmt.Sprintf("%s,http://jm-%d:8081", session1, pushes+1), now.Data[flinkPrefix+"restserver"])
	delete(now.Data, flinkPrefix+"restserver")
	delete(last.Data, flinkPrefix+"restserver")
	require.Equal(t, last.Data, now.Data)
	require.Equal(t, last.BinaryData, now.BinaryData)
	require.Equal(t, last.Labels, now.Labels)
	require.Equal(t, last.OwnerReferences, now.OwnerReferences)
	require.Equal(t, last.Finalizers, now.Finalizers)
	for _, name := range []string{"example.com/edit", lockAnnotation} {
		require.Equal(t, last.Annotations[name], now.Annotations[name])
	}
}

// edit edits the object until ctx ends, and returns it as it was after the last
// successful edit.
func (w *workspace) edit(ctx context.Context) *corev1.ConfigMap {
	maps := w.clientset.CoreV1().ConfigMaps(w.namespace)
	var last *corev1.ConfigMap
	sequence := 0
	for n := 0; ctx.Err() == nil || last == nil; n++ {
		cm, err := maps.Get(w.Context(), "leaders", metav1.GetOptions{})
		if err != nil {
			w.Error(err)
			return nil
		}
		now, err := strconv.Atoi(cm.Annotations["leadership-journal.io/sequence"])
		if err != nil || now < sequence || cm.Data[flinkPrefix+"restserver"] == "" {
			w.Error("the entry is missing, or the sequence fell", now, err)
		}
		sequence = now
		cm.Data["jobGraph-1"] = strings.Repeat("é\x00", n%50) + fmt.Sprint(n)
		cm.Data[fmt.Sprintf("key-%d", n%7)] = fmt.Sprint(n)
		delete(cm.Data, fmt.Sprintf("key-%d", (n+3)%7))
		cm.Annotations["example.com/edit"] = fmt.Sprint(n)
		cm.Annotations[lockAnnotation] = lockRecord(fmt.Sprint("jm-", n%3))
		cm.Labels = map[string]string{"edit": fmt.Sprint(n)}
		cm.OwnerReferences = []metav1.OwnerReference{{APIVersion: "v1", Kind: "ConfigMap", Name: "owner", UID: "0"}}
		cm.Finalizers = []string{fmt.Sprintf("example.com/f%d", n%2)}
		if cm, err = maps.Update(w.Context(), cm, metav1.UpdateOptions{}); err == nil {
			last = cm
		} else if !apierrors.IsConflict(err) {
			w.Error(err)
		}
	}
	return last
}
