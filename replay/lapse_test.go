//go:build !race

package replay_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv/scenariotest"
	"github.com/leadership-journal/journald/replay"
)

// The gap begins at the last renewal, so it must say for how long the holder may have worked on.
func TestReleaseAfterALapseKeepsTheBoundOfTheGap(t *testing.T) {
	var bounds []time.Duration
	timeline := replay.NewTimeline(replay.Options{Kinds: []string{replay.Gap}, Emit: func(e *replay.Entry) error {
		bounds = append(bounds, e.BoundedUntil.Sub(e.Since))
		return nil
	}})
	for _, r := range scenariotest.Text(t, `name: x
policy: {election: managed, lease: {duration: 15s}}
steps:
  - join: {candidate: a, components: [web]}
  - confirm: {component: web, session: S1, address: a}
  - advance: 20s
  - silent: a
  - advance: 1m
  - release: {component: web, session: S1, reason: lost}
  - join: {candidate: b, components: [web]}
  - confirm: {component: web, session: S2, address: b}
`) {
		require.NoError(t, timeline.Add(&r))
	}
	_, err := timeline.End(time.Time{})
	require.NoError(t, err)
	require.Contains(t, bounds, 15*time.Second)
}
