//go:build chaos

package chaos_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal/words"
	"github.com/leadership-journal/journald/policy"
)

// These are all the allowances that journald gets.
const (
	// tolerance is the error of a time. Stalls of the machine are added to it.
	tolerance = time.Second
	// maxStall is the most that a stall adds to an allowance.
	maxStall = 2 * time.Second
	// maxExcused is the most time that stalls make unknown, for one election in a whole run.
	maxExcused = 7 * time.Second
	// lastSeenWithin is the age of journald's last note that it observes, when it is killed.
	lastSeenWithin = 6*time.Second + tolerance
	// slowHeartbeat is how much older the heartbeats in that note can be in the observed namespace,
	// whose candidates send one every 5 s instead of every second.
	slowHeartbeat = 4 * time.Second
	// findsWithin is the time to find a server again that has returned.
	findsWithin = 7 * time.Second
	// alertWithin is the delay of an alert, and of its end.
	alertWithin = 2 * time.Second

	// logEvery is the time between two lines of a worker, so its work ends up to that long after the last one.
	logEvery = 100 * time.Millisecond

	compareEvery = 100 * time.Millisecond
)

// span is a time from its first moment to its last.
type span struct{ from, to time.Time }

func (s span) length() time.Duration { return s.to.Sub(s.from) }
func (s span) has(t time.Time) bool  { return !t.Before(s.from) && !t.After(s.to) }
func (s span) meets(o span) bool     { return !s.from.After(o.to) && !o.from.After(s.to) }

func (s span) overlap(o span) time.Duration {
	return max(min(s.length(), o.length(), s.to.Sub(o.from), o.to.Sub(s.from)), 0)
}

func (s span) widened(before, after time.Duration) span {
	return span{s.from.Add(-before), s.to.Add(after)}
}

func (s span) String() string {
	return fmt.Sprintf("%s to %s (%.1fs)", clock(s.from), clock(s.to), s.length().Seconds())
}

func clock(t time.Time) string { return t.UTC().Format("15:04:05.000") }
func moment(t time.Time) span  { return span{t, t} }

// entry is an entry of `journald replay`.
type entry struct {
	What, Group, Component, Name string
	Target                       string
	Time, Since, BoundedUntil    time.Time
	Lasted                       policy.Duration
	AtLeast                      bool
}

func (e entry) span() span { return span{e.Since, e.Since.Add(time.Duration(e.Lasted))} }

// shownTerm is a term of `journald history`.
type shownTerm struct {
	Candidate    string
	Since, Ended time.Time
	Cause        words.Cause
}

// counts tell how much a run has compared.
type counts struct {
	compared, unknown    time.Duration // time that journald claims to know, and the rest
	leaderless           time.Duration // compared time in which nobody worked
	bounded, prolonged   time.Duration // within the bounds of a gap; with a prolonged lock
	wrong                time.Duration // journald disagrees with the log
	holdings, outages    int           // times with a worker; without one, that check had to name
	gaps, alerts, checks int           // journald's gaps, NoLeader alerts, and runs of check
	notified, crashes    int           // outages that had to reach the webhook; crashed commands
}

func (c counts) String() string {
	return fmt.Sprintf("compared=%.0fs leaderless=%.0fs bounded=%.0fs unknown=%.0fs prolonged=%.0fs wrong=%.1fs "+
		"holdings=%d gaps=%d outages=%d alerts=%d checks=%d notified=%d crashes=%d",
		c.compared.Seconds(), c.leaderless.Seconds(), c.bounded.Seconds(), c.unknown.Seconds(), c.prolonged.Seconds(),
		c.wrong.Seconds(),
		c.holdings, c.gaps, c.outages, c.alerts, c.checks, c.notified, c.crashes)
}

