package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/lib/feature"
)

// These alerts carry the findings of `journald check` to the receivers once they have lasted.

// setAlert keeps an alert active while there is a reason for it.
func (d *decider) setAlert(name, reason, allClear string) {
	if reason == "" {
		d.clearAlert(name, allClear, 0)
	} else {
		d.raiseAlert(name, 0, func() string { return truncate(reason) })
	}
}

// noteRank is called after a health run, with the candidate's rank before it.
func (f *recordApplier) noteRank(k *Candidate, before string) {
	if !f.group.has(feature.Availability) || (k.Rank == healthFail) == (before == healthFail) {
		return
	}
	if k.Rank == healthFail {
		k.FailingSince = f.view.time
	}
	f.view.queue.add(f.group, nil)
}

func (d *decider) hasKeptFailing(k *Candidate) bool {
	return k != nil && k.Rank == healthFail && d.deadlinePassed(maxTime(k.FailingSince, k.JoinedAt).Add(d.delay))
}

// updateStandbyUnfitAlert has one alert for a group, since a candidate may stand by for thousands of components.
func (d *decider) updateStandbyUnfitAlert() {
	var faults []string
	for _, k := range d.group.Candidates {
		if !k.IsMember() || (k.Rank != healthFail && k.Absence == nil) {
			continue
		}
		d.reevaluateAt(d.now.Add(d.delay)) // a change of leaders does not wake the group's rules
		if fault := d.standbyFault(k); fault != "" && !k.Excluded {
			faults = append(faults, fault)
		}
	}
	slices.Sort(faults)
	d.setAlert(alertStandbyUnfit, strings.Join(faults, "; "), "no standby is known to be unfit")
}

func (d *decider) standbyFault(k *Candidate) string {
	for _, name := range k.Components {
		c := d.group.Components[name]
		standsBy := func(k *Candidate) bool { return c.Term == nil || c.Term.Candidate != k.Name }
		isLivingStandby := func(k *Candidate) bool { return standsBy(k) && k.Absence == nil && !k.Excluded }
		switch {
		case c.HasEnded() || !standsBy(k):
		case d.hasKeptFailing(k):
			return k.Name + " can't take over: " + cmp.Or(k.failedCheckText(), "it fails its health checks")
		case k.Absence == nil || c.IsJob() || !d.group.isLed(c) || c.IsSilent() || slices.ContainsFunc(c.candidates, isLivingStandby):
		case d.hasLasted(maxTime(k.Absence.Since.Add(time.Duration(d.group.Policy.Health.StaleAfter)), c.Term.Since)):
			return "no standby is left, since " + k.Name + " has stopped reporting"
		}
	}
	return ""
}

// updateObservedStandbysAlert passes on what an observed system says of its own standbys.
func (d *decider) updateObservedStandbysAlert() {
	var reason string
	if t := d.component.Term; t != nil && t.UnfitStandbys() != "" && d.deadlinePassed(t.Notes.UnfitSince.Add(d.delay)) {
		reason = t.UnfitStandbys()
	}
	d.setAlert(alertStandbyUnfit, reason, "no standby is known to be unfit")
}

// updateKeptLeaderAlert covers an unhealthy leader that stays by an operator's pause or forced transfer.
func (d *decider) updateKeptLeaderAlert() {
	var reason string
	if g, c := d.group, d.component; g.isLed(c) && (g.Paused || c.Term.Forced) && !isAlertActive(c.Alerts, alertYieldBlocked) {
		if k := g.Candidates[c.Term.Candidate]; d.hasKeptFailing(k) {
			reason = k.Name + " is unhealthy, and leads because of a pause or a forced transfer: " + d.healthFailureReason()
		}
	}
	d.setAlert(alertLeaderUnhealthy, reason, "no order keeps an unhealthy leader any more")
}

func (d *decider) updateNoSuccessorAlert() {
	var reason string
	if state, since := d.group.Availability(d.component); state == Down && d.group.isAfterGoodbye(d.component) && d.hasLasted(since) {
		reason = "nobody has led since an orderly stop at " + formatTime(since)
	} else if state == NotKnown {
		return
	}
	d.setAlert(alertNoSuccessor, reason, "a candidate has come, or the election has ended")
}

func (d *decider) updateBlindObserverAlert() {
	var reason string
	for _, i := range d.group.Unobserved {
		d.reevaluateAt(d.now.Add(d.delay)) // the end of an election does not wake the group's rules
		if d.hasStayedUnknown(i.Since) && d.group.hasObservedElection() {
			reason = fmt.Sprintf("the observer %s has not seen its elections since %s", i.Observer, formatTime(i.Since))
		}
	}
	d.setAlert(alertNotObserved, reason, "the elections are observed again")
}

func (g *Group) hasObservedElection() bool {
	for _, c := range g.Components {
		if !c.HasEnded() && g.IsOnlyObserved(c) {
			return true
		}
	}
	return false
}

func (d *decider) updateUnknownLeaderAlert() {
	var reason string
	if i := d.component.OpenInterruption(); i != nil && !d.component.IsSilent() && d.hasStayedUnknown(i.Since) {
		reason = "the leader is not known since " + formatTime(i.Since) + ": " + i.Reason
	}
	if reason == "" && isAlertActive(d.component.Alerts, alertLeaderSilent) && !d.isAudit {
		return // the lost time of a restore has ended, but the leader is no better known
	}
	d.setAlert(alertNotObserved, reason, "the leader is known again")
}

// hasStayedUnknown leaves out journald's own downtime, after which the observers must first catch up.
func (d *decider) hasStayedUnknown(since time.Time) bool {
	return isAlertActive(d.alerts(), alertNotObserved) || d.hasLasted(maxTime(since, d.liveness.ResumedAt))
}
