//go:build !race

package main

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/query"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/testenv/virtual"
	"github.com/leadership-journal/journald/policy"
)

// pager is a webhook that keeps the alerts which are firing.
type pager struct {
	mu     sync.Mutex
	firing []page
}

type page struct{ Kind, Group, Component, Alert, Severity string }

func (p *pager) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var message struct {
		Data struct{ Notifications []page }
	}
	if err := json.NewDecoder(r.Body).Decode(&message); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, n := range message.Data.Notifications {
		p.firing = slices.DeleteFunc(p.firing, func(old page) bool {
			return old.Alert == n.Alert && old.Group == n.Group && old.Component == n.Component
		})
		if n.Kind == "alert" {
			p.firing = append(p.firing, n)
		}
	}
}

func (p *pager) alerts(group string) []page {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(p.firing), func(n page) bool { return n.Group != group && n.Group != "" })
}

func (m moment) isLed() bool  { return m.leader != "" }
func (m moment) isDown() bool { return m.isWanted && !m.isLed() }
func (m moment) isAway() bool { return !m.isUp }

// count returns the number of seconds from one to before another that match.
func (l *life) count(from, to int, matches func(moment) bool) (n int) {
	for _, m := range l.truth[max(from, 0):min(to, l.now())] {
		if matches(m) {
			n++
		}
	}
	return n
}

// isNear reports whether the truth matches within one interval of reports around a second.
func (l *life) isNear(second int, matches func(moment) bool) bool {
	return l.count(second-interval, second+interval+1, matches) > 0
}

// expect reports the first wrong answer of a life, with its story and what the journal has.
func (l *life) expect(holds bool, format string, args ...any) {
	if !holds && !l.hasFailed {
		l.hasFailed = true
		l.t.Errorf("%s is wrong at %s: %s\n%s%s", l.group, time.Now().UTC().Format(time.TimeOnly),
			fmt.Sprintf(format, args...), &l.story, l.run("replay", l.subject()).out)
	}
}

// judgeThePager is called each second.
func (l *life) judgeThePager() {
	now, alerts := l.now(), l.pager.alerts(l.group)
	if slices.ContainsFunc(alerts, func(p page) bool { return p.Severity == "critical" }) {
		isNew := l.rangAt != now-1
		l.rangAt = now
		wasAway := l.count(now-2*interval, now, moment.isAway) > 0
		// After a crash loop, the alert stays until a term has lasted for two intervals (rule CrashLoop).
		l.expect(l.count(now-2*interval-2, now, moment.isDown) > 0 || wasAway, "%v without an outage", alerts)
		l.expect(!isNew || wasAway || l.count(now-noticedWithin, now, moment.isDown) >= staleAfter-2*interval, "%v for a short outage", alerts)
	}
	if l.count(now-noticedWithin, now, func(m moment) bool { return m.isUp && m.isPromised && !m.isLed() }) == noticedWithin {
		l.expect(l.rangAt > now-interval, "an outage pages nobody")
		if l.random.IntN(20) == 0 && l.journald != nil {
			r := l.run("check", l.group)
			l.expect(r.code == query.CheckCritical, "during an outage, check says %s", r.out)
		}
	}
}

// judgeTheRoute holds the answer that clients act on against the state that operators see.
func (l *life) judgeTheRoute() {
	var list struct{ Groups []api.GroupRow }
	var leader api.Leader
	virtual.Advance(0)
	if l.request("/v1/groups?ended=true&group="+l.group, nil, &list) {
		state := list.Groups[0].Components[0].Availability
		isNamed := l.request(l.route("leader"), nil, &leader) && leader.State == "confirmed" && !leader.Released
		l.expect(!isNamed || state == "led", "the route names a leader, but the state is %q", state)
	}
}

func (l *life) judgeTheCalm() {
	r := l.run("check", l.group)
	l.expect(r.code == 0 && len(l.pager.alerts(l.group)) == 0, "findings remain: %v, %s", l.pager.alerts(l.group), r.out)
}

// judgeThePast holds the page's data against the truth, second by second, and the other answers against both.
func (s *site) judgeThePast(random *rand.Rand) {
	end := s.lives[0].now() - 1
	for _, l := range s.lives {
		l.drawn = l.timeline()
		for second, state := range l.drawn {
			l.judgeAnswer("the page", second, state)
		}
		for range 4 {
			l.judgeWhy(random.IntN(end))
		}
	}
	for _, longest := range []int{20, 20, 200, 200, end, end} {
		from := random.IntN(end)
		s.judgeRange(from, min(from+1+random.IntN(longest), end))
	}
	r := s.run("verify")
	require.Zero(s.t, r.code, r.out)
}

