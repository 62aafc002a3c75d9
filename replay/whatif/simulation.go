package whatif

import (
	"strings"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/view"
)

// electionTimeout is the time that a simulation waits for a grant or revoke in
// the journal after the rules have required one. Then it makes its own. It
// applies to managed elections.
const electionTimeout = 5 * time.Second

// simulation acts as a projector on a recorded journal. It applies the records
// of all other writers, and decides by the rules: at the time of each record,
// and when a timeout passes between two records.
type simulation struct {
	view *view.View
	// The view of the unchanged journal up to the current record;
	// read-only.
	recordedView *view.View
	options      Options
	liveness     view.Liveness

	// silences are the recorded silences of candidates that are shorter
	// than staleAfter in the simulated policy.
	silences map[view.Holder]reportedSilence

	// expired has the holders with a lease that has expired in the journal,
	// by component.
	expired map[string]view.Holder

	pendingElections map[string]pendingElection // by group

	// pausedUntil delays the next decision of a group for a second after a
	// decision without effect.
	pausedUntil map[string]time.Time

	// yieldedSessions has the session that was last told to yield in the
	// journal, by component.
	yieldedSessions map[string]string

	unknownEffects map[string]bool // see [Report.Unknown]

	now       time.Time
	decisions []namedDecision // decisions since the previous record
	gapTimes  gapTimes
}

// namedDecision is a decision with the name of its component or group.
type namedDecision struct {
	componentName string
	Decision
}

// reportedSilence is a candidate's silence, as a stale event in the journal
// reports it.
type reportedSilence struct {
	since              time.Time
	lastReportSequence uint64 // sequence of the candidate's last health report
}

// pendingElection is a grant or revoke that the rules require in the
// simulation. The simulation waits until the journal has one too, or until a
// timeout.
type pendingElection struct {
	proposal view.Proposal
	timeout  time.Time
}

func newSimulation(o Options, recorded *view.View) *simulation {
	live := view.Liveness{Stale: map[view.Holder]time.Time{}, Lapsed: map[view.Holder]time.Time{}}
	return &simulation{
		view: view.New(), recordedView: recorded, options: o, liveness: live,
		silences: map[view.Holder]reportedSilence{}, expired: map[string]view.Holder{},
		pendingElections: map[string]pendingElection{}, pausedUntil: map[string]time.Time{}, yieldedSessions: map[string]string{},
		unknownEffects: map[string]bool{},
		gapTimes: gapTimes{
			expired: live.Lapsed, totalGap: map[string]time.Duration{}, lastEnd: map[string]time.Time{},
			openSince: map[string]time.Time{}, withdrawn: map[string]bool{},
		},
	}
}

// advance makes the decisions that are due before a record, and then applies
// the record. The parameter applied tells whether the record had an effect in
// the journal. It returns the decisions since the previous record.
func (p *simulation) advance(r *journal.Record, applied bool) ([]namedDecision, error) {
	p.decisions = p.decisions[:0]
	at := r.Time
	if at.Before(p.now) {
		at = p.now
	}
	for moment, ok := p.nextDecision(); ok && moment.Before(at); moment, ok = p.nextDecision() {
		p.decideAt(moment)
	}
	p.updateExpired(r.Event.Group, r.Event.Component, at)
	adapted := r // an invalid event has no effect
	if r.Err == nil {
		var err error
		if adapted, err = p.adaptRecord(r, applied); err != nil {
			return nil, err
		}
	}
	if adapted != nil {
		p.applyRecord(adapted, at)
	}
	p.decideAt(at)
	return p.decisions, nil
}

// nextDecision returns the next time at which the rules may require a decision
// because a timeout has passed.
func (p *simulation) nextDecision() (at time.Time, ok bool) {
	at, ok = p.view.Wake()
	consider := func(t time.Time) {
		if t.After(p.now) && (!ok || t.Before(at)) {
			at, ok = t, true
		}
	}
	for _, w := range p.pendingElections {
		consider(w.timeout)
	}
	for _, t := range p.pausedUntil {
		consider(t)
	}
	for h, s := range p.silences {
		consider(p.staleAt(h, s))
	}
	return at, ok && at.After(p.now)
}

