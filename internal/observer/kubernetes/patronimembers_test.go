package kubernetes_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/view"
)

func TestPatroniPrimary(t *testing.T) {
	play(t, "by its pod", func(s scene) {
		stop, acquired := s.start(), time.Now()
		requireAfterRenewal := func(state, role string, want view.Availability) {
			s.Helper()
			s.annotate("pods", "pg-1", map[string]string{"status": fmt.Sprintf(`{"state": %q, "role": %q}`, state, role)})
			s.renewPatroni("pg-1", acquired, "30", `{"pg-1": "http://pg-1"}`)
			require.Equal(s, want, s.j.Availability("default", "endpoints/pg"))
		}
		requireAfterRenewal("running", "replica", view.Led)
		requireAfterRenewal("running", "promoted", view.Led)
		requireAfterRenewal("running", "promoted", view.Down)
		s.annotate("pods", "pg-1", map[string]string{"status": `{"state": "running", "role": "primary"}`})
		s.wait(2 * time.Second)
		s.requireState("endpoints/pg", "pg-1 leads")

		s.annotate("endpoints", "pg-config", map[string]string{"config": `{"synchronous_mode": true, "synchronous_mode_strict": true}`})
		requireAfterRenewal("running", "primary", view.NotKnown)
		s.annotate("endpoints", "pg-sync", map[string]string{"sync_standby": "pg-2"})
		requireAfterRenewal("running", "primary", view.Led)

		requireAfterRenewal("restarting", "primary", view.NotKnown)
		stop()
		s.start()
		require.Equal(s, view.NotKnown, s.j.Availability("default", "endpoints/pg"))
		s.wait(time.Minute)
		require.Equal(s, view.Down, s.j.Availability("default", "endpoints/pg"), "failsafe mode is off, although its annotation stays")
	})
}

func TestPatroniIsReadAgainAfterARefusal(t *testing.T) {
	play(t, "a RoleBinding is missing for a moment", func(s scene) {
		s.annotate("pods", "pg-1", map[string]string{"status": `{"state": "running", "role": "primary"}`})
		s.refuse("pods", http.StatusForbidden)
		s.start()
		acquired := time.Now()
		s.renewPatroni("pg-1", acquired, "30", "")
		s.refuse("pods", 0)
		s.annotate("pods", "pg-1", map[string]string{"status": `{"state": "start failed", "role": "primary"}`})
		s.renewPatroni("pg-1", acquired, "30", "")
		require.Equal(s, view.Down, s.j.Availability("default", "endpoints/pg"))
	})
}
