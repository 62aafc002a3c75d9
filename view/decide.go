package view

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"github.com/leadership-journal/journald/journal"
)

// Proposal is a decision about one component or group. It has one event, or two
// events that must be stored in one batch. It is void if the version of the
// group is no longer Basis.
type Proposal struct {
	Group     string
	Component string // empty if the decision is about the group itself
	Basis     uint64
	Cause     []uint64 // sequences of the records that led to the decision
	Data      []journal.Data

	// sequence of the operator's transfer that replaces an open yield; 0:
	// none
	replacedTransfer uint64
}

// Decide returns the decisions that are due, at most one for each group,
// because the next one depends on the effect of the first.
//
// It skips a group if the function busy returns true for it. This must be so
// while the last decision about the group is not in the journal yet.
//
// The parameter now is the time by the log's clock: the time of the newest
// record, plus the time since its arrival. It must never decrease. The
// parameter live has the expired leases and silent candidates. Call
// [View.Requeue] when it changes.
//
// Decide examines only the components that have changed, or for which a timeout
// has passed. It returns the same decision again until a record makes it
// unnecessary.
func (v *View) Decide(now time.Time, live Liveness, busy func(group string) bool) []Proposal {
	v.queue.addExpired(now)
	var all []Proposal
	for _, g := range v.queue.ready(busy) {
		if p := v.decideGroup(g, now, live); p != nil {
			all = append(all, *p)
		}
	}
	return all
}

// Wake returns the next time at which Decide may return a decision without a
// new record. If there is none, ok is false.
func (v *View) Wake() (at time.Time, ok bool) {
	if v.queue.timers.Len() == 0 {
		return time.Time{}, false
	}
	return v.queue.timers.First().at, true
}

// RequeueGroup makes the next Decide examine a group with all its components.
// Use it if a decision could not be stored.
func (v *View) RequeueGroup(group string) {
	g := v.groups[group]
	if g == nil {
		return
	}
	v.queue.add(g, nil)
	for _, c := range g.Components {
		v.queue.add(g, c)
	}
}

// decideGroup returns the first decision about a group or one of its
// components, or nil.
func (v *View) decideGroup(g *Group, now time.Time, live Liveness) *Proposal {
	for c, ok := g.queue.next(); ok; c, ok = g.queue.next() {
		d := decider{group: g, component: c, now: now, liveness: live}
		if c == nil {
			d.applyRules(groupRules())
		} else {
			d.applyRules(componentRules(g.rulesVersion))
		}
		if d.data != nil {
			return d.proposal()
		}
		v.queue.done(g, c, d.nextEvaluation)
	}
	return nil
}

// decider applies the rules to one component, or to a group if component is
// nil.
type decider struct {
	group     *Group
	component *Component
	now       time.Time
	liveness  Liveness

	// The decision; there is one if data is not empty.

	data             []journal.Data
	cause            []uint64
	replacedTransfer uint64 // as in Proposal

	// nextEvaluation is the next time at which the rules may give another
	// result without a new record. Zero means never.
	nextEvaluation time.Time
}

func (d *decider) proposal() *Proposal {
	p := &Proposal{Group: d.group.Name, Basis: d.group.Version, Cause: d.cause, Data: d.data, replacedTransfer: d.replacedTransfer}
	if d.component != nil {
		p.Component = d.component.Name
	}
	return p
}

// Proposals returns the decisions of all rules at a time. Decide returns only
// the first one. Use it to verify past decisions: it looks at the component
// even if nothing has changed. If c is nil, it returns the decisions about the
// group itself.
func (g *Group) Proposals(c *Component, now time.Time, live Liveness) []Proposal {
	rules := componentRules(g.rulesVersion)
	if c == nil {
		rules = groupRules()
	}
	var all []Proposal
	for _, rule := range rules {
		d := decider{group: g, component: c, now: now, liveness: live}
		if rule(&d); d.data != nil {
			all = append(all, *d.proposal())
		}
	}
	return all
}

// applyRules calls the rules one by one until one of them makes a decision.
func (d *decider) applyRules(rules []func(*decider)) {
	for _, rule := range rules {
		if rule(d); d.data != nil {
			return
		}
	}
}

// groupRules returns the rules for a group, in the order in which they are
// applied.
func groupRules() []func(*decider) {
	return []func(*decider){(*decider).expireOrders, (*decider).candidateSilent, (*decider).observersSilent}
}

