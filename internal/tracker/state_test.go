package tracker_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/tracker"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// By rule CrashLoop the alert stays until the new term has lasted, but its leader must get traffic at once.
func TestLeaderWorksDespiteNoLeader(t *testing.T) {
	g := &view.Group{Policy: policy.Policy{Election: policy.Managed}}
	c := &view.Component{Term: &view.Term{Confirmed: true, Began: 1}, Alerts: []view.Alert{{Name: "NoLeader"}}}
	require.False(t, tracker.StateOf(g, c, view.Liveness{}, time.Time{}).HasLeaseExpired)
	c.Term.Stopped = 2
	require.True(t, tracker.StateOf(g, c, view.Liveness{}, time.Time{}).HasLeaseExpired)
}