// areEnough reports whether each comparison had material. The fixed scenes alone end five
// holdings of each election and give it a long outage, and `check` runs about once a second.
func (c counts) areEnough(elections int, whole span) bool {
	return c.holdings >= 5*elections && c.gaps >= elections && c.outages >= elections && c.alerts >= elections/2 &&
		c.notified >= elections/2 && c.crashes >= 2 && c.checks >= int(whole.length()/(4*time.Second))
}

// trial compares journald's account of one election with the truth.
type trial struct {
	*election
	total            *counts
	whole            span
	terms            []shownTerm
	gaps, unobserved []entry
	excused          time.Duration // unknown for no other reason than a stall
}

// judge ends the run. It keeps journald's answers and the truth in files.
func (w *world) judge() {
	whole := span{w.began.Round(0), time.Now().Round(0)}
	w.pause(2 * tolerance) // the work goes on beyond the compared time
	w.endWorkload()

	var checks, truth strings.Builder
	for _, c := range w.checks {
		fmt.Fprintln(&checks, c.span, c.State, c.Concerns)
	}
	w.writeFile("checks.log", checks.String())
	var replay struct{ Entries []entry }
	w.fetch("gaps.json", &replay, "replay", "--gaps")
	var report api.Report
	w.fetch("report.json", &report, "report", "--from", whole.from.Format(time.RFC3339Nano), "--to", whole.to.Format(time.RFC3339Nano))

	var total counts
	for _, e := range w.elections {
		e.read()
		e.alarming = append(e.outages(), e.crashLoops()...)
		for _, h := range e.holdings {
			fmt.Fprintln(&truth, h.worker.name, h.span)
		}
		t := &trial{election: e, total: &total, whole: whole}
		w.fetch(e.name+".history.json", &t.terms, "history", e.String())
		for _, n := range replay.Entries {
			switch {
			case n.Group != e.group || n.Component != "" && n.Component != e.component:
			case n.What == "gap":
				t.gaps = append(t.gaps, n)
			case n.What == "unobserved":
				t.unobserved = append(t.unobserved, n)
			}
		}
		if e.isUnobserved {
			t.comparePages()
			continue
		}
		before := total
		t.compareTimes()
		if compared := total.compared - before.compared; compared < whole.length()/3 {
			w.failf("%s: only %s of %s were compared, which is less than a third", e, compared, whole)
		}
		t.compareReport(&report, before)
		t.compareGaps()
		t.compareTerms()
		t.compareChecks()
		t.compareCrashes()
		t.compareNotifications()
	}
	w.writeFile("webhook.log", w.webhook.String())
	w.writeFile("truth.log", truth.String())
	w.compareAlerts(&total)
	total.checks = len(w.checks)
	if !total.areEnough(len(w.elections), whole) {
		w.failf("the run has compared too little: %s", total)
	}
	if w.t.Failed() {
		w.fetch("events.json", new(any), "get", "events")
	}
	w.log.Printf("TOTAL %s: %s | lateTimer=%.2fs", w.t.Name(), total, w.longestStall(whole).Seconds())
}

func (w *world) fetch(file string, result any, args ...string) {
	output, err := w.query(result, patience, append(args, "-o", "json")...)
	w.writeFile(file, string(output))
	require.NoError(w.t, err)
}

// stalled returns the time that stalls add to the allowances in s.
func (w *world) stalled(s span) time.Duration { return min(w.longestStall(s), maxStall) }

// longestStall returns the longest stall of the machine in or near s.
func (w *world) longestStall(s span) (longest time.Duration) {
	for _, stall := range w.stalls {
		if stall.meets(s.widened(lockLife, lockLife)) {
			longest = max(longest, stall.length())
		}
	}
	return longest
}

// around returns the times that can't be told from t.
func (w *world) around(t time.Time) span {
	d := tolerance + w.stalled(moment(t))
	return moment(t).widened(d, d)
}