// staleAt returns the time at which a candidate has been silent for the
// policy's staleAfter.
func (p *simulation) staleAt(h view.Holder, s reportedSilence) time.Time {
	g := p.view.Group(h.Group)
	if g == nil {
		return s.since
	}
	return s.since.Add(time.Duration(g.Policy.Health.StaleAfter))
}

// adaptRecord returns a record in the form that fits the simulation, or nil if
// the simulation ignores it and decides itself.
func (p *simulation) adaptRecord(r *journal.Record, applied bool) (*journal.Record, error) {
	if err := p.startGroup(r); err != nil {
		return nil, err
	}
	g := p.view.Group(r.Event.Group)
	switch d := r.Event.Data.(type) {
	case *journal.Policy:
		return p.adaptPolicy(r, d)
	case *journal.Stale:
		if applied {
			p.noteSilence(g, d)
		}
		return nil, nil
	case *journal.Yield:
		if applied {
			p.yieldedSessions[r.Event.Group+"/"+r.Event.Component] = d.Session
		}
		return nil, nil
	case *journal.Hold, *journal.Alert, *journal.Clear:
		return nil, nil
	case *journal.Release:
		if p.isFromOmittedYield(r, d.Session) {
			return nil, nil
		}
	case *journal.Include:
		return omitDecisions(d.Decision, r), nil
	case *journal.Resume:
		return omitDecisions(d.Decision, r), nil
	case *journal.Grant:
		return p.adaptElection(r, g, d.Decision, applied), nil
	case *journal.Revoke:
		if d.Decision != nil && p.isFromOmittedYield(r, d.Session) {
			return nil, nil
		}
		return p.adaptElection(r, g, d.Decision, applied), nil
	}
	return r, nil
}

// adaptPolicy replaces the policy in a record by the other policy.
func (p *simulation) adaptPolicy(r *journal.Record, d *journal.Policy) (*journal.Record, error) {
	if p.options.Policy == nil || p.options.Group != "" && p.options.Group != r.Event.Group {
		return r, nil
	}
	other := *d
	var err error
	if other.Policy, err = p.options.Policy(d.Policy); err != nil {
		return nil, err
	}
	p.noteUnknown(&d.Policy, &other.Policy)
	return copyWithData(r, &other), nil
}

// noteUnknown notes the effects of the other policy that a journal can't show.
func (p *simulation) noteUnknown(own, other *policy.Policy) {
	switch {
	case own.Election != other.Election:
		p.unknownEffects[OtherElection] = true
	case other.Election == policy.Managed && own.Lease != other.Lease:
		p.unknownEffects[OtherLease] = true
	}
}

// copyWithData returns a copy of a record with other data.
func copyWithData(r *journal.Record, data journal.Data) *journal.Record {
	copied := *r
	copied.Event.Data = data
	return &copied
}

// omitDecisions returns nil for a record by the projector, since the simulation
// makes its own decisions. It returns all other records unchanged.
func omitDecisions(d *journal.Decision, r *journal.Record) *journal.Record {
	if d != nil {
		return nil
	}
	return r
}

// startGroup sets the other policy for a group that the journal mentions for
// the first time.
func (p *simulation) startGroup(r *journal.Record) error {
	name := r.Event.Group
	if p.options.Policy == nil || name == "_" || p.view.Group(name) != nil || p.options.Group != "" && p.options.Group != name {
		return nil
	}
	other, err := p.options.Policy(policy.Default())
	if err != nil {
		return err
	}
	p.applyRecord(copyWithData(r, &journal.Policy{Policy: other, Order: journal.Order{Actor: "whatif", Reason: "another policy"}}), r.Time)
	return nil
}

// isFromOmittedYield reports whether a record exists only because of a recorded
// yield that the simulation did not order. The simulation ignores such a
// record, and the holder continues to lead.
func (p *simulation) isFromOmittedYield(r *journal.Record, session string) bool {
	g := p.view.Group(r.Event.Group)
	if g == nil || g.Policy.Election != policy.Managed || g.Components[r.Event.Component] == nil {
		return false
	}
	t, yielded := g.Components[r.Event.Component].Term, p.yieldedSessions[r.Event.Group+"/"+r.Event.Component]
	return t != nil && t.Session == session && t.Yield == nil && !t.Released && yielded == session
}

