package view

import (
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/lib/feature"
	"github.com/leadership-journal/journald/policy"
)

// Names of the alerts.
const (
	alertNoLeader           = "NoLeader"
	alertGrantedUnconfirmed = "GrantedUnconfirmed"
	alertLeaderFlapping     = "LeaderFlapping"
	alertOverlappingTerms   = "OverlappingTerms"
	alertPublishedDrift     = "PublishedDrift"
	alertTargetFailing      = "TargetFailing"
	alertYieldBlocked       = "YieldBlocked"
	alertOrderDropped       = "OrderDropped"
	alertLeaderSilent       = "LeaderSilent"
	alertAgentSilent        = "AgentSilent"
	alertObserversSilent    = "ObserversSilent"
	alertSoleUnhealthy      = "SoleUnhealthy"
	alertLeaderUnpublished  = "LeaderUnpublished"
	alertYieldIgnored       = "YieldIgnored"
	alertLockAbandoned      = "LockAbandoned"
	alertElectionConflict   = "ElectionConflict"
	alertRunFailed          = "RunFailed"
	alertCandidateFailing   = "CandidateFailing"
	alertStandbyUnfit       = "StandbyUnfit"
	alertLeaderUnhealthy    = "LeaderUnhealthy"
	alertNoSuccessor        = "NoSuccessor"
	alertNotObserved        = "NotObserved"
	alertTwoHolders         = "TwoHolders"
	alertLeaderUnknown      = "LeaderUnknown"
)

// rule is a row of the tables below. The first row with a decision wins, so a new row goes to the end.
type rule struct {
	alert      string // empty if the rule decides something else
	isCritical bool
	delay      func(*Group) policy.Duration // for which the condition must last; nil for none
	apply      func(*decider)               // checks the condition
	since      feature.Feature
}

const critical, warning = true, false

//nolint:gochecknoglobals // constant
var (
	componentRules = []rule{
		{apply: (*decider).decideManagedElection},
		{apply: (*decider).decideYield},
		{alertYieldBlocked, critical, nil, replacing(nil, (*decider).clearYieldBlockedAlert), 0}, // see LeaderUnhealthy
		{alertLeaderSilent, critical, staleAfter, replacing((*decider).pageSilentLeader, (*decider).updateLeaderSilentAlert), 0},
		{alertNoLeader, critical, leaderlessAfter, replacing((*decider).pageNoLeader, (*decider).updateNoLeaderAlert), 0},
		{alertGrantedUnconfirmed, warning, confirmWithin, (*decider).updateUnconfirmedGrantAlert, 0},
		{alertLeaderFlapping, warning, nil, (*decider).updateFlappingAlert, 0},
		{alertOverlappingTerms, warning, nil, (*decider).updateOverlappingTermsAlert, 0},
		{alertPublishedDrift, warning, afterDrift, (*decider).updateDriftAlert, 0},
		{alertTargetFailing, critical, afterDrift, (*decider).updateTargetFailingAlert, 0},
		{alertSoleUnhealthy, critical, nil, replacing(nil, (*decider).updateUnhealthyLeaderAlert), 0}, // see LeaderUnhealthy
		{apply: (*decider).endTermOfStoppedSystem, since: feature.GuardedSystems},
		{alertLeaderUnpublished, critical, graceAfterErase, (*decider).updateLeaderUnpublishedAlert, feature.GuardedSystems},
		{alertYieldIgnored, warning, afterRelease, (*decider).updateYieldIgnoredAlert, feature.LastingTransfers},
		{apply: replacing((*decider).endUnusedElection, (*decider).endUnwantedElection), since: feature.ElectionEnd},
		{alertLockAbandoned, warning, nil, (*decider).updateLockAbandonedAlert, feature.ElectionEnd},
		{apply: (*decider).decideSchedule, since: feature.Schedules},
		{alertOrderDropped, warning, nil, (*decider).updateOrderDroppedAlert, feature.Schedules},
		{apply: (*decider).forgetComponent, since: feature.Forgetting},
		{apply: (*decider).endOvertakenTerm, since: feature.TermOrder},
		{apply: (*decider).relayYield, since: feature.TermOrder},
		{alertElectionConflict, warning, nil, (*decider).updateElectionConflictAlert, feature.ElectionConflict},
		{alertRunFailed, critical, nil, (*decider).updateRunFailedAlert, feature.Jobs},
		{alertAgentSilent, warning, nil, (*decider).updateAgentSilentAlert, feature.SignsOfLife},
		{
			alertNoSuccessor, warning, leaderlessAfter,
			replacing((*decider).retireNoSuccessorAlert, (*decider).updateNoSuccessorAlert), feature.Availability,
		},
		{
			alertLeaderUnhealthy, critical, leaderlessAfter,
			replacing((*decider).pageUnhealthyLeader, (*decider).updateKeptLeaderAlert), feature.Availability,
		},
		{alertStandbyUnfit, warning, staleAfter, (*decider).updateObservedStandbysAlert, feature.Availability},
		{alertNotObserved, warning, staleAfter, (*decider).updateUnknownLeaderAlert, feature.Availability},
		{alertTwoHolders, critical, nil, (*decider).updateTwoHoldersAlert, feature.TwoHolders},
		{alertLeaderUnknown, critical, staleAfter, (*decider).pageUnknownLeader, feature.WantedLeaders},
	}

	// alertRules are those that neither elect nor order a yield.
	alertRules = componentRules[2:]

	groupRules = []rule{
		{apply: (*decider).expireOrders},
		{apply: (*decider).reportSilentCandidates},
		{alertObserversSilent, warning, nil, (*decider).updateAllSilentAlert, 0},
		{alertCandidateFailing, warning, nil, (*decider).updateCandidateFailingAlert, 0},
		{apply: (*decider).awaitHoldDowns},
		{alertOrderDropped, warning, nil, (*decider).updateOrderDroppedAlert, 0},
		{apply: (*decider).forgetCandidatesOrGroup},
		{alertStandbyUnfit, warning, staleAfter, (*decider).updateStandbyUnfitAlert, feature.Availability},
		{alertNotObserved, warning, staleAfter, (*decider).updateBlindObserverAlert, feature.Availability},
		{alertLeaderUnknown, critical, staleAfter, (*decider).pageBlindObserver, feature.WantedLeaders},
	}
)