// wasAway reports whether the server was away in that time, or could not be expected to be found again.
func (s *server) wasAway(in span) bool {
	before := 2 * tolerance
	if s == s.w.journald {
		before = lastSeenWithin
	}
	return slices.ContainsFunc(s.away, func(a absence) bool {
		isNear := a.widened(before, findsWithin+maxStall).meets(in) // spares most searches for a stall
		return isNear && a.widened(before, findsWithin+s.w.stalled(moment(a.to))).meets(in)
	})
}

// couldNotKnow reports whether journald may have been blind for the election in s.
func (e *election) couldNotKnow(s span) bool {
	return slices.ContainsFunc(e.servers(), func(v *server) bool { return v.wasAway(s) })
}

// servers returns all that must run for journald to know of the election.
func (e *election) servers() []*server {
	switch e.store {
	case e.w.journald:
		return []*server{e.store}
	case e.w.apiServer:
		return []*server{e.w.journald, e.store, e.w.kubeEtcd}
	}
	return []*server{e.w.journald, e.store}
}

// isProlonged reports whether etcd or Consul may have held a lock at t only
// because they give each session its full time again when they return. Their own
// clients then name a holder that has stopped.
func (e *election) isProlonged(t time.Time) bool {
	return (e.store == e.w.etcd || e.store == e.w.consul) &&
		slices.ContainsFunc(e.store.away, func(a absence) bool { return span{a.recalled, a.to.Add(lockLife + tolerance)}.has(t) })
}

// isLostWithStore reports whether the store went away before the lock of a holder that had
// stopped could expire, and is still answering at t. Its return will prolong that lock.
func (e *election) isLostWithStore(stopped, t time.Time) bool {
	return slices.ContainsFunc(e.store.away, func(a absence) bool {
		return e.isProlonged(a.recalled) && moment(stopped).widened(0, lockLife).has(a.from) && !t.After(a.from.Add(tolerance))
	})
}

// outages returns the times in which nobody worked.
func (e *election) outages() (outages []span) {
	for i := 1; i < len(e.holdings); i++ {
		outages = append(outages, span{e.holdings[i-1].to, e.holdings[i].from})
	}
	return outages
}

// pagesAfter returns the time from the start of an outage to its page. The wait for an observed lock begins at its expiry.
func (e *election) pagesAfter(outage span) time.Duration {
	wait := leaderlessAfter + alertWithin + e.w.stalled(outage)
	if e.store != e.w.journald {
		wait += lockLife
	}
	return wait
}

// crashLoops returns the times in which failures followed each other so soon that they are one outage for
// the alert. It ends when a leader has lasted. Of a holding journald may know only the part up to a renewal.
func (e *election) crashLoops() (loops []span) {
	settle, outages := min(10*time.Second, leaderlessAfter), e.outages()
	for i, first := range outages {
		for j := i + 1; j < len(outages); j++ {
			unseen := lockLife/3 + tolerance
			if e.couldNotKnow(moment(outages[j].from)) {
				unseen += lastSeenWithin
			}
			if e.holdings[j].length() > settle+unseen {
				break
			}
			loops = append(loops, span{first.from, outages[j].to.Add(settle)})
		}
	}
	return loops
}

// compareCrashes demands that the history has each crash of a command as a failover, with its exit code.
func (t *trial) compareCrashes() {
	for _, at := range t.crashes {
		if t.couldNotKnow(moment(at)) {
			continue
		}
		t.total.crashes++
		if !slices.ContainsFunc(t.terms, func(s shownTerm) bool {
			return t.w.around(at).has(s.Ended) && s.Cause.Kind == words.Failover && strings.Contains(s.Cause.Says, "code 42")
		}) {
			t.w.failf("%s: the history lacks the crash at %s", t.election, clock(at))
		}
	}
}

// isNamed reports whether a name is that of the worker, or its identity in a Lease.
func (h *holding) isNamed(name string) bool {
	return name == h.shownAs || strings.HasPrefix(name, h.shownAs+"_")
}

