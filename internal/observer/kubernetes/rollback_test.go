package kubernetes_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// backUp returns a function that takes the server back to its present state. Its watches end without an error.
func (s *virtualServer) backUp() (restore func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	versions, newest := len(s.versions), maps.Clone(s.newest)
	return func() {
		s.change(func() { s.versions, s.newest, s.restores = s.versions[:versions], newest, s.restores+1 })
	}
}

// take writes a Lease that stays valid without renewals.
func (s scene) take(holder string) {
	spec := heldBy(holder, time.Now(), time.Now())
	spec.LeaseDurationSeconds = new(int32(3600))
	s.write("lock", spec)
	s.wait(time.Second)
}

func (s scene) age(writes int) {
	for range writes {
		s.annotate("secrets", "other", nil)
	}
}

func TestServerGoesBackInTime(t *testing.T) {
	for name, disaster := range map[string]func(s scene, restore, stop func()){
		"no request fails": func(_ scene, restore, _ func()) { restore() },
		"during an outage": func(s scene, restore, _ func()) {
			s.setNetwork(cut)
			s.wait(time.Minute)
			restore()
			s.setNetwork(connected)
		},
		"it passes the revision again": func(s scene, restore, _ func()) {
			s.setNetwork(cut)
			s.wait(time.Minute)
			restore()
			s.age(100)
			s.setNetwork(connected)
		},
		"during a stop": func(s scene, restore, stop func()) {
			stop()
			restore()
			s.start()
		},
	} {
		play(t, name, func(s scene) {
			s.take("a")
			stop, restore := s.start(), s.backUp()
			s.age(10)
			s.take("")
			s.take("b")
			s.wait(time.Minute)

			disaster(s, restore, stop)
			s.wait(10 * time.Second)
			s.requireState("leases/lock", "a leads")
			require.True(s, s.hasMissedChanges())
			s.take("")
			s.take("c")
			s.requireState("leases/lock", "c leads")
			require.Equal(s, []string{"grant a", "revoke a", "grant b", "revoke b", "grant a", "revoke a", "grant c"}, s.j.Terms())
		})
	}
}

func TestDeadHolderFromABackupDoesNotLead(t *testing.T) {
	for name, restarts := range map[string]bool{"while it runs": false, "during a stop": true} {
		play(t, name, func(s scene) {
			stop := s.start()
			s.hold(s.T, "a", 0)
			restore := s.backUp()
			s.write("lock", heldBy("", time.Now(), time.Now()))
			s.hold(s.T, "b", 0)
			if restarts {
				stop()
			}
			restoredAt := time.Now()
			if restore(); restarts {
				s.start()
			}
			s.wait(3 * time.Second)
			s.requireState("leases/lock", looksExpired)
			s.wait(20 * time.Second)
			require.Contains(s, s.j.State("default", "leases/lock"), "vacant")
			s.j.Read(func(v *view.View) {
				require.WithinDuration(s, restoredAt, v.Component("default", "leases/lock").LeaderlessSince, 15*time.Second, "b has led until then")
			})
			s.hold(s.T, "c", 0)
			s.requireState("leases/lock", "c leads")
			require.Equal(s, []string{"grant a", "revoke a", "grant b", "revoke b", "grant c"}, s.j.Terms())
		})
	}
}

// A server whose cache lags refuses a list at the last revision with "Too large resource version".
func TestLaggingServerLosesNoTerm(t *testing.T) {
	for name, restarts := range map[string]bool{"after an outage": false, "after a stop": true} {
		play(t, name, func(s scene) {
			s.take("a")
			stop := s.start()
			s.wait(time.Minute)
			if s.setNetwork(cut); restarts {
				stop()
			}
			for _, holder := range []string{"", "b", "", "c"} {
				s.take(holder)
			}
			s.change(func() { s.isLagging = true })
			if s.setNetwork(connected); restarts {
				s.start()
			}
			s.wait(20 * time.Second)
			s.requireState("leases/lock", "unknown: not observed")

			s.change(func() { s.isLagging = false })
			s.wait(10 * time.Second)
			s.requireState("leases/lock", "c leads")
			require.False(s, s.hasMissedChanges())
			require.Equal(s, []string{"grant a", "revoke a", "grant b", "revoke b", "grant c"}, s.j.Terms())
		})
	}
}

// hasMissedChanges reports whether the journal has an interruption whose time stays unknown.
func (s scene) hasMissedChanges() bool {
	return slices.ContainsFunc(s.j.Records(), func(r journal.Record) bool {
		w, ok := r.Event.Data.(*journal.Watch)
		return ok && w.Gap && w.Until.After(w.Since)
	})
}