// replacing returns today's rule, which may be nil, with the one that applies up to version 8.
func replacing(today, old func(*decider)) func(*decider) {
	return func(d *decider) {
		if !d.group.has(feature.WantedLeaders) {
			old(d)
		} else if today != nil {
			today(d)
		}
	}
}

func staleAfter(g *Group) policy.Duration      { return g.Policy.Health.StaleAfter }
func leaderlessAfter(g *Group) policy.Duration { return g.Policy.LeaderlessAfter }
func confirmWithin(g *Group) policy.Duration   { return g.Policy.ConfirmWithin }
func graceAfterErase(g *Group) policy.Duration { return g.Policy.GraceAfterErase }
func afterDrift(*Group) policy.Duration        { return policy.Duration(driftTimeout) }

// afterRelease is what a leader gets beyond its time to release a term.
func afterRelease(g *Group) policy.Duration {
	if g.Policy.Election == policy.Managed {
		return max(g.Policy.Lease.Duration, g.LongestLease)
	}
	return g.Policy.ConfirmWithin
}

// IsCritical reports whether an alert of this name should wake somebody.
func IsCritical(alert string) bool {
	matches := func(r rule) bool { return r.alert == alert && r.isCritical }
	return slices.ContainsFunc(componentRules, matches) || slices.ContainsFunc(groupRules, matches)
}

// applyRules calls the rules one by one until one of them makes a decision.
func (d *decider) applyRules(rules []rule) {
	for i := 0; i < len(rules) && d.decidedEvents == nil && !d.component.IsForgotten(); i++ {
		d.applyRule(&rules[i])
	}
}

func (d *decider) applyRule(r *rule) {
	if d.delay = 0; r.delay != nil {
		d.delay = time.Duration(r.delay(d.group))
	}
	if d.group.has(r.since) {
		r.apply(d)
	}
}

// hasLasted reports whether a fault is older than the delay of the rule. Zero means no fault.
func (d *decider) hasLasted(since time.Time) bool {
	return !since.IsZero() && d.deadlinePassed(since.Add(d.delay))
}
