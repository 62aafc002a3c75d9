package view_test

import (
	"runtime"
	"testing"
	"weak"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

func TestOldIntentsAreFreed(t *testing.T) {
	l, v := newRecordBuilder([]journal.Target{{Name: "cm", Kind: "k8s/configmap"}}), view.New()
	var first weak.Pointer[view.Intent]
	for n := range 4 {
		l.grant(0, n)
		l.confirm(0, n, 1)
		l.revoke(0, n)
		for i := v.Sequence(); i < l.sequence; i++ {
			v.Apply(&l.records[i])
		}
		if n == 0 {
			first = weak.Make(v.Component("g", l.component(0)).Intent)
		}
	}
	runtime.GC()
	require.Nil(t, first.Value())
	require.Equal(t, l.session(0, 2), v.Component("g", l.component(0)).Intent.Before.Session)
}

func TestPushCountsForItsTargetAfterThePolicyHasReorderedThem(t *testing.T) {
	first, second := journal.Target{Name: "other", Kind: "k8s/configmap"}, journal.Target{Name: "cm", Kind: "k8s/configmap"}
	l, v := newRecordBuilder([]journal.Target{first, second}), view.New()
	l.grant(0, 0)
	intent := l.confirm(0, 0, 1)
	l.add("", &journal.Policy{Policy: defaultPolicy(), Targets: &[]journal.Target{second, first}, Order: newOrder()})
	l.push(0, intent)
	for i := range l.records {
		require.Equal(t, view.Applied, v.Apply(&l.records[i]).Verdict)
	}
	targets := v.Component("g", l.component(0)).Targets
	require.Equal(t, view.InSync, targets["cm"].State)
	require.Equal(t, view.Pending, targets["other"].State)
}
