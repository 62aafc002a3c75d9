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

// restored continues a script after a restore, up to the end of the lost time.
func restored(t *testing.T, backup, news string) scripted {
	s := playScript(t, backup)
	s.note(&journal.Watch{Target: view.RestoreObserver, Gap: true, Since: s.Now, Reason: view.RestoreReason})
	clear(s.Live.Stale)
	s.Live.LastHeartbeat = neverHeard

	// A script's sequences are too low for news to end the lost time, so a note stands in for the target.
	require.NoError(t, s.Play("wait 1h; "+news+"; watch gap=true since=@-1h until=@0s reason=news; wait 1s"))
	require.False(t, s.web().IsFromBackup())
	return s
}

func (s scripted) note(d *journal.Watch) {
	r := &journal.Record{Sequence: s.View.Sequence() + 1, Time: s.Now, Event: journal.Event{
		Source: "projector/p", Group: "g", Component: "web", Time: s.Now, Data: d,
	}}
	s.Records = append(s.Records, r)
	s.View.Apply(r)
}

const aFallsSilent = "silent a; wait 2m; decide; "

// rule LeaderSilent
func TestRestoreRevivesNoLeader(t *testing.T) {
	for name, c := range map[string]struct {
		backup, news string
		want         view.Availability
	}{
		"working":                          {"", "", view.Led},
		"silent":                           {aFallsSilent, "", view.NotKnown},
		"silent before the target is read": {"", aFallsSilent, view.NotKnown},
		"heard again":                      {aFallsSilent, "health a pass", view.Led},
		"replaced":                         {aFallsSilent, "grant b S2; confirm", view.Led},
		"revoked":                          {aFallsSilent, "revoke lost", view.Down},
		"released":                         {"release", "", view.Down},
		"left":                             {"leave a", "", view.Down},
	} {
		t.Run(name, func(t *testing.T) {
			s := restored(t, aLeads+c.backup, c.news)
			require.NoError(t, s.Play("decide"))
			state, _ := s.group().Availability(s.web())
			require.Equal(t, c.want, state)
		})
	}
}

func TestRestoreSendsNoAllClearForASilentLeader(t *testing.T) {
	s := restored(t, aLeads+aFallsSilent, "takeover 8; decide")
	require.Contains(t, s.state(t), "NotObserved")
	require.NoError(t, s.Play("health a pass"))
	require.Equal(t, "led", s.state(t))
}

func TestAVacancyFromABackupIsForgotten(t *testing.T) {
	v := view.New()
	for _, data := range []journal.Data{
		&journal.Takeover{Rules: view.Rules, DelistAfter: policy.Duration(time.Hour)},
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
