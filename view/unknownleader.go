package view

import (
	"fmt"
	"slices"
	"time"
)

// A store that is down usually takes its leaders with it. So a wanted leader that
// an observer can't vouch for pages like a silent one (rule LeaderUnknown).

// pageUnknownLeader is for a component of which an observer can't tell whether it is led.
func (d *decider) pageUnknownLeader() {
	c, i := d.component, d.component.OpenInterruption()
	if d.keepPage(alertLeaderUnknown) || !d.group.isProofOwed(c) || c.lossPage() != nil || isAlertActive(d.group.Alerts, alertLeaderUnknown) {
		return
	}
	if since := earliest(c.LeaderlessSince, i.Since); d.isPageDue(since) && d.isWanted() {
		d.raiseAlert(alertLeaderUnknown, 0, func() string {
			return "no leader is known to have worked since " + formatTime(since) + ": " + truncate(i.Reason) + "; " + d.nextSteps()
		})
	}
}

// isProofOwed reports whether the leader of this component alone is unknown, and that is a case for rule LeaderUnknown.
// A leader from a backup is none, since it owes only the signs of life that it has promised.
func (g *Group) isProofOwed(c *Component) bool {
	return c.OpenInterruption() != nil && !g.UnobservedSince(c).IsZero() && !c.IsSilent() && (!c.IsFromBackup() || !c.LeaderlessSince.IsZero())
}

// pageBlindObserver has one page for all elections of a group that are out of sight. It ends once each is led or has its own.
func (d *decider) pageBlindObserver() {
	g, isOpen := d.group, isAlertActive(d.group.Alerts, alertLeaderUnknown)
	if len(g.Unobserved) == 0 && !isOpen {
		return
	}
	d.awaitHeartbeat() // a change of an election does not wake the group's rules either
	switch names, since := g.unprovenElections(); {
	case names == nil && isOpen && !d.mayShowDeadHolder():
		d.clearAlert(alertLeaderUnknown, "each wanted election is seen to be led, or has an alert of its own", 0)
	case names != nil && !isOpen && d.isPageDue(since):
		d.raiseAlert(alertLeaderUnknown, 0, func() string {
			return fmt.Sprintf("the observer %s has not seen %s since %s, and their store may be down; see `journald status` and the log",
				g.Unobserved[0].Observer, listNames(names), formatTime(g.Unobserved[0].Since))
		})
	}
}

// mayShowDeadHolder reports whether a term from before an interruption has yet to outlast its session. A store
// that returns gives each session its full time again, so a lock that is still held proves nothing at first.
func (d *decider) mayShowDeadHolder() bool {
	g := d.group
	var returned time.Time
	for _, c := range g.Components {
		if at := g.lastUnobservedTime(c); c.Term != nil && c.Term.Since.Before(at) && c.FromObserver() && g.recordedDemand(c) == wanted {
			returned = maxTime(returned, at)
		}
	}
	return !d.deadlinePassed(returned.Add(time.Duration(g.Policy.Health.StaleAfter)))
}

// unprovenElections returns the wanted, observed elections that have neither a known leader nor a page, and their oldest proof.
func (g *Group) unprovenElections() (names []string, since time.Time) {
	for _, c := range g.Components {
		state, at := g.Availability(c)
		if state != Led && c.FromObserver() && c.lossPage() == nil && g.recordedDemand(c) == wanted {
			names, since = append(names, g.Name+"/"+c.Name), earliest(since, earliest(at, c.LeaderlessSince))
		}
	}
	slices.Sort(names)
	return names, since
}

// catchUpTime returns the time until which an observer that is back may yet find a leader. While the
// group's page is open, the services get leaderlessAfter to find their store again too.
func (d *decider) catchUpTime() time.Time {
	g, wait := d.group, lateReportsWithin
	if isAlertActive(g.Alerts, alertLeaderUnknown) {
		wait = time.Duration(g.Policy.LeaderlessAfter)
	}
	return g.lastUnobservedTime(d.component).Add(wait)
}
