package projector

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

func (h *harness) discover(core *testCore, names ...string) {
	var targets []journal.Target
	for _, name := range names {
		targets = append(targets, journal.Target{Name: name, Kind: ServiceKind, Components: []string{"web"}})
	}
	core.setServices(map[string][]journal.Target{"g": targets})
	h.run()
}

func TestServicesKeepAnOperatorsPolicy(t *testing.T) {
	h := newHarness(t)
	core := h.start(settings(configMap("cm")))
	requireGroup := func(flapping int, targets ...string) {
		t.Helper()
		var names []string
		for _, spec := range core.view.Group("g").Targets {
			names = append(names, spec.Name)
		}
		require.Equal(t, targets, names)
		require.Equal(t, flapping, core.view.Group("g").Policy.Flapping)
	}
	own := policy.Default()
	h.discover(core, "a")
	requireGroup(own.Flapping, "cm", "a")

	own.Flapping = 77
	h.report("", &journal.Policy{Policy: own, Targets: &[]journal.Target{configMap("own")}, Order: journal.Order{Actor: "ana", Reason: "test"}})
	requireGroup(77, "own", "a")
	h.discover(core, "a", "b")
	requireGroup(77, "own", "a", "b")

	core = h.start(settings(configMap("cm"))) // it has no discovery
	requireGroup(77, "own")
	h.discover(core, "b")
	core.Configure(settings(configMap("new")))
	h.run()
	requireGroup(policy.Default().Flapping, "new", "b")
}

func TestServiceIsWrittenAtTheEndOfATerm(t *testing.T) {
	h := newHarness(t)
	core := h.start(settings())
	h.discover(core, "a")
	finishWrite := func() *Document {
		t.Helper()
		require.Len(t, core.writes, 1)
		push := core.writes[0]
		core.writes = nil
		core.Pushed(push, Receipt{Wrote: true, Revision: push.ID}, nil, h.now)
		h.run()
		return push.Document
	}
	h.confirm("web", "s1", "a")
	finishWrite()
	end := h.report("web", &journal.Revoke{Session: "s1", Reason: "lost"})
	doc := finishWrite()
	require.Equal(t, end, doc.Sequence)
	require.Equal(t, "vacant", doc.Entries["web"].Phase)

	core.manualBarrier = true
	core.refresh("g", "a", "web", false)
	h.run()
	require.Empty(t, core.writes, "it may have been replaced")
	core.Last(uint64(len(h.log)))
	h.run()
	finishWrite()
}

func TestNewServiceCausesNoPushToOtherTargets(t *testing.T) {
	h := newHarness(t)
	core := h.start(settings())
	h.discover(core, "old")
	h.confirm("web", "S1", "http://a")
	h.finishPush(core, written, nil)
	h.discover(core, "old", "new")
	require.Equal(t, "new", h.finishPush(core, written, nil).Object.Target)
	require.Empty(t, core.writes)
}