// componentRules returns the rules for a component, in the order in which they
// are applied. They depend on the version that the last takeover states, see
// [Rules].
func componentRules(version int) []func(*decider) {
	rules := []func(*decider){
		(*decider).managedElection, (*decider).yieldRules, (*decider).clearYieldBlocked, (*decider).leaderSilent, (*decider).noLeader,
		(*decider).grantedUnconfirmed, (*decider).leaderFlapping, (*decider).overlappingTerms, (*decider).publishedDrift,
		(*decider).targetFailing, (*decider).soleUnhealthy,
	}
	if version > 1 {
		rules = append(rules, (*decider).systemStopped, (*decider).leaderUnpublished, (*decider).yieldIgnored)
	}
	return rules
}

// expireOrders ends a pause or an exclusion when its time is over (rule
// OrderExpiry).
func (d *decider) expireOrders() {
	if d.group.Paused && !d.group.PausedTill.IsZero() && d.hasPassed(d.group.PausedTill) {
		order := expiryOrder("the pause was until " + formatTime(d.group.PausedTill))
		d.data = []journal.Data{&journal.Resume{Order: order, Decision: &journal.Decision{}}}
		return
	}
	var expired *Candidate
	for _, k := range d.group.Candidates {
		if k.Excluded && !k.ExcludedUntil.IsZero() && d.hasPassed(k.ExcludedUntil) && (expired == nil || k.Name < expired.Name) {
			expired = k
		}
	}
	if expired != nil {
		order := expiryOrder("the exclusion was until " + formatTime(expired.ExcludedUntil))
		d.data = []journal.Data{&journal.Include{Candidate: expired.Name, Order: order, Decision: &journal.Decision{}}}
	}
}

func expiryOrder(reason string) journal.Order {
	return journal.Order{Actor: "journald", Reason: reason}
}

// Names of the alerts.
const (
	alertNoLeader           = "NoLeader"
	alertGrantedUnconfirmed = "GrantedUnconfirmed"
	alertLeaderFlapping     = "LeaderFlapping"
	alertOverlappingTerms   = "OverlappingTerms"
	alertPublishedDrift     = "PublishedDrift"
	alertTargetFailing      = "TargetFailing"
	alertYieldBlocked       = "YieldBlocked"
	alertLeaderSilent       = "LeaderSilent"
	alertObserversSilent    = "ObserversSilent"
	alertSoleUnhealthy      = "SoleUnhealthy"
	alertLeaderUnpublished  = "LeaderUnpublished"
	alertYieldIgnored       = "YieldIgnored"
)

// noLeader raises or clears the alert NoLeader. After a takeover it is unknown
// for a while whether the holder renews its lease. Until then the alert stays.
func (d *decider) noLeader() {
	since := d.component.LeaderlessSince
	if d.component.Term != nil && d.component.needsLeader() {
		if lapsed := d.leaseExpiredSince(); since.IsZero() || !lapsed.IsZero() && lapsed.Before(since) {
			since = lapsed
		}
	}
	if !d.group.UnobservedSince(d.component).IsZero() {
		return // somebody may lead
	}
	if !since.IsZero() {
		since = maxTime(since, d.group.lastUnknown(d.component))
	}
	if !since.IsZero() && d.hasPassed(since.Add(time.Duration(d.group.Policy.LeaderlessAfter))) {
		d.raiseAlert(alertNoLeader, d.component.leadershipLostBy(), func() string { return "nobody has led since " + formatTime(since) })
		return
	}
	i := slices.IndexFunc(d.component.Alerts, func(a Alert) bool { return a.Name == alertNoLeader })
	if i < 0 {
		return
	}
	switch raised := &d.component.Alerts[i]; {
	case since.IsZero() && (d.component.Epoch > raised.Sequence || d.isLeaseRenewed()):
		d.clearAlert(alertNoLeader, "somebody leads, or nobody is there to", 0)
	case since.IsZero(): // it is unknown whether the holder renews its lease
	case d.component.Epoch > raised.Sequence:
		d.clearAlert(alertNoLeader, "somebody led in between", d.component.Epoch)
	case since.Before(raised.Since), since.Equal(raised.Since) && d.group.rulesVersion < 2:
		d.clearAlert(alertNoLeader, "the policy allows for more time", 0)
	}
}

