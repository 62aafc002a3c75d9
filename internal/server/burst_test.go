package server_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv/virtual"
	"github.com/leadership-journal/journald/view"
)

func takesNoTime(t *testing.T, steps func()) {
	t.Helper()
	began := time.Now()
	steps()
	require.Less(t, time.Since(began), 100*time.Millisecond)
}

func TestLockReportsInABurst(t *testing.T) {
	for name, story := range map[string]func(t *testing.T, s *lockStory, endBurst func()){
		"unchanged reports pass": func(t *testing.T, s *lockStory, _ func()) {
			takesNoTime(t, func() { require.NotZero(t, s.a.ask().Epoch); s.b.ask() })
			s.addsNoRecords(func() { reportFor(2*lockStaleAfter, s.a, s.b) })
		},
		"a change waits its turn": func(t *testing.T, s *lockStory, endBurst func()) {
			time.AfterFunc(time.Second, endBurst)
			require.NotZero(t, s.b.wins(11).ask().Epoch)
			s.shows("b:1")
		},
		"a change is put off with the time to come back, and is not lost": func(t *testing.T, s *lockStory, endBurst func()) {
			s.b.WaitMs = 1000
			s.addsNoRecords(func() {
				answer := s.b.wins(11).once()
				require.Contains(t, answer.Reason, "not recorded yet")
				require.Zero(t, answer.Epoch)
				require.Positive(t, answer.AskAgainInMs)
			})
			endBurst()
			require.NotZero(t, s.b.once().Epoch)
			s.shows("b:1")
		},
		"the wait among a crowd counts toward its turn": func(t *testing.T, s *lockStory, _ func()) {
			time.AfterFunc(4*time.Second, s.server.FallBehind())
			began := time.Now()
			require.Contains(t, s.b.wins(11).once().Reason, "not recorded yet")
			require.InDelta(t, 4, time.Since(began).Seconds(), 0.1)
		},
		"a first report is put off too": func(t *testing.T, s *lockStory, endBurst func()) {
			c := s.process("c", "1").wins(11)
			s.addsNoRecords(func() { require.Contains(t, c.once().Reason, "not recorded yet") })
			endBurst()
			c.ask()
			s.shows("c:1")
		},
		"a lock that was let go is not vouched for": func(_ *testing.T, s *lockStory, _ func()) {
			reportFor(lockStaleAfter+5*time.Second, s.a.letsGo(), s.b)
			s.shows("nobody LeaderSilent")
		},
		"health news passes, and so does the order that follows": func(t *testing.T, s *lockStory, _ func()) {
			s.a.Address, s.a.Unhealthy = "moved", "disk full"
			takesNoTime(t, func() { s.a.once() })
			s.projector.Read(func(v *view.View) {
				require.Equal(t, "fail", v.Group("shop").Candidates["a"].Checks[view.RouteCheck].Status)
			})
			reportFor(lockStaleAfter, s.a, s.b)
			require.True(t, s.a.once().StepDown)
		},
	} {
		virtual.Run(t, name, func(t *testing.T) {
			s := newLockStory(t)
			story(t, s, s.server.BeginBurst())
		})
	}
}

func TestAReportThatIsPutOffProvesItsOtherTerms(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		s := newShardStory(t)
		endBurst := s.server.BeginBurst()
		s.reportFor(3*lockStaleAfter, s.a.sets("m1", ""), s.b.sets("m1", "b1"))
		s.shows("a b a")
		endBurst()
		s.reportFor(5*time.Second, s.a, s.b)
		s.shows("b b a")
	})
}

func TestEventsInABurst(t *testing.T) {
	const run = `{"kind":"health","group":"flink","candidate":"jm-1","incarnation":"1","check":"disk","run":1,"status":`
	virtual.Test(t, func(t *testing.T) {
		h := start(t, options{appendTimeout: 10 * time.Second})
		h.appendAll(grantS1)
		endBurst := h.server.BeginBurst()
		takesNoTime(t, func() {
			h.appendAll(run + `"pass"}`)
			h.appendAll(run+`"fail"}`, confirmS1)
			orderOf(t, h.order("/v1/groups/flink/pause", "{"+byAlice+"}"))
		})

		began, refused := time.Now(), h.post(revokeS1)
		require.Equal(t, http.StatusServiceUnavailable, refused.status, refused.body)
		require.InDelta(t, 10, time.Since(began).Seconds(), 0.1)
		require.NotEmpty(t, refused.header.Get("Retry-After"))
		require.Zero(t, h.stored("revoke"))

		time.AfterFunc(9*time.Second, endBurst)
		require.Equal(t, http.StatusCreated, h.post(revokeS1).status)
	})
}

func TestAManagedHandoverPassesABurst(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		h := startWithShortLease(t)
		defer h.server.FallBehind()()
		a, b := h.campaigner("a", ""), h.campaigner("b", "")
		a.askUntil(true)
		h.server.BeginBurst()
		takesNoTime(t, func() {
			b.ask()
			h.appendAll(`{"kind":"leave","group":"shop","candidate":"a","incarnation":"1","reason":"shutdown"}`)
			b.askUntil(true)
		})
	})
}
