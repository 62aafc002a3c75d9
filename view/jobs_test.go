package view_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
)

// notStarted returns that reason as one word of a script.
func notStarted() string { return `"` + strings.ReplaceAll(journal.NotStarted, " ", `\u0020`) + `"` }

// cronProcess is one start of `journald run`.
type cronProcess struct {
	name            string
	tick            int // its number in the schedule, or -1 for a repeat
	started, joined time.Time
}

// cron plays the processes of a job. It knows the schedule, which journald does not.
type cron struct {
	scripted
	t       *testing.T
	random  *rand.Rand
	period  time.Duration
	coming  []cronProcess
	waiting []cronProcess
	newest  int // the last tick whose command was started
}

func (c *cron) play(format string, args ...any) {
	require.NoError(c.t, c.Play(fmt.Sprintf(format, args...)))
}

func (c *cron) upTo(d time.Duration) time.Duration {
	return time.Duration(c.random.Int64N(int64(d))).Truncate(time.Millisecond)
}

// delay is mostly none, and sometimes longer than a period.
func (c *cron) delay() time.Duration {
	return c.upTo([]time.Duration{1, 1, c.period, 3 * c.period}[c.random.IntN(4)])
}

func (c *cron) plan(jitter time.Duration) {
	phase, every := c.upTo(c.period), c.period*time.Duration(1+c.random.IntN(2))
	if c.random.IntN(2) == 0 { // the hosts tick on both sides of a boundary
		phase = -min(30*time.Second, c.period/3) - c.upTo(jitter)
	}
	for tick := range 8 {
		due := epoch.Truncate(c.period).Add(time.Duration(tick+2)*every + phase)
		for host := range c.random.IntN(5) {
			p := cronProcess{name: fmt.Sprintf("tick%d-%d", tick, host), tick: tick, started: due.Add(c.upTo(jitter))}
			if p.joined = p.started.Add(c.delay()); host == 3 {
				p.tick, p.joined = -1, due.Add(c.upTo(every))
			}
			c.coming = append(c.coming, p)
		}
	}
	slices.SortStableFunc(c.coming, func(a, b cronProcess) int { return a.joined.Compare(b.joined) })
}

// advance lets processes join until a time, and those leave that are told to skip.
func (c *cron) advance(until time.Time) {
	for ; len(c.coming) > 0 && !c.coming[0].joined.After(until); c.coming = c.coming[1:] {
		p := c.coming[0]
		if c.Now, c.waiting = p.joined, append(c.waiting, p); p.tick < 0 {
			c.play("join %s job=true; decide", p.name)
		} else {
			c.play("join %s job=true oncePer=%s waited=%s; decide", p.name, c.period, p.joined.Sub(p.started))
		}
	}
	c.Now = until
	c.waiting = slices.DeleteFunc(c.waiting, func(p cronProcess) bool {
		k := c.group().Candidates[p.name]
		if c.web().SkipReason(k) == "" || c.web().IsSkipTentative(k) {
			return false
		}
		require.True(c.t, p.tick >= 0 && p.tick <= c.newest, "%s is skipped after tick %d", p.name, c.newest)
		c.play("leave %s", p.name)
		return true
	})
}

// lead plays the open term.
func (c *cron) lead() {
	term := *c.web().Term
	i := slices.IndexFunc(c.waiting, func(p cronProcess) bool { return p.name == term.Candidate })
	p := c.waiting[i]
	c.waiting = slices.Delete(c.waiting, i, i+1)
	ends := strings.NewReplacer("WHO", p.name, "SESSION", term.Session, "UNSTARTED", notStarted())
	end := func(ways ...string) { c.play("%s; decide", ends.Replace(ways[c.random.IntN(len(ways))])) }

	switch c.random.IntN(8) {
	case 0:
		end("leave WHO UNSTARTED", "leave WHO UNSTARTED; confirm", "expired WHO")
	case 1, 2:
		c.play("confirm")
		c.advance(c.Now.Add(c.upTo(10 * time.Second)))
		end("leave WHO UNSTARTED", "release UNSTARTED; leave WHO UNSTARTED",
			"expired WHO; decide; release UNSTARTED SESSION", "expired WHO; decide; leave WHO UNSTARTED")
	default:
		require.True(c.t, p.tick < 0 || p.tick > c.newest, "%s runs after tick %d", p.name, c.newest)
		c.newest = max(c.newest, p.tick)
		c.play("confirm; ready true")
		c.advance(c.Now.Add(c.delay()))
		end("leave WHO finished", "leave WHO failed", "expired WHO")
	}
}

