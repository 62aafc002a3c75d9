package view_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// rule Eligibility
func TestTheFirstElectionAfterARestoreWaitsForAJoin(t *testing.T) {
	for want, next := range map[string]func(*fleet){
		"b": func(f *fleet) { f.join("b") },
		"a": func(f *fleet) { f.now = f.now.Add(15 * time.Second) },
	} {
		f := newFleet(t, 1, "")
		f.join("a", "b")
		f.settle(nothing)
		name := f.components[0]
		lost := journal.Watch{Target: view.RestoreObserver, Gap: true, Since: f.now, Reason: view.RestoreReason}
		f.now = f.now.Add(time.Hour)
		f.append("g", name, "restore/p", new(lost))
		lost.Until = f.now
		f.append("g", name, "restore/p", &lost)
		f.append("g", name, "restore/p", &journal.Revoke{
			Session: f.view.Group("g").Components[name].Term.Session, Candidate: "a", Reason: view.RestoreReason, End: journal.EndUnmeasured,
		})

		f.live.Since = f.now
		require.Empty(t, f.decide())
		next(f)
		f.settle(nothing)
		require.Equal(t, map[string]int{want: 1}, f.loads())
	}
}

func TestAVacancyFromABackupIsForgotten(t *testing.T) {
	v := view.New()
	for _, data := range []journal.Data{
		&journal.Takeover{Rules: view.Rules, ForgetAfter: policy.Duration(time.Hour)},
		&journal.Grant{Candidate: "a", Session: "S"},
		&journal.Revoke{Session: "S", Reason: "shutdown"},
		&journal.Watch{Target: view.RestoreObserver, Gap: true, Since: epoch, Reason: view.RestoreReason},
	} {
		v.Apply(&journal.Record{Sequence: v.Sequence() + 1, Time: epoch, Event: journal.Event{Group: "g", Component: "c", Time: epoch, Data: data}})
	}
	require.True(t, v.Component("g", "c").IsFromBackup())
	decided := v.Decide(epoch.Add(time.Hour), view.Liveness{}, neverBusy)
	require.Len(t, decided, 1)
	require.IsType(t, &journal.Forget{}, decided[0].Events("projector/p", 1, epoch)[0].Data)
}