// judgeAnswer takes the name of a leader, "down", "unknown", or "" if no leader was wanted.
func (l *life) judgeAnswer(source string, second int, state string) {
	isTrue := func(m moment) bool { return m.leader == state && !m.isDown() }
	switch state {
	case "down":
		// A death around an outage of journald is dated by the sign of life that was saved before the outage.
		early := 2*interval + 1
		if l.isManaged {
			early = lockLife + interval
		}
		isEarly := l.count(second, second+early, moment.isDown) > 0 && l.count(second-interval, second+early, moment.isAway) > 0
		isTrue = func(m moment) bool { return m.isDown() || isEarly }
	case "unknown":
		// The lapse of a Lease ends the doubt about its holder, but an outage of journald makes the wait for it begin anew.
		_, isLease := l.connection.(*byLease)
		isSettled := isLease && l.count(second-lockLife-interval, second+lockLife+interval, moment.isAway) == 0
		isTrue = func(m moment) bool { return m.isAway() || (m.lacksReports && !isSettled) }
	case "":
		isTrue = func(m moment) bool { return !m.isPromised || second < interval }
	}
	l.expect(l.isNear(second, isTrue), "%s has %q at %s, which was %+v", source, state, l.textOf(second), l.truth[second])
}

func (s *site) textOf(second int) string { return s.timeOf(second).UTC().Format(time.RFC3339) }

// timeline returns what the page draws in the middle of each second.
func (l *life) timeline() []string {
	type span struct {
		Candidate           string
		Since, Until, Ended time.Time
		Cause               struct{ Kind string }
	}
	var data struct {
		Lanes []struct {
			Terms, Gaps []span
		}
		Unobserved []span
	}
	require.True(l.t, l.request("/v1/timeline?group="+l.group, nil, &data))
	require.Len(l.t, data.Lanes, 1)
	drawn := make([]string, l.now())
	draw := func(state string, since, until time.Time) {
		for second := range drawn {
			if at := l.timeOf(second).Add(time.Second / 2); at.After(since) && (until.IsZero() || at.Before(until)) {
				drawn[second] = state
			}
		}
	}
	lastTerms := map[string]span{}
	for _, s := range data.Lanes[0].Terms {
		draw(s.Candidate, s.Since, s.Ended)
		if s.Since.After(lastTerms[s.Candidate].Since) {
			lastTerms[s.Candidate] = s
		}
	}
	for _, name := range l.handedOver {
		s := lastTerms[name]
		l.expect(s.Cause.Kind == "handover", "the rollout of %s at %s counts as %q", name, s.Ended.Format(time.TimeOnly), s.Cause.Kind)
	}
	for _, s := range data.Lanes[0].Gaps {
		draw("down", s.Since, s.Until)
	}
	for _, s := range data.Unobserved {
		draw("unknown", s.Since, s.Until)
	}
	return drawn
}

func (s *site) judgeRange(from, to int) {
	var report struct {
		Components []struct {
			Group                       string
			LedSeconds, DowntimeSeconds float64
		}
	}
	var replayed struct {
		Summary struct {
			Components []struct {
				Group      string
				Leaderless policy.Duration
			}
		}
	}
	flags := []string{"--from", s.textOf(from), "--to", s.textOf(to), "-o", "json"}
	require.NoError(s.t, json.Unmarshal([]byte(s.must(append([]string{"report"}, flags...)...)), &report))
	require.NoError(s.t, json.Unmarshal([]byte(s.run(append([]string{"replay", "--gaps"}, flags...)...).out), &replayed))

	led, down, gaps := map[string]float64{}, map[string]float64{}, map[string]float64{}
	for _, c := range report.Components {
		led[c.Group], down[c.Group] = c.LedSeconds, c.DowntimeSeconds
	}
	for _, c := range replayed.Summary.Components {
		gaps[c.Group] = time.Duration(c.Leaderless).Seconds()
	}
	for _, l := range s.lives {
		l.judgeFigures(from, to, led[l.group], down[l.group], gaps[l.group])
	}
}

func (l *life) judgeFigures(from, to int, led, down, gaps float64) {
	var drawnLed, drawnDown float64
	for _, state := range l.drawn[from:to] {
		if state == "down" {
			drawnDown++
		} else if strings.HasPrefix(state, "pod-") {
			drawnLed++
		}
	}
	rounding := float64(len(slices.Compact(slices.Clone(l.drawn[from:to]))))
	isClose := func(a, b float64) bool { return max(a-b, b-a) <= rounding }
	l.expect(isClose(led, drawnLed) && isClose(down, drawnDown) && isClose(gaps, down),
		"from %s to %s, report has %.1f s led and %.1f down, the page %v and %v, and replay %.1f down",
		l.textOf(from), l.textOf(to), led, down, drawnLed, drawnDown, gaps)
}

func (l *life) judgeWhy(second int) {
	second = max(second, interval)
	answer := l.must("why", l.subject(), "--at", l.textOf(second))
	switch name, rest, _ := strings.Cut(answer, " "); {
	case strings.Contains(answer, "The leader is unknown"):
		l.judgeAnswer("why", second, "unknown")
	case strings.HasPrefix(rest, "has led since"):
		l.judgeAnswer("why", second, name)
	default:
		l.expect(l.isNear(second, func(m moment) bool { return !m.isLed() }), "at %s, why says %s", l.textOf(second), answer)
	}
}