// grantedUnconfirmed raises or clears the alert GrantedUnconfirmed. In a
// managed group, rule ConfirmTimeout may replace the holder in addition.
func (d *decider) grantedUnconfirmed() {
	t := d.component.Term
	// An observer confirms in the batch of its grant, which may be backdated.
	if t == nil || t.Confirmed || d.component.FromObserver() {
		d.clearAlert(alertGrantedUnconfirmed, "the term is confirmed, or over", 0)
	} else if d.hasPassed(t.Since.Add(time.Duration(d.group.Policy.ConfirmWithin))) {
		d.raiseAlert(alertGrantedUnconfirmed, t.Epoch, func() string {
			return t.Candidate + " was granted leadership and has not confirmed since " + formatTime(t.Since)
		})
	} else {
		d.clearAlert(alertGrantedUnconfirmed, "a newer term has not waited for so long", t.Epoch)
	}
}

// leaderFlapping raises or clears the alert LeaderFlapping.
func (d *decider) leaderFlapping() {
	n := len(d.component.Terms) - d.group.Policy.Flapping - 1
	if n >= 0 && !d.hasPassed(d.component.Terms[n].time().Add(time.Duration(d.group.Policy.Health.Window))) {
		d.raiseAlert(alertLeaderFlapping, d.component.Epoch, func() string {
			return fmt.Sprintf("more than %d terms within %s", d.group.Policy.Flapping, d.group.Policy.Health.Window)
		})
		return
	}
	d.clearAlert(alertLeaderFlapping, "no more terms than are tolerated", d.component.Epoch)
}

// overlappingTerms raises or clears the alert OverlappingTerms.
func (d *decider) overlappingTerms() {
	for _, o := range d.component.handoverState().Overlaps {
		if !d.hasPassed(o.Since.Add(time.Duration(d.group.Policy.Health.Window))) {
			d.raiseAlert(alertOverlappingTerms, d.component.Epoch, func() string {
				return "session " + o.Session + " was superseded by another holder's and never revoked"
			})
			return
		}
	}
	d.clearAlert(alertOverlappingTerms, "the older session was revoked, or is long past", 0)
}

// driftTimeout is the time after which a wrong target raises PublishedDrift,
// and a right one clears it.
const driftTimeout = time.Minute

// publishedDrift raises the alert PublishedDrift when a target has been wrong
// for a minute, or was changed by others three times within the policy's
// window. It clears the alert when the target has been right for a minute.
func (d *decider) publishedDrift() {
	lockDrift, lockDiffers := d.lockDrift()
	if lockDrift != "" {
		d.raiseAlert(alertPublishedDrift, d.component.observedLock().Sequence, func() string { return lockDrift })
		return
	}
	allInSync, drifted := !lockDiffers, ""
	for i := range d.group.Targets {
		name := d.group.Targets[i].Name
		t := d.component.Targets[name]
		if t == nil || d.group.rulesVersion > 1 && d.group.Targets[i].Guarded && t.Entry == nil {
			continue // see rule LeaderUnpublished
		}
		if !t.OutSince.IsZero() {
			allInSync = false
		} else if !t.SyncSince.IsZero() && isActive(d.component.Alerts, alertPublishedDrift) && !d.hasPassed(t.SyncSince.Add(driftTimeout)) {
			allInSync = false
		}
		if drifted == "" && d.hasDrifted(t) {
			drifted = name
		}
	}
	if allInSync {
		d.clearAlert(alertPublishedDrift, "every target has been in sync for "+driftTimeout.String(), d.intentSequence())
	}
	if drifted != "" {
		d.raiseAlert(alertPublishedDrift, d.intentSequence(), func() string { return d.driftReason(drifted) })
	}
}

// hasDrifted reports whether a target has been wrong for too long, or was
// changed by others too often.
func (d *decider) hasDrifted(t *Target) bool {
	if !t.OutSince.IsZero() && d.hasPassed(t.OutSince.Add(driftTimeout)) {
		return true
	}
	return len(t.Drifts) == maxDrifts && d.now.Sub(t.Drifts[0].time()) < time.Duration(d.group.Policy.Health.Window)
}

func (d *decider) driftReason(target string) string {
	if t := d.component.Targets[target]; !t.OutSince.IsZero() && d.hasPassed(t.OutSince.Add(driftTimeout)) {
		return fmt.Sprintf("%s has been out of sync since %s", target, formatTime(t.OutSince))
	}
	return fmt.Sprintf("%s was changed by others %d times within %s", target, maxDrifts, d.group.Policy.Health.Window)
}