// adaptElection changes a recorded grant or revoke of a managed election so
// that it is valid in the simulation. If the other policy has an external
// election, the record becomes one of the external elector.
func (p *simulation) adaptElection(r *journal.Record, g *view.Group, d *journal.Decision, applied bool) *journal.Record {
	if d == nil {
		return r
	}
	if !applied || g == nil {
		return nil
	}
	delete(p.pendingElections, g.Name)
	if g.Policy.Election != policy.Managed {
		return copyWithData(r, withDecision(r.Event.Data, nil))
	}
	epoch, _ := p.view.Projector()
	return copyWithData(r, withDecision(r.Event.Data, &journal.Decision{Projector: epoch, Basis: g.Version, Cause: d.Cause}))
}

// withDecision returns a copy of a grant or revoke with another decision part.
func withDecision(data journal.Data, decision *journal.Decision) journal.Data {
	if grant, ok := data.(*journal.Grant); ok {
		copied := *grant
		copied.Decision = decision
		return &copied
	}
	copied := *data.(*journal.Revoke)
	copied.Decision = decision
	return &copied
}

// noteSilence notes a candidate's silence that the journal reports.
func (p *simulation) noteSilence(g *view.Group, d *journal.Stale) {
	if g == nil {
		return
	}
	if k := g.Candidates[d.Candidate]; k != nil && k.Incarnation == d.Incarnation {
		p.silences[view.Holder{Group: g.Name, Candidate: d.Candidate, Incarnation: d.Incarnation}] = reportedSilence{d.Since, k.Spoke}
	}
}

// updateExpired updates whether the lease of a component's holder has expired
// in the journal.
func (p *simulation) updateExpired(group, component string, now time.Time) {
	g := p.recordedView.Group(group)
	if g == nil || g.Components[component] == nil {
		return
	}
	c := g.Components[component]
	since := replay.LeaseExpiredSince(g, c)
	if since.IsZero() && len(p.expired) == 0 {
		return
	}
	name := g.Name + "/" + c.Name
	h, known := p.expired[name]
	switch {
	case since.IsZero() == !known:
		return
	case known:
		delete(p.expired, name)
		delete(p.liveness.Lapsed, h)
	default:
		h = view.Holder{Group: g.Name, Candidate: c.Term.Candidate, Incarnation: c.Term.Incarnation}
		p.expired[name], p.liveness.Lapsed[h] = h, since
	}
	p.view.Requeue(h.Group, h.Candidate)
	if own := p.view.Group(group); own != nil && own.Components[component] != nil {
		p.gapTimes.updateComponent(own, own.Components[component], now)
	}
}

// applyRecord applies a record to the simulated view. It returns false if the
// record has no effect.
func (p *simulation) applyRecord(r *journal.Record, now time.Time) bool {
	result := p.view.Apply(r)
	if result.Verdict != view.Applied {
		return false
	}
	p.gapTimes.updateAfter(r, result, p.view.Time())
	if d := comparableDecision(&r.Event, result); d != nil {
		d.After, d.Time = r.Sequence, now
		p.decisions = append(p.decisions, *d)
	}
	return true
}

// decideAt makes all decisions that the rules require at a time.
func (p *simulation) decideAt(now time.Time) {
	p.now = now
	p.markStale()
	for name, until := range p.pausedUntil {
		if !until.After(now) {
			delete(p.pausedUntil, name)
		}
	}
	p.carryOutOverdue()
	for {
		all := p.view.Decide(now, p.liveness, p.isBusy)
		if len(all) == 0 {
			return
		}
		for _, proposal := range all {
			p.handleProposal(&proposal, now)
		}
	}
}

