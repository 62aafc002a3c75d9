//go:build chaos

package chaos_test

import (
	"slices"
	"time"
)

// pagesWithin is the time after staleAfter by which a receiver must know of a dead publisher.
const pagesWithin = 5 * time.Second

func isPage(alert string) bool { return alert == "NoLeader" || alert == "LeaderSilent" }

// comparePages judges an election without an observer. Each long outage must reach the
// webhook, and be a gap or unknown. compareAlerts finds the pages for a living leader.
func (t *trial) comparePages() {
	all, paged := t.w.webhook.about(t.String()), 0
	for _, outage := range t.outages() {
		due := span{outage.from, outage.from.Add(staleAfter + pagesWithin)}
		if !outage.has(due.to) || t.w.journald.wasAway(due) {
			continue
		}
		paged++
		open := map[string]bool{}
		for _, n := range all {
			if !n.arrived.After(due.to) {
				open[n.Alert] = n.Kind == "alert"
			}
		}
		if !open["LeaderSilent"] && !open["NoLeader"] {
			t.w.failf("%s: nobody worked from %s, and the webhook had no alert by %s", t.election, outage, clock(due.to))
		}
		for at := t.w.around(outage.from).to; at.Before(due.to.Add(-tolerance)); at = at.Add(compareEvery) {
			if !slices.ContainsFunc(slices.Concat(t.gaps, t.unobserved), func(n entry) bool { return n.span().has(at) }) {
				t.w.failf("%s: nobody worked from %s, and journald names a leader at %s", t.election, outage, clock(at))
				break
			}
		}
	}
	t.w.log.Printf("REPORT %s: paged=%d", t.election, paged)
	if t.total.notified += paged; paged == 0 {
		t.w.failf("%s: no outage was long enough for a page", t.election)
	}
}

// mayBeSilent reports whether nobody had worked for staleAfter at that time. The last heartbeat may be
// a second older than the work, and both it and the successor's report may have to wait for journald.
// An open page also outlasts the short terms of a crash loop.
func (e *election) mayBeSilent(at span) bool {
	return slices.ContainsFunc(e.alarming, func(outage span) bool {
		late := alertWithin + e.w.stalled(outage)
		if e.w.journald.wasAway(moment(outage.to)) {
			late += findsWithin
		}
		early := time.Second + tolerance + e.w.stalled(outage)
		if e.w.journald.wasAway(moment(outage.from)) {
			early += findsWithin
		}
		silent := outage.widened(early-staleAfter, late)
		return silent.length() >= 0 && silent.meets(at)
	})
}
