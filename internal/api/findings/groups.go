package findings

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// judge adds the findings of one group.
type judge struct {
	*List
	group *api.GroupRow
	muted map[string]bool     // by component, and "" for the group itself
	pages map[uint64][]string // the components on each shared page, by its sequence
}

// AddGroup adds the findings of a group, whose row must have all living candidates of its components. Each alert
// stands with its present text. The other findings are warnings, and give way to their alert once that is due.
func (l *List) AddGroup(g *api.GroupRow) {
	j := judge{l, g, map[string]bool{}, componentsByPage(g)}
	j.addMutes()
	j.addAlerts("", g.Alerts, "")
	j.addUnobserved()
	if g.Paused && g.PausedTill.IsZero() {
		j.warn(Paused, "", "there is no failover until it is resumed")
	} else if g.Paused {
		j.warn(Paused, "", "there is no failover until "+timeText(g.PausedTill))
	}
	for i := range g.Components {
		c := &g.Components[i]
		if l.Components++; c.IsLed() {
			l.Led++
		}
		j.addAlerts(c.Component, c.Alerts, c.Availability)
		if c.Ended {
			continue
		}
		j.addLeader(c)
		j.addOrders(c)
		j.addTargets(c)
	}
	j.addStandbys()
}

// componentsByPage lets one finding stand for a [view.Page]: that of its first component, while that has the alert.
func componentsByPage(g *api.GroupRow) map[uint64][]string {
	pages := map[uint64][]string{}
	for i := range g.Components {
		name := g.Components[i].Component
		for _, a := range g.Components[i].Alerts {
			if p := a.Page; p.Component == name {
				pages[p.Sequence] = slices.Insert(pages[p.Sequence], 0, name)
			} else if !p.IsZero() {
				pages[p.Sequence] = append(pages[p.Sequence], name)
			}
		}
	}
	return pages
}

func hasAlert(alerts []view.Alert, names ...string) bool {
	return slices.ContainsFunc(alerts, func(a view.Alert) bool { return slices.Contains(names, a.Name) })
}

func hasPage(alerts []view.Alert) bool {
	return slices.ContainsFunc(alerts, func(a view.Alert) bool { return api.AlertSeverity(a.Name) == api.Critical })
}

func isDead(k *api.CandidateRow) bool { return k.Lapsed || !k.SilentSince.IsZero() }

