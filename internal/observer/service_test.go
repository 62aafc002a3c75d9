package observer_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/internal/observer/observertest"
	"github.com/leadership-journal/journald/internal/sleep"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// reportTerm appends the events with which a service begins a term.
func reportTerm(j *observertest.Journal, candidate string) {
	for _, data := range []journal.Data{
		&journal.Grant{Candidate: candidate, Session: "own-" + candidate},
		&journal.Confirm{Candidate: candidate, Session: "own-" + candidate, Address: "http://" + candidate, Attempt: 1},
	} {
		j.Append(journal.Event{
			ID: uuid.NewString(), Source: "candidate/" + candidate, Group: lock.Group, Component: lock.Component, Data: data,
		})
	}
}

// history returns the terms of the lock, the newest first.
func history(j *observertest.Journal) (terms []view.Session) {
	j.Read(func(v *view.View) { terms, _ = v.Group(lock.Group).Components[lock.Component].TermHistory() })
	return terms
}

func holders(j *observertest.Journal) (names []string) {
	for _, term := range history(j) {
		names = append(names, term.Candidate)
	}
	return names
}

func expired(renewed time.Time) observer.Election {
	e := free(observer.ReasonExpired, renewed.Add(15*time.Second))
	e.End, e.Renewed = journal.EndLapsed, renewed
	return e
}

// TestOneTermForEachHolding (rule OneHolding) has a holder that reports and
// crashes, and a successor that does not report.
func TestOneTermForEachHolding(t *testing.T) {
	for _, first := range []string{"service", "observer"} {
		t.Run("the "+first+" is first", func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				j := observertest.InMemory(t)
				r, held := j.Recorder("kubernetes"), heldBy("a_1f2e", "1", time.Now())
				if first == "observer" {
					record(t, r, held)
				}
				sleep.For(t.Context(), time.Second)
				reportTerm(j, "a")
				record(t, r, held)
				require.Equal(t, "a leads", j.State(lock.Group, lock.Component))

				sleep.For(t.Context(), time.Minute)
				renewed := time.Now().Add(-15 * time.Second)
				record(t, r, expired(renewed))
				require.Equal(t, "vacant: lapsed", j.State(lock.Group, lock.Component))
				require.Equal(t, []string{"a"}, holders(j))
				require.WithinDuration(t, renewed, history(j)[0].Period().Until, 0)

				record(t, r, heldBy("b_77aa", "2", time.Now()))
				require.Equal(t, "b_77aa leads", j.State(lock.Group, lock.Component))
			})
		})
	}
}

func TestGapThatTheNextGrantHasHidden(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := observertest.InMemory(t)
		r := j.Recorder("kubernetes")
		reportTerm(j, "a")
		record(t, r, heldBy("a", "1", time.Now()))
		sleep.For(t.Context(), time.Minute)

		renewed := time.Now().Add(-16 * time.Second)
		reportTerm(j, "b")
		record(t, r, expired(renewed), heldBy("b", "2", time.Now()))
		require.Equal(t, "b leads", j.State(lock.Group, lock.Component))
		require.Equal(t, "a", history(j)[1].Candidate)
		require.WithinDuration(t, renewed, history(j)[1].Period().Until, 0)
	})
}