// compareTimes compares each tenth of a second, and reports each disagreement with its length.
func (t *trial) compareTimes() {
	outages := t.outages()
	var problem string
	var since time.Time
	for at := t.whole.from; ; at = at.Add(compareEvery) {
		next := ""
		if t.whole.has(at) {
			next = t.compareAt(at, outages)
		}
		if next != problem {
			if problem != "" {
				t.total.wrong += at.Sub(since)
				t.w.failf("%s, %s: %s", t.election, span{since, at}, problem)
			}
			problem, since = next, at
		}
		if !t.whole.has(at) {
			return
		}
	}
}

// compareAt returns the disagreement at a moment, or an empty string.
func (t *trial) compareAt(at time.Time, outages []span) string {
	near := t.w.around(at)
	if slices.ContainsFunc(t.unobserved, func(n entry) bool { return n.span().has(at) }) {
		// A store that may have restarted shows only a lock's life later whether the holder has survived.
		// So does a Lease that looks expired after an outage, if clocks are wrong.
		since := moment(at)
		if t.store == t.w.etcd || t.store == t.w.consul {
			since = since.widened(max(lockLife+2*tolerance-findsWithin, 0), 0)
		} else if t.store == t.w.apiServer && strings.HasSuffix(t.name, "-skewed") {
			since = since.widened(lockLife, 0)
		}
		lacksHeartbeats := func(n entry) bool { return n.Target == "heartbeats" && n.span().has(at) }
		if t.store == t.w.apiServer && slices.ContainsFunc(t.unobserved, lacksHeartbeats) {
			since = since.widened(0, slowHeartbeat)
		}
		t.total.unknown += compareEvery
		if t.couldNotKnow(since) {
			return ""
		}
		t.excused += compareEvery
		if t.w.stalled(moment(at)) < tolerance/2 || t.excused > maxExcused {
			return "journald says that it does not know, and could have known"
		}
		return ""
	}

	t.total.compared += compareEvery
	truth := "nobody works"
	if i := slices.IndexFunc(t.holdings, func(h *holding) bool { return h.has(at) }); i >= 0 {
		truth = t.holdings[i].worker.name + " works"
	} else {
		t.total.leaderless += compareEvery
	}
	outage := slices.IndexFunc(outages, near.meets)
	works := func(name string) bool {
		return slices.ContainsFunc(t.holdings, func(h *holding) bool { return h.widened(0, logEvery).meets(near) && h.isNamed(name) })
	}

	if i := slices.IndexFunc(t.gaps, func(n entry) bool { return n.span().has(at) }); i >= 0 {
		switch gap := t.gaps[i]; {
		case !at.After(gap.BoundedUntil) && (outage >= 0 || works(t.holderBefore(gap.Since))):
			t.total.bounded += compareEvery
		case outage < 0 && !t.followsThaw(span{at, gap.span().to}):
			return "journald has a gap, and " + truth
		}
		return ""
	}

	i := slices.IndexFunc(t.terms, func(s shownTerm) bool { return !at.Before(s.Since) && (s.Ended.IsZero() || at.Before(s.Ended)) })
	switch {
	case i < 0 && outage >= 0 && (!outages[outage].has(near.from) || !outages[outage].has(near.to)):
	case i < 0:
		return "journald has neither a term nor a gap, and " + truth
	case works(t.terms[i].Candidate), t.followsThaw(span{t.terms[i].Since, at}) && outage < 0:
	case outage >= 0 && t.wasHitAtItsStart(t.terms[i]):
	case t.followsThaw(moment(t.terms[i].Since)) && moment(t.terms[i].Since).widened(0, tolerance).has(t.terms[i].Ended):
	case outage >= 0 && slices.ContainsFunc(t.gaps, func(n entry) bool { return n.AtLeast && near.widened(0, lockLife).has(n.Since) }):
		t.total.bounded += compareEvery
	case outage >= 0 && (t.isProlonged(at) || t.isLostWithStore(outages[outage].from, at)):
		t.total.prolonged += compareEvery
	default:
		return fmt.Sprintf("journald says that %s leads, and %s", t.terms[i].Candidate, truth)
	}
	return ""
}

