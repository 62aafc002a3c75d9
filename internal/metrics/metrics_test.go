package metrics

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/view"
)

// The record that ends a gap may be older than the last scrape. Prometheus takes
// a counter that falls for a restart, and adds all of it again.
func TestLeaderlessTimeNeverFalls(t *testing.T) {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	at := func(seconds int) time.Time { return start.Add(time.Duration(seconds) * time.Second) }
	var c componentStats
	c.updateLeaderless(&view.Group{}, &view.Component{LeaderlessSince: start}, start)
	require.Equal(t, 10*time.Second, c.leaderlessAt(&view.Group{}, &view.Component{LeaderlessSince: start}, at(10)))
	c.updateLeaderless(&view.Group{}, &view.Component{}, at(9)) // the grant
	require.Equal(t, 10*time.Second, c.leaderlessAt(&view.Group{}, &view.Component{}, at(11)))
	c.updateLeaderless(&view.Group{}, &view.Component{LeaderlessSince: at(20)}, at(20))
	require.Equal(t, 14*time.Second, c.leaderlessAt(&view.Group{}, &view.Component{LeaderlessSince: at(20)}, at(25)))
}

func TestUnobservedTimeIsNotLeaderless(t *testing.T) {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	g := &view.Group{Unobserved: []view.Interruption{{Observer: "kubernetes", Since: start.Add(time.Second)}}}
	var c componentStats
	require.Equal(t, time.Second, c.leaderlessAt(g, &view.Component{LeaderlessSince: start}, start.Add(time.Hour)))
	require.Equal(t, time.Second, c.leaderlessAt(g, &view.Component{}, start.Add(2*time.Hour)))
}