// A process runs the job if and only if neither its own tick nor a later one has had a run,
// whatever the delays, repeats and failures (rule OncePer, rule Tick, rule NotStarted).
func TestEachTickHasOneRun(t *testing.T) {
	for seed := range uint64(300) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			c := &cron{scripted: playScript(t, "policy managed"), t: t, random: rand.New(rand.NewPCG(seed, 1)), newest: -1}
			c.period = []time.Duration{10 * time.Second, time.Minute, time.Hour, 12 * time.Hour}[seed%4]
			c.plan(min(30*time.Second, c.period/3))
			for len(c.coming) > 0 {
				for c.advance(c.coming[0].joined); c.web().Term != nil; c.advance(c.Now) {
					c.lead()
				}
				require.Empty(t, c.waiting, "neither elected nor skipped")
			}
		})
	}
}

func TestOddTicks(t *testing.T) {
	runsOf := func(period, first, every time.Duration, ticks int) (runs int) {
		s := playScript(t, "policy managed")
		for i := range ticks {
			s.Now = epoch.Truncate(period).Add(period + first + time.Duration(i)*every)
			require.NoError(t, s.Play(fmt.Sprintf("join a job=true oncePer=%s; decide", period)))
			if s.web().Term != nil {
				runs++
			}
			require.NoError(t, s.Play("confirm; leave a; decide"))
		}
		return runs
	}
	require.Equal(t, 2, runsOf(time.Hour, 40*time.Minute, 20*time.Minute, 2), "a late tick does not shift the next")
	require.InDelta(t, 31, runsOf(time.Minute, 0, 3*time.Second, 600), 1, "frequent ticks")
}

func TestOlderRulesChargeARunToItsStart(t *testing.T) {
	const first = "policy managed; join a job=true oncePer=1h; decide; confirm; leave a; decide; wait 1h; "
	const repeat = first + "join b job=true; decide; confirm; leave b; decide; join c job=true oncePer=1h"
	const late = first + "join b job=true oncePer=1h waited=1h"
	requireDecisions(t, []decisionCase{
		{"a repeat", repeat, "grant c"},
		{"a repeat by version 6", "takeover 6; " + repeat, ""},
		{"a late tick", late, ""},
		{"a late tick by version 6", "takeover 6; " + late, "grant b"},
	})
}

func TestMissedFirstTickOfANewGroupStaysInSight(t *testing.T) {
	s := playScript(t, "join a job=true oncePer=1h managed=true; leave a "+notStarted()+"; policy managed; wait 2m; decide")
	require.False(t, s.web().HasEnded())
	require.Len(t, s.web().Alerts, 1)
}

func TestKilledStandbyDoesNotKeepAJobAService(t *testing.T) {
	s := playScript(t, "policy managed; join a; join b; decide; confirm; expired b; leave a; decide")
	alertsAfter := func(lines string) (names []string) {
		require.NoError(t, s.Play(lines+"; decide; wait 1h; decide"))
		for _, a := range s.web().Alerts {
			names = append(names, a.Name)
		}
		return names
	}
	const run = "join c job=true oncePer=1h; decide; confirm; "
	require.Equal(t, []string{"RunFailed"}, alertsAfter(run+"leave c failed"))
	require.Empty(t, alertsAfter(run+"leave c finished; decide; join d job=true oncePer=1h; leave d"))
	require.Equal(t, []string{"NoLeader"}, alertsAfter("alive b; health b pass; decide; confirm; leave b failed"), "it was only cut off")
}

func TestForgottenJobKeepsItsPeriod(t *testing.T) {
	const (
		ran    = "policy managed; join a job=true oncePer=24h; decide; confirm; leave a; decide; wait 5m; "
		forget = `withdraw ends=true session="" actor=alice by=operator/alice; `
		tick   = "join b job=true oncePer=24h"
	)
	requireDecisions(t, []decisionCase{
		{"a tick of the same period", ran + forget + tick, ""},
		{"after a second order", ran + forget + tick + "; leave b; " + forget + tick, ""},
		{"one of the next period", ran + forget + "wait 24h; " + tick, "grant b"},
		{"a repeat by hand", ran + forget + "join b job=true", "grant b"},
		{"an earlier repeat uses up no period", ran + "wait 24h; join a job=true; decide; confirm; leave a; decide; " + forget + tick, "grant b"},
		{"a service's term is no run", "policy managed onRevoke=clear; join a; decide; confirm; leave a; decide; " + tick, "grant b"},
	})

	s := playScript(t, "takeover 8; "+ran+forget+tick)
	require.Contains(t, s.web().SkipReason(s.group().Candidates["b"]), "a started it")
	require.NotEmpty(t, s.group().Proposals(s.web(), s.Now, s.Live), "the grant that 0.5.0 makes must still verify")
}

func TestJobsRunLeavesAWaitingServiceItsElection(t *testing.T) {
	const run = "join a heartbeats=true; join b job=true; grant b session=s; confirm"
	require.False(t, playScript(t, run).web().IsJob())
	require.True(t, playScript(t, "takeover 8; "+run).web().IsJob())
}