// wasHitAtItsStart reports whether the test has ended a term so soon that its worker may not have logged a line.
func (t *trial) wasHitAtItsStart(term shownTerm) bool {
	return moment(term.Since).widened(0, tolerance).has(term.Ended) && slices.ContainsFunc(t.workers, func(c *contender) bool {
		return c.name == term.Candidate && slices.ContainsFunc(c.hits, span{term.Since, term.Ended}.has)
	})
}

// followsThaw reports whether a short time follows the thaw of a former leader of a Lease.
// That works and reports for a moment, and client-go may then release the Lease although
// another holds it.
func (t *trial) followsThaw(s span) bool {
	return t.store == t.w.apiServer && slices.ContainsFunc(t.thaws, func(at time.Time) bool {
		after := moment(at).widened(0, 3*tolerance)
		return after.has(s.from) && after.has(s.to)
	})
}

// holderBefore returns the holder of the newest term that began by that time.
func (t *trial) holderBefore(at time.Time) string {
	for _, term := range t.terms {
		if !term.Since.After(at) {
			return term.Candidate
		}
	}
	return ""
}

// compareGaps checks that the bounds of a gap are no wider than the lock makes
// them, and that `history` ends the term at the same time.
func (t *trial) compareGaps() {
	for _, gap := range t.gaps {
		if !t.whole.has(gap.Since) {
			continue
		}
		t.total.gaps++
		if bounds := (span{gap.Since, gap.BoundedUntil}); bounds.length() > lockLife+t.w.around(gap.Since).length() && !t.couldNotKnow(bounds) {
			t.w.failf("%s: the bounds of a gap are wider than the life of the lock: %s", t.election, bounds)
		}
		isSince := func(at time.Time) bool { return at.Sub(gap.Since).Abs() <= time.Millisecond }
		if !slices.ContainsFunc(t.terms, func(s shownTerm) bool { return isSince(s.Ended) }) &&
			!slices.ContainsFunc(t.unobserved, func(n entry) bool { return isSince(n.span().to) }) {
			t.w.failf("%s: no term of the history ends with the beginning of the gap %s", t.election, gap.span())
		}
	}
}

// compareReport checks that `report` has the gaps that compareTimes has held against the
// log, and the log's downtime within their bounds. before are the counts of other elections.
func (t *trial) compareReport(report *api.Report, before counts) {
	i := slices.IndexFunc(report.Components, func(c api.ComponentReport) bool { return c.Group+"/"+c.Component == t.String() })
	require.GreaterOrEqual(t.w.t, i, 0, "the report lacks %s", t.election)
	got := report.Components[i]

	var downtime, longest, hidden time.Duration
	for _, gap := range t.gaps {
		// Consul does not tell when a holder died, so the log's downtime may be far longer.
		if gap.AtLeast && t.whole.has(gap.Since) && got.Unmeasured == 0 {
			t.w.failf("%s: the gap %s may have begun earlier, and the report gives its downtime as exact", t.election, gap.span())
		}
		length := gap.span().overlap(t.whole)
		downtime, longest = downtime+length, max(longest, length)
		for _, n := range t.unobserved {
			hidden += gap.span().overlap(n.span()) // a service reports gaps while its observer is away
		}
	}
	if got.Downtime != downtime.Seconds() || got.LongestOutage != longest.Seconds() {
		t.w.failf("%s: the report has a downtime of %.3fs, at most %.3fs, and the gaps %s and %s", t.election, got.Downtime, got.LongestOutage, downtime, longest)
	}

	logged := t.total.leaderless - before.leaderless
	allowed := hidden + t.total.bounded - before.bounded + t.total.prolonged - before.prolonged + time.Duration(len(t.outages()))*tolerance
	t.w.log.Printf("REPORT %s: compared=%s downtime=%.1fs logged=%.1fs", t.election, t.total.compared-before.compared, got.Downtime, logged.Seconds())
	if got.Downtime > (logged+allowed).Seconds() || got.Downtime < (logged-allowed).Seconds() {
		t.w.failf("%s: the report has a downtime of %.1fs, and the log one of %s", t.election, got.Downtime, logged)
	}
}