func timeText(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// add returns the new finding, which is valid until the next one is added.
func (j judge) add(name, component, says string, isMuted bool) *Finding {
	list := &j.Findings
	if isMuted {
		list = &j.Muted
	}
	*list = append(*list, Finding{Severity: api.Warning, Name: name, Group: j.group.Name, Component: component, Says: says})
	return &(*list)[len(*list)-1]
}

// warn adds a finding that is no alert. It has no recorded start, so a mute holds it back even if it is older.
func (j judge) warn(name, component, says string) *Finding {
	return j.add(name, component, says, j.muted[component])
}

func (j judge) addMutes() {
	whole := j.group.Mute
	if whole != nil {
		j.add(Muted, "", api.DescribeMute(whole), true)
	}
	for i := range j.group.Components {
		if c := &j.group.Components[i]; c.Mute != nil {
			if j.muted[c.Component] = true; whole == nil || whole.Sequence != c.Mute.Sequence {
				j.add(Muted, c.Component, api.DescribeMute(c.Mute), true)
			}
		}
	}
	isUnmuted := func(c api.ComponentRow) bool { return c.Mute == nil && !c.Ended }
	j.muted[""] = whole != nil || (len(j.muted) > 0 && !slices.ContainsFunc(j.group.Components, isUnmuted))
}

func (j judge) addAlerts(component string, alerts []view.Alert, availability view.Availability) {
	for _, a := range alerts {
		says, sharers := a.Reason, j.pages[a.Page.Sequence]
		if len(sharers) > 1 && component != sharers[0] {
			continue
		}
		if len(sharers) > 1 {
			says = "(" + api.DescribePage(component, sharers) + ") " + says
		}
		f := j.add(a.Name, component, says, a.IsMuted())
		f.Severity, f.Since = api.AlertSeverity(a.Name), AlertSince(a, availability)
	}
}

// addUnobserved warns if journald has lost sight of elections, and so does not know their leaders.
func (j judge) addUnobserved() {
	isTold := func(alerts []view.Alert) bool {
		return hasAlert(alerts, view.AlertLeaderSilent, view.AlertLeaderUnknown, view.AlertNotObserved)
	}
	var count int
	var last *api.ComponentRow
	for i := range j.group.Components {
		if c := &j.group.Components[i]; !c.Ended && !c.Unwanted && !c.UnobservedSince.IsZero() && !isTold(c.Alerts) && c.Mute == nil {
			count, last = count+1, c
		}
	}
	if last == nil || isTold(j.group.Alerts) {
		return
	}
	subject := "the leader of 1 component is"
	if count > 1 {
		subject = fmt.Sprintf("the leaders of %d components are", count)
	}
	says := fmt.Sprintf("%s not known since %s: %s", subject, timeText(last.UnobservedSince), last.UnobservedReason)
	j.warn(view.AlertNotObserved, "", strings.TrimSuffix(says, ": ")).Since = last.UnobservedSince
}

// addLeader warns of a component without a working leader, if no alert does.
func (j judge) addLeader(c *api.ComponentRow) {
	warn := func(name, says string) { j.warn(name, c.Component, says).Since = c.LeaderlessSince }
	switch {
	case hasPage(c.Alerts), c.Unwanted, c.Detail == "unknown",
		hasAlert(c.Alerts, view.AlertLockAbandoned, view.AlertGrantedUnconfirmed, view.AlertNoSuccessor):
	case c.LeaseExpired:
		warn(LeaseExpired, Cause(c)+", and nobody has taken over")
	case c.MissedReports && c.IsLed():
		warn(ReportsStopped, Cause(c)+", and may be gone")
	case c.Unhealthy != "" && !c.ForcedTransfer:
		warn(view.AlertLeaderUnhealthy, c.Candidate+" is unhealthy: "+c.Unhealthy)
	case c.LastHolder != "" && !c.Overdue && (c.Vacancy == journal.EndLapsed || c.Vacancy == journal.EndUnmeasured):
		warn(LeaseExpired, c.LastHolder+" has lost its lock, and nobody has taken over")
	case c.Overdue && c.Vacancy != journal.EndFinished:
		warn(NoSuccessor, "nobody has led since "+timeText(c.LeaderlessSince))
	}
}

// addOrders warns of a transfer that is late, or has forced an unhealthy candidate to lead.
func (j judge) addOrders(c *api.ComponentRow) {
	if s := c.Schedule; s != nil && c.ScheduleOverdue {
		j.warn(TransferOverdue, c.Component, fmt.Sprintf("the transfer that %s scheduled for %s (%s) has not begun",
			s.Actor, timeText(s.At), s.Reason)).Since = s.At
	}
	isFailingHolder := func(k api.CandidateRow) bool { return k.Name == c.Candidate && k.Health == "fail" }
	if c.ForcedTransfer && slices.ContainsFunc(j.group.Candidates, isFailingHolder) {
		j.warn(ForcedTransfer, c.Component, c.Candidate+" fails its health checks, and leads by a forced transfer")
	}
}

// addTargets warns of a target that may not show the leader, until its alert is due.
func (j judge) addTargets(c *api.ComponentRow) {
	if hasAlert(c.Alerts, view.AlertTargetFailing, view.AlertPublishedDrift) {
		return
	}
	for _, t := range c.Targets {
		says := map[string]string{"failing": "can't be written", "drifted": "shows something else", "unknown": "may show something else"}[t.State]
		if says == "" && t.Foreign {
			says = "shows a leader that the journal does not have; journald leaves it to you to remove the entry"
		}
		if says != "" {
			j.add(TargetOutOfSync, c.Component, strings.TrimSuffix(t.Name+" "+says+": "+t.Error, ": "), false) // like TargetFailing
		}
	}
}

// addStandbys warns of standbys that could not take over. One that is dead may have
// been replaced, so it counts only if no other is left.
func (j judge) addStandbys() {
	hasStandby, isExcluded, dead := map[string]bool{}, map[string]bool{}, map[string]string{}
	isTold := hasAlert(j.group.Alerts, view.AlertStandbyUnfit)
	for _, k := range j.group.Candidates {
		isExcluded[k.Name] = k.Excluded
		standsBy := standbyComponents(&k)
		isDead := isDead(&k)
		if k.Health == "fail" && !isDead && len(standsBy) > 0 && !isTold {
			j.warn(view.AlertStandbyUnfit, "", fmt.Sprintf("%s can't take over: %s: %s", k.Name, k.FailingCheck, k.FailureReason))
		}
		for _, component := range standsBy {
			if hasStandby[component] = hasStandby[component] || !isDead; isDead {
				dead[component] = k.Name
			}
		}
	}
	for i := range j.group.Components {
		switch c := &j.group.Components[i]; {
		case hasAlert(c.Alerts, view.AlertStandbyUnfit):
		case c.UnfitStandbys != "" && c.Detail != "unknown":
			j.warn(view.AlertStandbyUnfit, c.Component, c.UnfitStandbys)
		case hasStandby[c.Component]:
		case dead[c.Component] != "" && c.HasConfirmedHolder() && !isTold:
			j.warn(view.AlertStandbyUnfit, c.Component, "no standby is left, since "+dead[c.Component]+" has stopped reporting")
		case isExcluded[c.Candidate]:
			j.warn(view.AlertStandbyUnfit, c.Component, c.Candidate+" leads although it is excluded, and no standby could follow it")
		}
	}
}

func standbyComponents(k *api.CandidateRow) []string {
	if !k.Joined || k.Excluded {
		return nil
	}
	led := slices.Sorted(slices.Values(k.LedComponents))
	return slices.DeleteFunc(slices.Clone(k.Components), func(c string) bool { _, leads := slices.BinarySearch(led, c); return leads })
}
