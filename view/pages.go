package view

import (
	"slices"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// The alerts for an outage are called pages here. Each has its own condition, but they share
// their clock, and they end only together, by a recovery (rule Page).

// isPageDue reports whether the delay of the rule has passed since the last proof of work. journald's own
// absence does not reset that clock, but everybody gets leaderlessAfter to be heard after its return.
func (d *decider) isPageDue(lastProof time.Time) bool {
	return d.hasLasted(lastProof) && d.deadlinePassed(d.liveness.ResumedAt.Add(time.Duration(d.group.Policy.LeaderlessAfter))) &&
		(d.component == nil || !d.wouldEndAtOnce())
}

// wouldEndAtOnce keeps a page from being raised and cleared in turns. The end of one for a lapse changes the state.
func (d *decider) wouldEndAtOnce() bool {
	t := d.component.Term
	return d.isGivenUp() || (d.hasRecovered(0) && (t == nil || !t.HasLapsed()))
}

// lossPage returns the oldest open page for the lack of a leader, or nil.
func (c *Component) lossPage() *Alert {
	return c.firstAlertOf(alertNoLeader, alertLeaderSilent, alertLeaderUnknown)
}

func (c *Component) firstAlertOf(names ...string) *Alert {
	for i := range c.Alerts {
		if slices.Contains(names, c.Alerts[i].Name) {
			return &c.Alerts[i]
		}
	}
	return nil
}

// keepPage reports whether a page is open, and ends it after a recovery.
func (d *decider) keepPage(name string) (isOpen bool) {
	raised := alertSequence(d.component.Alerts, name)
	switch {
	case raised == 0:
	case d.hasRecovered(raised):
		d.decidedEvents = []journal.Data{&journal.Clear{Name: name, Reason: "a healthy leader works", Led: true}}
	case d.isGivenUp():
		d.clearAlert(name, "no leader is wanted any more", 0)
	}
	return raised != 0
}

// isGivenUp reports whether nobody wants a leader. The pause between two starts of a crash loop does not show that.
func (d *decider) isGivenUp() bool {
	g, c, s := d.group, d.component, d.component.handoverState().Failures
	if state, _ := g.Availability(c); state == Led || g.recordedDemand(c) == wanted {
		return false
	}
	return c.HasEnded() || !s.IsLoop() || d.deadlinePassed(s.Last.Add(g.trialTime()))
}

// hasRecovered reports whether a healthy leader has proved that it works, after the record that has raised a page.
func (d *decider) hasRecovered(raised uint64) bool {
	g, c, t := d.group, d.component, d.component.Term
	switch {
	case c.HasEnded(), !g.UnobservedSince(c).IsZero() && !c.IsSilent():
		return false
	case t == nil, !g.isLed(c) && !t.HasLapsed() && g.hasObservedLeader(c):
		return g.hasObservedLeader(c) && !c.handoverState().Illness.lasts()
	case !d.leaseExpiredSince().IsZero(), t.HasLapsed() && !d.isLeaseRenewed():
		return false
	case d.liveness.IsFenced != nil && d.liveness.IsFenced(t.holderKey(g), t.Epoch):
		return false // its holder's heartbeats are those of a standby
	case (t.ConfirmedBy < raised || t.Began.timeOrZero().Before(d.liveness.Since)) && !d.isLeaseRenewed():
		return false // a takeover gives every holder a new lease, which proves nothing
	case t.HasLapsed(): // it has renewed its lease after all, which only the end of the page records
		return t.Confirmed && !t.Released && g.Policy.Election == policy.Managed && g.HolderLeft(t) == 0
	case !g.isLed(c):
		return d.worksWithoutAgent()
	}
	return !d.isLeaderSilent() && d.isLeaderHealthy() && d.hasPassedTrial()
}

// worksWithoutAgent reports whether only the agent of an external leader has left, since the service still shows that it leads.
func (d *decider) worksWithoutAgent() bool {
	g, c, t := d.group, d.component, d.component.Term
	if t == nil || !t.Confirmed || t.Released || t.Ready == "false" || g.HolderLeft(t) == 0 {
		return false
	}
	if g.OutlivesAgent(c, d.now) {
		d.reevaluateAt(g.lastRecordedSign(c).Add(time.Duration(g.Policy.Health.StaleAfter)))
		return true
	}
	return g.isSeenInLock(c) && c.lossPage() == nil // a lock outlasts its holder, so it ends no page
}
