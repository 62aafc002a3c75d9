//go:build servers

package k8s_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/leadership-journal/journald/adapters/k8s"
	"github.com/leadership-journal/journald/journal"
)

// recordContentTypes returns a configuration whose watches accept only one
// content type, or the requested ones if it is empty, and the types of the
// responses.
func recordContentTypes(config *rest.Config, only string) (*rest.Config, <-chan string) {
	answered := make(chan string, 64)
	config = rest.CopyConfig(config)
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTrip(func(r *http.Request) (*http.Response, error) {
			if !isWatch(r) {
				return next.RoundTrip(r)
			}
			if only != "" {
				r.Header.Set("Accept", only)
			}
			answer, err := next.RoundTrip(r)
			if err == nil {
				answered <- answer.Header.Get("Content-Type")
			}
			return answer, err
		})
	})
	return config, answered
}

// encodings maps the accepted content type of a watch, or "" for the requested
// ones, to the expected prefix of the response's content type.
func encodings() map[string]string {
	return map[string]string{"": "application/vnd.kubernetes.protobuf", "application/json": "application/json"}
}

func TestGuardedObjectInBothEncodings(t *testing.T) {
	for only, want := range encodings() {
		t.Run(want, func(t *testing.T) {
			w := newWorkspace(t)
			cm := w.createFlinkObject("jm-1", map[string]string{flinkPrefix + "restserver": session1 + ",a", "other": "é\u2028\"\\"})
			config, answered := recordContentTypes(w.config, only)
			obs := observe(t, connect(t, config, w.guarded()))
			obs.address("restserver", "a")
			require.True(t, strings.HasPrefix(<-answered, want))

			for i := range 3 {
				w.patch(guardedObject, fmt.Sprintf(`{"metadata":{"annotations":{"n":"%d"}}}`, i))
			}
			w.patch(guardedObject, `{"data":{"`+flinkPrefix+`restserver":"`+session2+`,b"}}`)
			require.Equal(t, "b", obs.next().Entry.Address)
			w.patch(guardedObject, `{"data":null}`)
			o := obs.next()
			require.Nil(t, o.Entry)
			require.Equal(t, "jm-1", o.Holder)

			maps := w.clientset.CoreV1().ConfigMaps(w.namespace)
			require.NoError(t, maps.Delete(t.Context(), guardedObject, metav1.DeleteOptions{}))
			w.createFlinkObject("jm-2", cm.Data)
			o = obs.address("restserver", "a")
			require.Equal(t, "jm-2", o.Holder)
			require.Empty(t, obs.received)
		})
	}
}

func TestObservedLeaseInBothEncodings(t *testing.T) {
	for only, want := range encodings() {
		t.Run(want, func(t *testing.T) {
			w := newWorkspace(t)
			leases := w.clientset.CoordinationV1().Leases(w.namespace)
			holder := "jm-1"
			l, err := leases.Create(t.Context(), &coordinationv1.Lease{
				ObjectMeta: metav1.ObjectMeta{Name: "g-restserver"}, Spec: coordinationv1.LeaseSpec{HolderIdentity: &holder},
			}, metav1.CreateOptions{})
			require.NoError(t, err)
			config, answered := recordContentTypes(w.config, only)
			obs := observe(t, connect(t, config, with(w.lease(), func(s *journal.Target) {
				s.Observe, s.Components = true, []string{"restserver"}
			})))
			require.True(t, obs.next().Gap)
			require.Equal(t, "jm-1", obs.next().Entry.Candidate)
			require.True(t, strings.HasPrefix(<-answered, want))

			for range 3 {
				now := metav1.NowMicro()
				l.Spec.RenewTime = &now
				l, err = leases.Update(t.Context(), l, metav1.UpdateOptions{})
				require.NoError(t, err)
			}
			other := "jm-2"
			l.Spec.HolderIdentity = &other
			l.Annotations = map[string]string{k8s.AddressAnnotation: "b"}
			_, err = leases.Update(t.Context(), l, metav1.UpdateOptions{})
			require.NoError(t, err)
			require.Equal(t, &journal.LeaderInfo{Candidate: "jm-2", Address: "b"}, obs.next().Entry)
			require.NoError(t, leases.Delete(t.Context(), l.Name, metav1.DeleteOptions{}))
			require.Nil(t, obs.next().Entry)
			require.Empty(t, obs.received)
		})
	}
}

// TestRefusedWatchInProtobuf gets a Status in protobuf in place of events.
func TestRefusedWatchInProtobuf(t *testing.T) {
	w := newWorkspace(t)
	w.createFlinkObject("jm-1", map[string]string{flinkPrefix + "restserver": session1 + ",a"})
	logs := newLogRecorder()
	obs := observe(t, logs.connect(t, rewriteWatches(w.config, func(n int, query url.Values) {
		if n == 1 {
			query.Set("labelSelector", "/")
		}
	}), w.guarded()))
	require.Contains(t, logs.next(t, slog.LevelWarn), "unable to parse requirement")
	obs.address("restserver", "a")
}
