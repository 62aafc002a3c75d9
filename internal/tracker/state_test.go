package service

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// By rule CrashLoop the alert stays until the new term has lasted, but its leader must get traffic at once.
func TestLeaderWorksDespiteNoLeader(t *testing.T) {
	g := &view.Group{Policy: policy.Policy{Election: policy.Managed}}
	c := &view.Component{Term: &view.Term{Confirmed: true, Began: 1}, Alerts: []view.Alert{{Name: "NoLeader"}}}
	require.False(t, LeaseExpired(g, c, view.Liveness{}))
	c.Term.Stopped = 2
	require.True(t, LeaseExpired(g, c, view.Liveness{}))
}