// handleProposal carries out a decision that the rules require. If the journal
// may have the same decision a little later, it waits for that one instead. The
// timeout of this wait does not start again with a new proposal for the same
// group.
func (p *simulation) handleProposal(proposal *view.Proposal, now time.Time) {
	recorded := p.recordedView.Group(proposal.Group)
	if !isElection(proposal) || recorded == nil || recorded.Policy.Election != policy.Managed {
		p.carryOut(proposal)
		return
	}
	until := now.Add(electionTimeout)
	if w, pending := p.pendingElections[proposal.Group]; pending {
		until = w.timeout
	}
	p.pendingElections[proposal.Group] = pendingElection{*proposal, until}
}

// markStale marks candidates as silent after the policy's staleAfter.
func (p *simulation) markStale() {
	for h, s := range p.silences {
		g := p.view.Group(h.Group)
		k := g.Candidates[h.Candidate]
		ended := k == nil || k.Incarnation != h.Incarnation || k.Spoke != s.lastReportSequence || k.Silent != nil
		_, isStale := p.liveness.Stale[h]
		switch {
		case ended:
			delete(p.silences, h)
			delete(p.liveness.Stale, h)
		case !isStale && !p.staleAt(h, s).After(p.now):
			p.liveness.Stale[h] = s.since
			p.view.Requeue(h.Group, h.Candidate)
		}
	}
}

// isBusy reports whether a group can't decide now, because it waits for an
// election or after a decision without effect.
func (p *simulation) isBusy(group string) bool {
	w, pending := p.pendingElections[group]
	_, paused := p.pausedUntil[group]
	return pending && w.proposal.Basis == p.view.Group(group).Version || paused
}

func isElection(proposal *view.Proposal) bool {
	switch proposal.Data[0].(type) {
	case *journal.Grant, *journal.Revoke:
		return true
	}
	return false
}

// carryOutOverdue carries out the elections that the journal does not have in
// time, unless the group has changed since.
func (p *simulation) carryOutOverdue() {
	for name, w := range p.pendingElections {
		if w.timeout.After(p.now) {
			continue
		}
		delete(p.pendingElections, name)
		if p.view.Group(name).Version == w.proposal.Basis {
			p.carryOut(&w.proposal)
		}
	}
}

// carryOut applies a decision at once, as if the log had stored it.
func (p *simulation) carryOut(proposal *view.Proposal) {
	epoch, instance := p.view.Projector()
	for _, e := range proposal.Events("projector/"+instance, epoch, p.now) {
		if !p.applyRecord(&journal.Record{Sequence: p.view.Sequence(), Time: p.now, Event: e}, p.now) {
			p.pausedUntil[proposal.Group] = p.now.Add(time.Second)
			return
		}
	}
}

// finish adds the gaps that have not ended.
func (p *simulation) finish() { p.gapTimes.finish(p.view, p.now) }

// yieldIgnored is the name of an alert that is not compared. It depends on the
// holder's reaction to a yield, which is unknown if only the simulation ordered
// the yield.
const yieldIgnored = "YieldIgnored"

// comparableDecision returns the decision in a record. It returns nil if the
// record has no effect, or if its kind is not compared. A stale is not
// compared, since it reports an observation.
func comparableDecision(e *journal.Event, result view.Result) *namedDecision {
	if result.Group == nil || result.Verdict != view.Applied {
		return nil
	}
	d := Decision{Kind: e.Data.Kind()}
	switch x := e.Data.(type) {
	case *journal.Yield:
		d.Subject, d.Reason = result.Component.Term.Candidate, x.Reason
		d.To = x.To
	case *journal.Hold:
		d.Subject, d.Reason = result.Component.Term.Candidate, x.Reason
	case *journal.Alert:
		if x.Name == yieldIgnored {
			return nil
		}
		d.Subject, d.Reason = x.Name, x.Reason
	case *journal.Clear:
		if x.Name == yieldIgnored {
			return nil
		}
		d.Subject, d.Reason = x.Name, x.Reason
	case *journal.Grant:
		if x.Decision == nil {
			return nil
		}
		d.Subject = x.Candidate
	case *journal.Revoke:
		if x.Decision == nil {
			return nil
		}
		d.Subject, d.Reason = x.Candidate, x.Reason
	default:
		return nil
	}
	return &namedDecision{strings.TrimSuffix(e.Group+"/"+e.Component, "/"), d}
}
