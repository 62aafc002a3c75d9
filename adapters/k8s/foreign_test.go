//go:build servers

package k8s_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

const settings = `{"address":"10.0.0.5","port":5432,"pool":3}`

func TestForeignTextInACommonObject(t *testing.T) {
	for prefix, spec := range map[string]func(*workspace) journal.Target{
		"": (*workspace).json, "org.apache.flink.k8s.leader.": (*workspace).flink,
	} {
		w := newWorkspace(t)
		w.create(&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "leaders"}, Data: map[string]string{
			prefix + "web": "none", prefix + "db": settings, prefix + "ended": settings, prefix + "edited": settings,
		}})
		target, l := connect(t, w.config, spec(w)), leader(session1, "a")
		doc := sharedDocument(7, map[string]*journal.LeaderInfo{"web": l, "db": l, "ended": nil, "edited": l})
		doc.Entries["edited"] = projector.Entry{Sequence: 7, Leader: l, WasWritten: true}
		require.Equal(t, []string{"edited", "web"}, w.push(target, doc).Changed)

		receipt := w.push(target, doc) // the object has a fence now
		for _, component := range []string{"db", "ended"} {
			require.ErrorContains(t, receipt.Rejected[component], "text that is no leader")
			require.Equal(t, settings, w.configMap("leaders").Data[prefix+component])
		}
		doc.Lifts = true
		require.Equal(t, []string{"db", "ended"}, w.push(target, doc).Changed)
	}
}

func TestForeignTextInAComponentsOwnObject(t *testing.T) {
	w := newWorkspace(t)
	w.create(&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "db"}, Data: map[string]string{"db": "pool = 5\n"}})
	spec := w.json()
	spec.Object = "{component}"
	target, doc := connect(t, w.config, spec), singleDocument("db", 7, leader(session1, "a"))
	require.Error(t, w.push(target, doc).Rejected["db"])
	require.Empty(t, w.configMap("db").Annotations, "a fence would pass for an earlier write")

	obs := observe(t, target)
	obs.until(func(o projector.Observation) bool { return !o.Gap })
	w.patch("db", `{"data":{"db":"{}"}}`)
	require.True(t, obs.next().Outdated, "the watch asks for another push")
	require.True(t, w.push(target, doc).Wrote)

	w.patch("db", `{"data":{"db":"pool = 5"}}`)
	doc.Fresh = true
	require.True(t, w.push(target, doc).Wrote, "the fence shows an earlier write")
}
