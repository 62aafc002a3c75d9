package projector

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv/policykeys"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

func managedPolicy() policy.Policy {
	p := policy.Default()
	p.Election = policy.Managed
	return p
}

func optionalPolicy() policy.Policy {
	p := managedPolicy()
	p.Optional = "preview-*"
	return p
}

func fileWith(p policy.Policy) Settings {
	return Settings{Defaults: policy.Default(), Groups: map[string]Group{"g": {Policy: p, Targets: []journal.Target{configMap("cm")}}}}
}

func operatorsPolicy(p policy.Policy) *journal.Policy {
	return &journal.Policy{Policy: p, Targets: &[]journal.Target{configMap("own")}, Order: journal.Order{Actor: "ana", Reason: "test"}}
}

// requireGroup also folds the journal as a client does to which all policies look the same, since it lacks the key that differs.
func (h *harness) requireGroup(core *testCore, p policy.Policy, targets ...string) {
	h.t.Helper()
	g := core.view.Group("g")
	require.Equal(h.t, p, g.Policy)
	var names []string
	for _, spec := range g.Targets {
		names = append(names, spec.Name)
	}
	require.Equal(h.t, targets, names)

	client := view.New()
	for _, r := range h.log {
		if d, ok := r.Event.Data.(*journal.Policy); ok {
			known := *d
			known.Policy = managedPolicy()
			r.Event.Data = &known
		}
		client.Apply(&r)
	}
	require.Equal(h.t, g.Version, client.Group("g").Version, "the client would take all later decisions for void")
}

// nextBatch returns the events that a core wants to append, and stores none.
func (h *harness) nextBatch(core *testCore) Batch {
	h.t.Helper()
	batches := core.Poll(h.now, h.coreTime()).Batches
	require.Len(h.t, batches, 1)
	return batches[0]
}

// rule ConfiguredPolicy
func TestClientThatLacksAKeyCountsTheSameVersion(t *testing.T) {
	reload := func(h *harness, core *testCore, s Settings) *testCore {
		core.Configure(s)
		h.run()
		return core
	}
	ways := map[string]func(*harness, *testCore, Settings) *testCore{
		"reload":   reload,
		"takeover": func(h *harness, _ *testCore, s Settings) *testCore { return h.start(s) },
		"reload after an operator's targets": func(h *harness, core *testCore, s Settings) *testCore {
			h.report("", operatorsPolicy(core.view.Group("g").Policy))
			return reload(h, core, s)
		},
	}
	for _, key := range policykeys.All(t, managedPolicy()) {
		for way, change := range ways {
			t.Run(key.Name+"/"+way, func(t *testing.T) {
				h := newHarness(t)
				core := h.start(fileWith(managedPolicy()))
				for _, p := range append(key.Policies, managedPolicy()) {
					core = change(h, core, fileWith(p))
					h.requireGroup(core, p, "cm")

					records := len(h.log)
					reload(h, core, fileWith(p))
					require.Len(t, h.log, records, "an unchanged file needs no record")
				}
			})
		}
	}
}

func TestClientThatLacksAKeyCountsTheReturnOfAService(t *testing.T) {
	h := newHarness(t)
	core := h.start(fileWith(managedPolicy()))
	h.discover(core, "a")
	own := operatorsPolicy(optionalPolicy())
	own.Targets = &[]journal.Target{configMap("cm")}
	h.report("", own)
	h.requireGroup(core, optionalPolicy(), "cm", "a")
	h.requireGroup(h.start(fileWith(managedPolicy())), optionalPolicy(), "cm")
}

func TestTakeoverBetweenTwoPolicyRecords(t *testing.T) {
	h := newHarness(t)
	core := h.start(fileWith(managedPolicy()))
	own := managedPolicy()
	own.Flapping = 77
	h.report("", operatorsPolicy(own))

	core.Configure(fileWith(optionalPolicy()))
	events := h.nextBatch(core).Events
	require.Len(t, events, 2)
	core.Resign()
	h.append(events[0])
	h.run()
	h.requireGroup(core, own, "own")

	core = h.start(fileWith(optionalPolicy()))
	h.append(events[1])
	h.run()
	h.requireGroup(core, optionalPolicy(), "cm")
}

func TestTakeoverBeforeTheReturnOfAServiceKeepsAnOperatorsPolicy(t *testing.T) {
	h := newHarness(t)
	core := h.start(fileWith(managedPolicy()))
	h.discover(core, "a")
	own := operatorsPolicy(optionalPolicy())
	own.Targets = &[]journal.Target{configMap("cm")}
	h.append(journal.Event{ID: "own", Source: "operator/test", Group: "g", Time: h.now, Data: own})
	core.Apply(&h.log[core.applied])
	core.applied++
	h.append(h.nextBatch(core).Events[0])

	core = h.start(fileWith(managedPolicy()))
	h.discover(core, "a")
	h.requireGroup(core, optionalPolicy(), "cm", "a")
}

func TestChangedFileReplacesTargetsThatAnOperatorSetsMeanwhile(t *testing.T) {
	h := newHarness(t)
	core := h.start(fileWith(managedPolicy()))
	core.Configure(fileWith(optionalPolicy()))
	batch := h.nextBatch(core)
	h.append(journal.Event{ID: "own", Source: "operator/test", Group: "g", Time: h.now, Data: operatorsPolicy(managedPolicy())})
	core.Appended(batch.ID, h.append(batch.Events[0]))
	h.run()
	h.requireGroup(core, optionalPolicy(), "cm")
}

func TestAllReleasesKnowEachFieldOfATarget(t *testing.T) {
	released := []string{"Name", "Kind", "Layout", "Namespace", "Object", "Path", "Components", "Guarded", "Observe"}
	for _, field := range reflect.VisibleFields(reflect.TypeFor[journal.Target]()) {
		require.Contains(t, released, field.Name,
			"a released client takes a record that changes only %s for a duplicate: see policyRecords", field.Name)
	}
}
