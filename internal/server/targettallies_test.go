package server_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// /readyz uses counts that records update, and reads no component.
func TestReadinessReadsNoComponents(t *testing.T) {
	t.Parallel()
	h := start(t, options{settings: settingsWith(journal.Target{Name: "t", Kind: "test", Observe: true})})
	h.appendAll(grantS1)
	h.awaitPolicy("flink")
	expect := func(targets string) {
		t.Helper()
		require.Contains(t, h.do("GET", "/readyz?verbose", "", "").body, " targets: "+targets+"\n")
	}
	set := func(state string) {
		h.projector.Read(func(v *view.View) {
			for _, g := range v.Groups() {
				for _, c := range g.Components {
					c.Targets = map[string]*view.Target{"t": {State: state}}
				}
			}
		})
	}
	expect("none fails")
	set(view.Failing)
	expect("none fails")
	h.appendAll(`{"kind":"ready","group":"flink","component":"rest","session":"S1","ready":true}`)
	expect("1 failing, 0 drifted, 0 unknown")
	set(view.InSync)
	h.appendAll(`{"kind":"ready","group":"flink","component":"rest","session":"S1","ready":false}`)
	expect("none fails")
}