// targetFailing raises or clears the alert TargetFailing.
func (d *decider) targetFailing() {
	for i := range d.group.Targets {
		name := d.group.Targets[i].Name
		if t := d.component.Targets[name]; t != nil && t.Due && t.Permanent {
			d.raiseAlert(alertTargetFailing, d.intentSequence(), func() string { return name + ": " + t.Error })
			return
		}
	}
	d.clearAlert(alertTargetFailing, "no target refuses the write any more", d.intentSequence())
}

// intentSequence returns the sequence of the record that set the leader info,
// or the epoch if there is none.
func (d *decider) intentSequence() uint64 {
	if d.component.Intent == nil {
		return d.component.Epoch
	}
	return d.component.Intent.Sequence
}

// raiseAlert decides to raise an alert, unless it is active already.
func (d *decider) raiseAlert(name string, cause uint64, reason func() string) {
	if !isActive(d.alerts(), name) {
		d.data, d.cause = []journal.Data{&journal.Alert{Name: name, Reason: reason()}}, causesOf(cause)
	}
}

// clearAlert decides to clear an alert, if it is active.
func (d *decider) clearAlert(name, reason string, cause uint64) {
	if isActive(d.alerts(), name) {
		d.data, d.cause = []journal.Data{&journal.Clear{Name: name, Reason: reason}}, causesOf(cause)
	}
}

// alerts returns the active alerts of the component, or of the group if there
// is no component.
func (d *decider) alerts() []Alert {
	if d.component == nil {
		return d.group.Alerts
	}
	return d.component.Alerts
}

func causesOf(sequence uint64) []uint64 {
	if sequence == 0 {
		return nil
	}
	return []uint64{sequence}
}

// hasPassed reports whether a time has come. If not, the rules will be applied
// again at that time.
func (d *decider) hasPassed(at time.Time) bool {
	if !at.After(d.now) {
		return true
	}
	if d.nextEvaluation.IsZero() || at.Before(d.nextEvaluation) {
		d.nextEvaluation = at
	}
	return false
}

// Events returns the decision as the events that a projector must store. The
// second event is based on the group's version after the first (rule
// PairedDecision).
//
// The ids of the events depend only on their content and the projector's epoch
// (rule DecisionId). So if a projector makes the same decision twice, the log
// stores it once. Another projector gets other ids, and the log does not take
// its decision for a repeated one.
func (p *Proposal) Events(source string, projector uint64, at time.Time) []journal.Event {
	all := make([]journal.Event, 0, len(p.Data))
	for i, data := range p.Data {
		d := journal.Decision{Projector: projector, Basis: p.Basis + uint64(i), Cause: p.Cause}
		about := setDecision(data, d)
		all = append(all, journal.Event{
			ID: p.id(data.Kind(), about, d), Source: source,
			Group: p.Group, Component: p.Component, Time: at, Data: data,
		})
	}
	return all
}

// setDecision puts the decision part into an event. It returns the text that
// distinguishes the event from other decisions of the same kind, for its id.
func setDecision(data journal.Data, d journal.Decision) string {
	switch e := data.(type) {
	case *journal.Alert:
		e.Decision = d
		return e.Name
	case *journal.Clear:
		e.Decision = d
		return e.Name
	case *journal.Yield:
		e.Decision = d
		return e.Session
	case *journal.Hold:
		e.Decision = d
		return e.Session
	case *journal.Stale:
		e.Decision = d
		return e.Candidate + "/" + e.Incarnation
	case *journal.Grant:
		e.Decision = &d
		return e.Session
	case *journal.Revoke:
		e.Decision = &d
		return e.Session
	case *journal.Include:
		e.Decision = &d
		return e.Candidate
	case *journal.Resume:
		e.Decision = &d
	case *journal.Policy:
		e.Decision = &d
	}
	return ""
}

// id returns the id of a decision's event. If a yield replaces another one, the
// version of the group stays the same. So the id also contains the operator's
// transfer.
func (p *Proposal) id(kind, about string, d journal.Decision) string {
	if p.replacedTransfer != 0 {
		about = fmt.Sprintf("%s\x00%d", about, p.replacedTransfer)
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%s\x00%s\x00%s\x00%s\x00%d\x00%d", kind, p.Group, p.Component, about, d.Basis, d.Projector))
	return kind + "-" + hex.EncodeToString(sum[:16])
}

func formatTime(t time.Time) string { return t.Format(time.RFC3339) }
