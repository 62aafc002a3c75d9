package view

import (
	"cmp"
	"time"

	"github.com/leadership-journal/journald/internal/lib/feature"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// pageNoLeader keeps the page for a wanted component that nobody leads, or whose leaders keep failing.
func (d *decider) pageNoLeader() {
	g, c := d.group, d.component
	if d.keepPage(alertNoLeader) {
		return
	}
	since := c.LeaderlessSince
	if c.Term != nil {
		since = earliest(since, d.lapseSince())
	}
	looping := d.loopingSince(!since.IsZero() && !since.After(d.now))
	if since.IsZero() && looping.IsZero() || g.isProofOwed(c) || c.FromObserver() && len(g.Unobserved) > 0 {
		return // if the election can't be observed, rule LeaderUnknown applies
	}
	if looping.IsZero() && g.mayHaveUnreportedLeader(c) {
		d.delay = max(d.delay, time.Duration(g.Policy.Health.StaleAfter))
	}
	waitBegins := earliest(looping, maxTime(since, g.lockExpiry(c)))
	if d.continuesIllness() && d.deadlinePassed(waitBegins.Add(lateReportsWithin)) {
		waitBegins = minTime(waitBegins, c.Handover.Illness.Since)
	}
	if d.isPageDue(waitBegins) && d.deadlinePassed(d.catchUpTime()) && d.isWanted() && !d.worksWithoutAgent() {
		d.raiseNoLeaderAlert(earliest(looping, since))
	}
}

// continuesIllness reports whether a gap follows an illness that has not paged yet, and whose clock
// therefore runs on. A successor that is about to confirm gets its time, since the failover has worked.
func (d *decider) continuesIllness() bool {
	c := d.component
	return d.group.isRecentIllness(c.handoverState().Illness, d.now) && c.healthPage() == nil && (c.Term == nil || c.Term.Confirmed)
}

// mayHaveUnreportedLeader reports whether the lock of a reported election is out of sight, or has a holder without a term.
func (g *Group) mayHaveUnreportedLeader(c *Component) bool {
	lock := c.observedLock()
	return g.Policy.Election != policy.Managed && (len(g.Unobserved) > 0 || (lock != nil && lock.Holder != nil && c.Term == nil))
}

// lockExpiry returns the time before which nobody could take an observed lock from the last leader, or zero.
func (g *Group) lockExpiry(c *Component) time.Time {
	lock, last, expiry := c.observedLock(), c.LastEndedTerm(), c.vacancy().StoppedBy
	isObserved := lock != nil || c.FromObserver() || g.Policy.Authority == policy.Backend
	if !isObserved || g.Policy.Election == policy.Managed || last != g.LastLeader(c) { // a winner that never works buys no time
		return time.Time{}
	}
	if lock != nil {
		expiry = maxTime(expiry, lock.LapsedAt)
	}
	if last != nil && expiry.After(last.Period().Until) && c.Workload().IsWanted {
		// After a scale-up from zero, client-go waits for a whole lease, however long ago that has expired.
		return maxTime(expiry, c.LeaderlessSince.Add(expiry.Sub(last.Period().Until)))
	}
	return expiry
}

// lateReportsWithin is the time in which the rest of a series of late reports
// arrives. An alert that the first of them, or journald's own absence, makes overdue
// waits for that long.
const lateReportsWithin = 2 * time.Second

func (d *decider) raiseNoLeaderAlert(since time.Time) {
	c, v := d.component, d.component.Vacancy()
	isManaged := d.group.Policy.Election == policy.Managed
	if s := c.handoverState().Failures; s.IsLoop() && s.Last.Equal(v.RecordedAt) {
		v.RecordedAt = time.Time{} // the report was prompt, and the loop has made the alert overdue
	}
	if d.group.awaitsConfirm(c) { // the confirmation of a late grant is probably on its way
		v.RecordedAt = maxTime(v.RecordedAt, c.Term.notes().RecordedAt)
	}
	complete := maxTime(v.RecordedAt, d.liveness.ResumedAt).Add(lateReportsWithin)
	if isAlertActive(c.Alerts, alertNoLeader) || (!isManaged && !d.deadlinePassed(complete)) {
		return
	}

	hasPaged := d.group.has(feature.Availability) && isAlertActive(c.Alerts, alertLeaderUnpublished)
	if hasPaged || (isManaged && d.awaitsFirstConfirm(since)) {
		return
	}

	alert := &journal.Alert{Name: alertNoLeader}
	if t := c.Term; t != nil && d.group.has(feature.Downtime) && isManaged && t.Stopped == 0 && d.isLapseDue() {
		// A lease that has ended knows its last renewal.
		expired := since
		if d.group.has(feature.Failures) {
			expired = d.leaseExpiredSince()
		}
		alert.Renewed = expired.Add(-time.Duration(d.group.Policy.Lease.Duration))
		if end := d.liveness.Ended[t.holderKey(d.group)]; d.isLeaseEnded() && !end.Renewed.IsZero() {
			alert.Renewed = end.Renewed
		}
		alert.Proven, alert.End = d.dateLapse(alert.Renewed)
		since = minTime(since, cmp.Or(alert.Proven, alert.Renewed))
	}
	alert.Reason = c.describeOutage(since)
	if t := c.Term; t != nil && c.FromObserver() && t.Ready == "false" {
		alert.Reason += ": " + t.Candidate + " holds the lock, but " + truncate(t.ReadyReason)
	}
	if d.group.has(feature.WantedLeaders) {
		alert.Reason += "; " + d.whyNobodyLeads()
	}
	d.decidedEvents, d.causeSequences = []journal.Data{alert}, sequenceAsCauseList(c.leadershipLossSequence())
}

// lapseSince returns the time from which the expired lease of the open term counts, or zero. That is
// its last renewal once it has ended for good, since the holder may renew it until then.
func (d *decider) lapseSince() time.Time {
	t, expired := d.component.Term, d.leaseExpiredSince()
	if d.group.has(feature.Failures) && !t.Confirmed && !d.deadlinePassed(expired) {
		return time.Time{}
	}
	if expired.IsZero() || !d.group.has(feature.Failures) || !d.isLeaseEnded() {
		return expired
	}
	if renewed := d.liveness.Ended[t.holderKey(d.group)].Renewed; !renewed.IsZero() {
		return maxTime(renewed, maxTime(t.Since, t.Began.timeOrZero()))
	}
	return expired
}

// isLapseDue reports whether the alert NoLeader must record that the open term's lease has expired.
func (d *decider) isLapseDue() bool {
	if !d.group.has(feature.Failures) || d.isLeaseEnded() {
		return true
	}
	expired := d.leaseExpiredSince()
	return !expired.IsZero() && d.now.Sub(expired) >= time.Duration(d.group.Policy.LeaderlessAfter)
}

// awaitsFirstConfirm reports whether a new holder is about to end a gap that includes an outage of journald.
func (d *decider) awaitsFirstConfirm(since time.Time) bool {
	t, resumed := d.component.Term, maxTime(d.liveness.Since, d.liveness.ResumedAt)
	return t != nil && !t.Confirmed && d.group.has(feature.Failures) && since.Before(resumed) &&
		!d.deadlinePassed(minTime(t.Since, resumed.Add(time.Duration(d.group.Policy.LeaderlessAfter))).Add(lateReportsWithin))
}

// earliest returns the earlier of two times, of which a zero one does not count.
func earliest(a, b time.Time) time.Time { return minTime(cmp.Or(a, b), cmp.Or(b, a)) }
