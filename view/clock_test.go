package view_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

const year = 365 * 24 * time.Hour

// clockedView applies each record to a restored view, at a time that counts from the epoch.
type clockedView struct {
	*view.View
	t *testing.T
}

func newClockedView(t *testing.T, rules int) *clockedView {
	v := &clockedView{view.New(), t}
	v.at(0, "", &journal.Takeover{Rules: rules})
	return v
}

func (v *clockedView) at(offset time.Duration, component string, data journal.Data) view.Result {
	v.View = restoreCopy(v.t, v.View)
	e := journal.Event{ID: offset.String(), Source: "candidate/a", Group: "g", Component: component, Data: data}
	return v.Apply(&journal.Record{Sequence: v.Sequence() + 1, Time: epoch.Add(offset), Event: e})
}

func (v *clockedView) grant(offset time.Duration, component string) view.Result {
	return v.at(offset, component, &journal.Grant{Candidate: "a", Session: offset.String()})
}

func (v *clockedView) since(component string) time.Duration {
	return v.Component("g", component).Term.Since.Sub(epoch)
}

func (v *clockedView) resumesAt(offset time.Duration) bool {
	proposals := v.Group("g").Proposals(nil, epoch.Add(offset), view.Liveness{Postponed: v.Postponed})
	return len(proposals) > 0 && proposals[0].Data[0].Kind() == "resume"
}

// See rule ClockStep.
func TestClockThatWasAhead(t *testing.T) {
	v := newClockedView(t, view.Rules)
	v.grant(time.Second, "before")
	v.at(2*time.Second, "", &journal.Pause{Until: epoch.Add(time.Hour)})
	v.grant(year, "during")
	require.False(t, v.resumesAt(year+time.Minute))
	require.True(t, v.resumesAt(year+time.Hour), "the clock may be right")
	v.at(year+time.Second, "", &journal.Exclude{Candidate: "b", Until: epoch.Add(year + time.Second + time.Hour)})

	require.EqualValues(t, 4, v.grant(time.Minute, "after").ClockStep.AheadSince)
	require.Equal(t, []time.Duration{time.Second, time.Minute, time.Minute},
		[]time.Duration{v.since("before"), v.since("during"), v.since("after")})
	require.Equal(t, time.Hour+time.Minute, v.Group("g").Candidates["b"].ExcludedUntil.Sub(epoch))
	require.False(t, v.resumesAt(time.Hour-time.Second))
	require.True(t, v.resumesAt(time.Hour))
}

func TestClockThatWasBehind(t *testing.T) {
	v := newClockedView(t, view.Rules)
	v.grant(time.Second, "before")
	require.Zero(t, v.grant(-year, "during").ClockStep.AheadSince)
	require.Equal(t, -year, v.since("before"), "its timeouts must elapse")
	require.EqualValues(t, 4, v.grant(time.Minute, "after").ClockStep.Undone)
	require.Equal(t, time.Second, v.since("before"))
	require.Equal(t, time.Minute, v.since("during"))

	for offset, want := range map[time.Duration][2]uint64{30 * time.Second: {0, 3}, time.Hour: {4, 0}} {
		floor, ceiling := v.SequencesAround(epoch.Add(offset))
		require.Equal(t, want, [2]uint64{floor, ceiling})
	}
	require.Zero(t, v.grant(time.Hour-year, "again").ClockStep.AheadSince, "the same slow member leads the stream again")
}

func TestTimeStandsStillForSkewAndUnderReleasedRules(t *testing.T) {
	for rules, step := range map[int]time.Duration{view.Rules: -10 * time.Second, 5: -year} {
		v := newClockedView(t, rules)
		require.Nil(t, v.grant(step, "web").ClockStep)
		require.Zero(t, v.since("web"))
	}
}

func TestUndoneStepRestoresAnyState(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := newGenerator(t)
		for range g.length(40) {
			g.step()
		}
		g.fixed = true
		g.takeover()
		v, now := g.view, g.view.Time()
		starts := func() map[*view.Component][2]time.Time {
			all := map[*view.Component][2]time.Time{}
			for _, group := range v.Groups() {
				for _, c := range group.Components {
					if c.Term != nil {
						all[c] = [2]time.Time{c.Term.Since, c.LeaderlessSince}
					}
				}
			}
			return all
		}
		before, _ := starts(), v.Hash()
		for _, at := range []time.Time{now.Add(-year), now} {
			v.Apply(&journal.Record{Sequence: v.Sequence() + 1, Time: at, Event: journal.Event{Data: &journal.Cut{}}})
			require.Equal(t, at, v.Time())
			require.NoError(t, v.CheckDerived())
			require.Equal(t, restoreCopy(t, v).Hash(), v.Hash())
		}
		require.Equal(t, before, starts())
	})
}
