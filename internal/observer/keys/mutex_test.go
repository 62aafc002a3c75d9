package keys_test

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/internal/observer/keys"
	"github.com/leadership-journal/journald/internal/testenv/observertest"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// scene is a source with a lock that was just taken, in virtual time.
type scene struct {
	*testing.T
	*observertest.Store
	j      *observertest.Journal
	source *keys.Source
	stop   func()
}

func (s *scene) wait(d time.Duration) { sleep.For(s.Context(), d) }

func (s *scene) restart(meanwhile func()) {
	s.stop()
	meanwhile()
	s.stop = s.j.Run(s.source)
	s.wait(time.Second)
}

func (s *scene) free() {
	s.Delete("lock")
	s.wait(time.Second)
}

func (s *scene) clearOnRevoke() {
	p := policy.Default()
	p.OnRevoke = policy.Clear
	s.j.Append(journal.Event{ID: "p", Source: journal.RoleOperator.Source("o"), Group: "store", Data: &journal.Policy{Order: journal.Order{Actor: "o", Reason: "r"}, Policy: p}})
}

// rule Mutex
func TestWhichFreeLocksAreWanted(t *testing.T) {
	for name, test := range map[string]struct {
		rules int
		play  func(*scene)
		want  view.Availability
	}{
		"held for 58 s": {9, func(s *scene) { s.wait(57 * time.Second) }, view.NotWanted},
		"held for 61 s": {9, func(s *scene) { s.wait(time.Minute) }, view.Down},
		"across a restart": {9, func(s *scene) {
			s.wait(40 * time.Second)
			s.restart(func() {})
			s.wait(30 * time.Second)
		}, view.Down},
		"held only because the store was down": {9, func(s *scene) {
			s.IsDown.Store(true)
			s.wait(2 * time.Minute)
			s.IsDown.Store(false)
			s.wait(10 * time.Second)
		}, view.NotWanted},
		"a mutex is freed unseen":         {9, func(s *scene) { s.restart(func() { s.free(); s.wait(time.Hour) }) }, view.NotWanted},
		"an election is":                  {9, func(s *scene) { s.wait(62 * time.Second); s.restart(s.free) }, view.Down},
		"a mutex from before the upgrade": {8, func(s *scene) { s.j.UseRules(9) }, view.NotWanted},
		"an election from before it":      {7, func(s *scene) { s.wait(60250 * time.Millisecond); s.j.UseRules(9) }, view.Down},
		"excluded without an address": {9, func(s *scene) {
			s.clearOnRevoke()
			s.wait(time.Minute)
			s.free()
			require.Equal(s, view.Down, s.j.Availability("store", "lock"))
			s.restart(func() { s.source.Exclude = []string{"lo*"} })
		}, view.NotWanted},
		"deleted without an address": {9, func(s *scene) {
			s.clearOnRevoke()
			s.wait(time.Minute)
			s.free()
			require.NoError(s, s.j.Recorder("store").Remove(s.Context(), observer.Key{Group: "store", Component: "lock"}, time.Time{}))
		}, view.NotWanted},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &scene{T: t, Store: &observertest.Store{}, j: observertest.InMemory(t), stop: func() {}}
				s.source = &keys.Source{Title: "store", Store: s.Store, Layout: &oneLock{}, Logger: slog.New(slog.DiscardHandler)}
				s.j.UseRules(test.rules)
				s.restart(func() { s.Put("lock", "a", "1") })
				test.play(s)
				s.free()
				require.Equal(t, test.want, s.j.Availability("store", "lock"))
			})
		})
	}
}
