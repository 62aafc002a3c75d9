package tracker_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/tracker"
	"github.com/leadership-journal/journald/view"
)

func TestLapsedLeaderIsDownBeforeTheJournalSaysSo(t *testing.T) {
	s := after(t, "policy managed; join a; decide; confirm; wait 1m")
	g, c := s.View.Group("g"), s.View.Component("g", "web")
	state, _ := tracker.PresentOf(g, c, s.Live, s.Now).Availability(g, c)
	require.Equal(t, view.Led, state)

	s.play("overdue a")
	state, since := tracker.PresentOf(g, c, s.Live, s.Now).Availability(g, c)
	require.Equal(t, view.Down, state)
	require.Equal(t, s.Now.Add(-15*time.Second), since, "the last renewal")
}