// compareTerms checks that a holding which journald saw is one term, with the name of the service.
func (t *trial) compareTerms() {
	for _, h := range t.holdings {
		if !h.meets(t.whole) {
			continue
		}
		t.total.holdings++
		if t.couldNotKnow(h.span) || h.length() < tolerance {
			continue
		}
		var names []string
		for _, term := range t.terms {
			if h.isNamed(term.Candidate) && h.widened(tolerance, 0).has(term.Since) && !t.followsThaw(moment(term.Since)) {
				names = append(names, term.Candidate)
			}
		}
		if len(names) > 1 || len(names) == 1 && names[0] != h.shownAs {
			t.w.failf("%s: %s worked from %s, and has the terms %q", t.election, h.shownAs, h.span, names)
		}
	}
}

// compareChecks demands that `check` names each long outage, and each long
// absence of the store.
func (t *trial) compareChecks() {
	blindWithin := lockLife + leaderlessAfter // the time to notice that a store no longer answers
	for _, outage := range t.outages() {
		due := outage.widened(-t.pagesAfter(outage), -tolerance)
		if due.length() > 0 {
			t.total.outages++
			t.demandConcern(due, fmt.Sprint("nobody worked from ", outage), t.mayNotBeDue)
		}
	}
	for _, s := range t.servers() {
		for _, away := range s.away {
			due := span{away.from.Add(blindWithin + t.w.stalled(away.span)), away.recalled}
			t.demandConcern(due, fmt.Sprint(s.name, " was away from ", away), t.isCatchingUp)
		}
	}
}

// demandConcern fails if a run of `check` was silent about the election. A concern
// about another one does not count, though it keeps the state from being OK.
func (t *trial) demandConcern(due span, cause string, isExcused func(time.Time) bool) {
	var missed []check
	for _, c := range t.w.checks {
		isNamed := slices.ContainsFunc(c.Concerns, func(n concern) bool { return n.About == "" || t.isAbout(n.About) })
		if due.has(c.from) && due.has(c.to) && !isNamed && !isExcused(c.from) && !t.isCatchingUp(c.to) {
			missed = append(missed, c)
		}
	}
	if len(missed) > 0 {
		t.w.failf("%s: %s, and `check` had no concern about it from %s", t.election, cause, span{missed[0].from, missed[len(missed)-1].to})
	}
}

// mayNotBeDue reports whether the alert could not be due yet at that time, by the
// bounds that journald states, because it has only just returned, or because the store
// has prolonged the lock.
func (t *trial) mayNotBeDue(at time.Time) bool {
	wait := leaderlessAfter + alertWithin
	hasJustReturned := slices.ContainsFunc(t.w.journald.away, func(a absence) bool { return span{a.recalled, a.to.Add(wait)}.has(at) })
	return hasJustReturned || t.isProlonged(at) || t.isProlonged(at.Add(lockLife+tolerance-wait)) || slices.ContainsFunc(t.gaps, func(n entry) bool {
		return n.AtLeast && moment(n.Since).widened(lockLife, wait).has(at) ||
			span{n.Since, n.BoundedUntil.Add(alertWithin)}.has(at) // a leader may be killed between its confirmation and its first work
	})
}

// isCatchingUp reports whether journald has only just returned.
func (t *trial) isCatchingUp(at time.Time) bool {
	return slices.ContainsFunc(t.w.journald.away, func(a absence) bool { return span{a.recalled, a.to.Add(tolerance)}.has(at) })
}

func (e *election) isAbout(subject string) bool { return subject == e.group || subject == e.String() }

