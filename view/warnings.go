package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/lib/feature"
	"github.com/leadership-journal/journald/journal"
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

func (k *Candidate) isUnfitMember() bool {
	return (k.Rank == healthFail || k.Absence != nil) && k.IsMember()
}

// updateStandbyUnfitAlert has one alert for a group, since a candidate may stand by for thousands of components.
func (d *decider) updateStandbyUnfitAlert() {
	var faults, names []string
	for _, k := range d.group.Candidates {
		if !k.isUnfitMember() {
			continue
		}
		if !d.group.has(feature.WantedLeaders) {
			d.reevaluateAt(d.now.Add(d.delay)) // under these rules a change of leaders does not wake those of the group
		}
		if fault := d.standbyFault(k); fault != "" && !k.Excluded {
			faults, names = append(faults, fault), append(names, k.Name)
		}
	}
	slices.Sort(faults)
	reason := truncate(strings.Join(faults, "; "))
	if names == nil || !d.group.has(feature.WantedLeaders) {
		d.setAlert(alertStandbyUnfit, reason, "no standby is known to be unfit")
		return
	}
	slices.Sort(names)
	d.raiseAlertAbout(&journal.Alert{Name: alertStandbyUnfit, Subject: listNames(names), Reason: reason}, 0, reason,
		"a new alert follows, since other standbys are unfit now")
}

func (d *decider) standbyFault(k *Candidate) string {
	for _, name := range k.Components {
		c := d.group.Components[name]
		standsBy := func(k *Candidate) bool { return c.Term == nil || c.Term.Candidate != k.Name }
		isLivingStandby := func(k *Candidate) bool { return standsBy(k) && k.Absence == nil && !k.Excluded }
		switch {
		case c == nil || c.HasEnded() || !standsBy(k): // a dry run has only some components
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

// hasObservedElection reports whether a blind observer deserves a warning. That is not so if it pages.
func (g *Group) hasObservedElection() bool {
	if g.has(feature.WantedLeaders) {
		if names, _ := g.unprovenElections(); names != nil {
			return false
		}
	}
	for _, c := range g.Components {
		if !c.HasEnded() && g.IsOnlyObserved(c) {
			return true
		}
	}
	return false
}

func (d *decider) updateUnknownLeaderAlert() {
	var reason string
	pages := d.group.has(feature.WantedLeaders) && d.group.isProofOwed(d.component) && d.group.recordedDemand(d.component) == wanted
	if i := d.component.OpenInterruption(); i != nil && !pages && !d.component.IsSilent() && d.hasStayedUnknown(i.Since) {
		reason = "the leader is not known since " + formatTime(i.Since) + ": " + i.Reason
		if d.group.has(feature.WantedLeaders) {
			reason += "; " + d.nextSteps()
		}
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
