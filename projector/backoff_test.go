package projector

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
)

// answerFor lets time pass, and returns the number of writes that answer has had to end.
func (h *harness) answerFor(core *testCore, d time.Duration, answer func()) (writes int) {
	for end := h.now.Add(d); h.now.Before(end); {
		for h.advance(time.Second); len(core.writes) > 0 && writes < 1000; writes++ {
			answer()
		}
	}
	return writes
}

func (h *harness) refuse(core *testCore) { h.finishPush(core, Receipt{Revision: 5}, ErrPermanent) }

// revert lets a write succeed, and undoes it.
func (h *harness) revert(core *testCore) {
	revision := uint64(len(h.log))
	h.finishPush(core, Receipt{Revision: revision, Wrote: true}, nil)
	h.report("rest", &journal.Watch{Target: "cm", Revision: revision + 1, Writer: "argocd"})
}

func TestRefusalIsRetriedOftenAndRecordedSeldom(t *testing.T) {
	h := newHarness(t)
	core := h.start(settings(configMap("cm")))
	h.confirm("rest", "S1", "http://a")
	refuse := func() { h.refuse(core) }
	require.Equal(t, 2, h.answerFor(core, 2*time.Second, refuse))
	for range 18 {
		require.Positive(t, h.answerFor(core, 30*time.Second, refuse))
	}
	require.Len(t, h.pushRecords(), 2)
}

func TestBackoffInAFight(t *testing.T) {
	h := newHarness(t)
	core := h.start(settings(configMap("cm")))
	h.confirm("rest", "S1", "http://a")
	revert := func() { h.revert(core) }
	require.Equal(t, 1+promptRepairs, h.answerFor(core, time.Second, revert))
	h.answerFor(core, time.Minute, revert)
	require.InDelta(t, 35, h.answerFor(core, 10*time.Minute, revert), 12)
	require.Contains(t, core.View().Component("g", "rest").Alerts[0].Reason, "last by argocd")

	revision := uint64(len(h.log))
	h.answerFor(core, 2*time.Minute, func() { h.finishPush(core, Receipt{Revision: revision, Wrote: true}, nil) })
	h.report("rest", &journal.Watch{Target: "cm", Revision: revision + 1})
	require.Equal(t, promptRepairs, h.answerFor(core, time.Second, revert), "a time of peace ends the backoff")
}

func TestBackoffInAFightOverLabels(t *testing.T) {
	h := newHarness(t)
	core := h.start(settings(configMap("cm")))
	h.confirm("rest", "S1", "http://a")
	revert := func() {
		h.finishPush(core, Receipt{Revision: uint64(len(h.log)), Wrote: true}, nil)
		core.refresh("g", "cm", "rest", true)
		h.run()
	}
	h.answerFor(core, time.Minute, revert)
	require.InDelta(t, 35, h.answerFor(core, 10*time.Minute, revert), 12)

	core.refresh("g", "cm", "rest", false)
	h.run()
	require.Len(t, core.writes, 1, "a new address of the pod does not wait")
}

func TestWhatEndsABackoff(t *testing.T) {
	observe := func(d journal.Watch) func(*harness, *testCore) {
		return func(h *harness, _ *testCore) { h.report("rest", &d) }
	}
	for name, c := range map[string]struct {
		event          func(*harness, *testCore)
		refusal, fight bool
	}{
		"a new leader":      {func(h *harness, _ *testCore) { h.confirm("rest", "S2", "http://b") }, true, true},
		"a reload":          {func(_ *harness, core *testCore) { core.Configure(core.opts.Settings) }, true, true},
		"a reconnect":       {observe(journal.Watch{Target: "cm", Gap: true}), true, false},
		"a changed entry":   {observe(journal.Watch{Target: "cm", Revision: 999}), true, false},
		"a changed label":   {func(_ *harness, core *testCore) { core.refresh("g", "cm", "rest", false) }, true, false},
		"the altered write": {observe(journal.Watch{Target: "cm", Revision: 5}), false, false},
	} {
		ends := func(answer func(*harness, *testCore)) bool {
			h := newHarness(t)
			core := h.start(settings(configMap("cm")))
			h.confirm("rest", "S1", "http://a")
			answer(h, core)
			for range 9 {
				h.advance(maxRetryWait)
				answer(h, core)
			}
			c.event(h, core)
			h.advance(time.Second)
			return len(core.writes) == 1
		}
		require.Equal(t, c.refusal, ends((*harness).refuse), "%s after a refusal", name)
		require.Equal(t, c.fight, ends((*harness).revert), "%s in a fight", name)
	}
}