// compareAlerts demands a cause for each critical concern of `check`, and for
// each NoLeader and LeaderSilent in the journal, however short it was.
func (w *world) compareAlerts(total *counts) {
	var replay struct{ Entries []entry }
	w.fetch("alerts.json", &replay, "replay", "--only", "alert,clear")
	for _, n := range replay.Entries {
		if n.What == "alert" && isPage(n.Name) && n.Time.After(w.began) {
			total.alerts++
			w.demandDelivery(n)
			if c := (concern{Name: n.Name, About: n.Group + "/" + n.Component}); !w.hasCause(c, moment(n.Time)) {
				w.failf("%s: %s was raised at %s without a cause", c.About, n.Name, clock(n.Time))
			}
		}
	}

	reported := map[string]time.Time{}
	for _, c := range w.checks {
		for _, n := range c.Concerns {
			if n.State != "critical" || w.hasCause(n, c.span) {
				continue
			}
			if c.from.Sub(reported[n.Name+n.About]) > lockLife {
				w.failf("%s: `check` is critical at %s without a cause: %s: %s", n.About, clock(c.from), n.Name, n.Says)
			}
			reported[n.Name+n.About] = c.from
		}
	}
}

func (w *world) hasCause(n concern, at span) bool {
	if n.About == "" && w.journald.wasAway(at) {
		return true
	}
	return slices.ContainsFunc(w.elections, func(e *election) bool {
		if n.Name == "LeaderSilent" && e.isUnobserved {
			return e.isAbout(n.About) && e.mayBeSilent(at)
		}
		if n.Name != "NoLeader" {
			return (n.About == "" || e.isAbout(n.About)) && e.couldNotKnow(at)
		}
		if !e.isAbout(n.About) {
			return false
		}
		return slices.ContainsFunc(e.alarming, func(outage span) bool {
			if !outage.widened(time.Minute, time.Minute).meets(at) { // beyond all allowances
				return false
			}
			// The time counts from the last renewal. That is up to a third of the lock's
			// life before the last work, and all of it if the holder could not renew.
			early, late := lockLife/3+tolerance+w.stalled(outage), alertWithin+w.stalled(outage)
			if e.couldNotKnow(moment(outage.from)) {
				early += lockLife
			}
			if e.couldNotKnow(moment(outage.to)) {
				late += findsWithin
			}
			return outage.length() >= leaderlessAfter-early && outage.widened(early-leaderlessAfter, late).meets(at)
		})
	})
}

func TestTruthCapsItsAllowances(t *testing.T) {
	hour := moment(time.Now()).widened(0, time.Hour)
	w := &world{journald: &server{}, stalls: []span{hour}}
	require.Equal(t, 2*(tolerance+maxStall), w.around(hour.from).length())

	blind := &trial{
		election: &election{w: w, store: w.journald}, total: &counts{},
		unobserved: []entry{{Since: hour.from, Lasted: policy.Duration(time.Hour)}},
	}
	w.journald.w = w
	for range maxExcused / compareEvery {
		require.Empty(t, blind.compareAt(hour.from, nil))
	}
	require.Contains(t, blind.compareAt(hour.from, nil), "could have known")
	require.False(t, blind.total.areEnough(1, hour))
}

func TestTruthAcceptsATermWithoutWorkOnlyIfItWasCutShort(t *testing.T) {
	since := time.Now()
	worker := &contender{name: "run-2", hits: []time.Time{since.Add(185 * time.Millisecond)}}
	judge := &trial{election: &election{workers: []*contender{worker}}}
	accepts := func(name string, length time.Duration) bool {
		return judge.wasHitAtItsStart(shownTerm{Candidate: name, Since: since, Ended: since.Add(length)})
	}
	require.True(t, accepts("run-2", 286*time.Millisecond))
	require.False(t, accepts("run-1", 286*time.Millisecond))
	require.False(t, accepts("run-2", 100*time.Millisecond))
	require.False(t, accepts("run-2", 2*tolerance))
}
