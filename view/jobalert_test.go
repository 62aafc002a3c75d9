package view_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/view"
)

// runFailed returns the reason of that alert, or "".
func (s scripted) runFailed() string {
	for _, a := range s.web().Alerts {
		if a.Name == "RunFailed" {
			return a.Reason
		}
	}
	return ""
}

// rule NoRun, rule Deadline
func TestJobWithoutASuccess(t *testing.T) {
	const (
		begins   = "join a job=true oncePer=1h; decide; confirm; "
		ends     = "leave a finished; decide; "
		leaves   = `leave b gaveUp={"component":"web","oncePer":"1h"}; decide; `
		givesUp  = "join b job=true oncePer=1h; decide; " + leaves
		twice    = "wait 1h; " + givesUp + "wait 1h; " + givesUp
		plain    = `wait 40s; join b job=true; leave b gaveUp={"component":"web"}; `
		promises = "join a job=true oncePer=1h alertAfter=3h; decide; confirm; "
		overdue  = promises + ends + "wait 3h; decide; "
		forget   = `withdraw ends=true session="" actor=alice by=operator/alice; decide; `
	)
	for _, c := range []decisionCase{
		{"a hanging run", begins + twice, "a has been running it"},
		{"ticks that could not join", begins + givesUp + "wait 1h; " + leaves + "wait 1h; " + leaves, "a has been running it"},
		{"a pause", begins + ends + "pause; " + twice, "journald resume g"},
		{"a resume is no success", begins + "pause; " + ends + twice + "resume; ", "no tick has had a run"},
		{"an exclusion", begins + ends + "exclude b; " + twice, "journald include g b"},
		{"a name that a shell would read", begins + ends + strings.ReplaceAll("exclude b; "+twice, " b", " $(b)"), "journald include g NAME"},
		{"two ticks of one period", begins + "wait 1h; " + givesUp + "wait 20s; " + givesUp, ""},
		{"a run in between", "exclude b; " + givesUp + begins + "wait 1h; " + givesUp, ""},
		{"the next run has only begun", "exclude b; " + twice + begins, "no tick has had a run"},
		{"the slow run succeeds", begins + twice + ends, ""},
		{"repeats by hand", begins + plain + plain + plain, ""},
		{"no period", "pause; " + plain + plain + plain, "journald resume g"},
		{"no period, and one minute", "pause; " + plain + plain, ""},
		{"older rules", "takeover 8; " + promises + twice + "wait 9h; ", ""},

		{"a lost crontab", overdue, "journald forget g/web"},
		{"a first run that hangs", promises + "wait 3h; ", "a has been running it"},
		{"the deadline counts from the end", promises + "wait 2h; " + ends + "wait 2h; ", ""},
		{"a tick without a deadline keeps it", overdue + begins + ends + "wait 3h; ", "within 3h"},
		{"a success", overdue + begins + ends, ""},
		{"a longer deadline", promises + ends + "join b job=true oncePer=1h alertAfter=9h; leave b; wait 8h; ", ""},
		{"a longer one is no recovery", overdue + "join b job=true alertAfter=9h; ", "within 3h"},
		{"a shorter one", promises + ends + "wait 2h; join b job=true alertAfter=10m; wait 9m; ", ""},
		{"forget", overdue + forget + "wait 9h; ", ""},
		{"forget has removed the deadline", overdue + forget + begins + ends + "wait 9h; ", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			reason := playScript(t, "policy managed; "+c.lines+"decide").runFailed()
			require.Contains(t, reason, c.want)
			require.Equal(t, c.want == "", reason == "", reason)
		})
	}
}

func TestDeadlineWaitsForTicksAfterAnOutage(t *testing.T) {
	s := playScript(t, "policy managed; join a job=true alertAfter=1h; decide; confirm; leave a; decide; wait 2h")
	for _, c := range []struct {
		backFor time.Duration
		pages   bool
	}{{29 * time.Second, false}, {30 * time.Second, true}, {0, true}} {
		s.Live.Breaks = view.Breaks{{Until: s.Now.Add(-c.backFor)}}
		s.View.RequeueGroup("g")
		require.NoError(t, s.Play("decide"))
		require.Equal(t, c.pages, s.runFailed() != "", c.backFor)
	}
}

func TestRetentionKeepsAJobWithADeadline(t *testing.T) {
	s := playScript(t, "takeover 9 forgetAfter=24h; policy managed onRevoke=clear; "+
		"join a job=true alertAfter=800h; decide; confirm; leave a; decide; wait 700h; decide; wait 100h; decide")
	require.NotEmpty(t, s.runFailed())
}
