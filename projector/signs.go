package projector

import (
	"cmp"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/journal/alive"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// Heartbeats and renewals are not in the journal, so the next instance could not date a death just before
// a takeover. The active instance therefore saves one time for all leaders that are punctual, and the last
// sign of life of each that is overdue (rule Outage).

// maxOverdue limits the saved signs. Further overdue leaders set back the time for all.
const maxOverdue = 200

// savedSigns is what the instance before has saved. It is zero if nothing is known.
type savedSigns struct {
	allHeard time.Time
	overdue  []observer.LastSign // the oldest first
}

// of returns the last saved sign of a candidate that led at the time.
func (s *savedSigns) of(group, candidate string) time.Time {
	for i := range s.overdue {
		if sign := &s.overdue[i]; sign.Group == group && sign.Candidate == candidate {
			return sign.At
		}
	}
	return s.allHeard
}

// overdueIn returns the last sign of a component's leader if that was overdue, and otherwise zero.
func (s *savedSigns) overdueIn(group, component string) time.Time {
	for i := range s.overdue {
		if sign := &s.overdue[i]; sign.Group == group && sign.Component == component {
			return sign.At
		}
	}
	return time.Time{}
}

// signBeforeOutage returns the last time at which a candidate with heartbeats is known to have run before this instance acted.
func (l *lapseTracker) signBeforeOutage(g *view.Group, candidate string) time.Time {
	if k := g.Candidates[candidate]; k != nil && (k.SendsHeartbeats || g.Policy.Election == policy.Managed) && k.Joined < l.outage.takeover {
		return l.saved.of(g.Name, candidate)
	}
	return time.Time{}
}

// signOfReplaced returns the saved sign of a holder whose name a new process has just taken, or zero.
// A process that has reported for longer may be the new agent of a service that has kept its lock.
func (l *lapseTracker) signOfReplaced(g *view.Group, t *view.Term) time.Time {
	k, started := g.Candidates[t.Candidate], l.proofOf(g.Reporter(t)).resumedAt
	isNew := started.IsZero() || l.clock.own.Sub(started) < time.Duration(g.Policy.Health.StaleAfter)
	if k != nil && k.SendsHeartbeats && k.Incarnation != t.Incarnation && t.Granted < l.outage.takeover && isNew {
		return l.saved.of(g.Name, k.Name)
	}
	return time.Time{}
}

// signAroundOutage is for a holder of which this instance has seen at most one heartbeat. That may be
// an old one, so it counts by the time at which it was stored.
func (l *lapseTracker) signAroundOutage(g *view.Group, h view.Holder) time.Time {
	sign := l.signBeforeOutage(g, h.Candidate)
	if r := l.renewals[alive.Key{Group: h.Group, Candidate: h.Candidate}]; !sign.IsZero() && r.proof.incarnation == h.Incarnation {
		return laterTime(sign, r.stored)
	}
	return sign
}

// lockGuard is a guarded [Target] whose watch sees the renewals of the lock.
type lockGuard interface {
	LastRenewal(component string) time.Time
}

// lastSign returns the last time at which a component's leader is known to have run. It is
// zero if the leader sends no signs of life, or if the journal already tells that they have ended.
func (p *Projector) lastSign(g *view.Group, c *view.Component) time.Time {
	t := c.Term
	if state, _ := g.Availability(c); state != view.Led || t == nil {
		return time.Time{}
	}
	if k := g.Candidates[t.Candidate]; k != nil && (k.SendsHeartbeats || g.Policy.Election == policy.Managed) {
		return laterTime(p.core.lapses.provenUntil(g.Reporter(t)), t.Since)
	}
	sign := g.LastRepeat(c)
	for name := range c.Targets {
		target, _ := p.guardedTargets.Load(targetKey{g.Name, name})
		if guard, ok := target.(lockGuard); ok {
			sign = laterTime(sign, guard.LastRenewal(c.Name))
		}
	}
	return sign
}

// signsAtOnce takes a few milliseconds, for which records and elections have to wait.
const signsAtOnce = 500

// collectSigns completes the position of the active instance. The caller must hold p.mu for reading, and
// collectSigns lets go of it in between. It returns false if the instance has stepped down or taken over meanwhile.
func (p *Projector) collectSigns(position *observer.Position) bool {
	wasActive, takeover, seen := p.core.Active(), p.core.takeoverSequence, 0
	allHeard := position.At
	var overdue []observer.LastSign
	for _, g := range p.core.view.Groups() {
		due := position.At.Add(-time.Duration(g.Policy.Lease.RenewEvery) - maxLateness)
		for _, c := range g.Components {
			if seen++; seen%signsAtOnce == 0 {
				p.mu.RUnlock()
				p.mu.RLock() // after a writer that waits
			}
			switch t, at := c.Term, p.lastSign(g, c); {
			case at.IsZero():
			case at.Before(due):
				overdue = append(overdue, observer.LastSign{
					Group: g.Name, Component: c.Name, Candidate: t.Candidate, Incarnation: t.Incarnation, Granted: t.Granted, At: at.UTC(),
				})
			case at.Before(allHeard):
				allHeard = at
			}
		}
	}
	overdue = append(overdue, p.core.lapses.signsOfSuperseded()...)
	slices.SortFunc(overdue, func(a, b observer.LastSign) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Granted, b.Granted)) })
	if len(overdue) > maxOverdue && overdue[maxOverdue].At.Before(allHeard) {
		allHeard = overdue[maxOverdue].At
	}
	position.AllHeard, position.Overdue = allHeard.UTC(), overdue[:min(len(overdue), maxOverdue)]
	return p.core.Active() == wasActive && p.core.takeoverSequence == takeover
}

// signsOfSuperseded returns the signs of former leaders whose death this instance has yet to record.
func (l *lapseTracker) signsOfSuperseded() (signs []observer.LastSign) {
	for i := range l.superseded {
		t := &l.superseded[i]
		if at := l.silentSince(t); !at.IsZero() {
			signs = append(signs, observer.LastSign{
				Group: t.holder.Group, Component: t.component, Candidate: t.holder.Candidate, Incarnation: t.holder.Incarnation,
				Granted: t.granted, At: at.UTC(),
			})
		}
	}
	return signs
}

// resumeSuperseded takes up the former leaders whose death the instance before has not recorded.
func (l *lapseTracker) resumeSuperseded() {
	for _, sign := range l.saved.overdue {
		g, c := l.view.Group(sign.Group), l.view.Component(sign.Group, sign.Component)
		if c == nil || g.Policy.Election == policy.Managed {
			continue
		}
		if s := c.SupersededAfter(sign.At); s != nil && s.Granted == sign.Granted {
			interval := time.Duration(g.Policy.Lease.RenewEvery)
			l.awaitSilence(&supersededTerm{
				holder:    view.Holder{Group: g.Name, Candidate: sign.Candidate, Incarnation: sign.Incarnation},
				component: c.Name, granted: s.Granted, began: s.Period().Since, interval: interval,
				lastSign: sign.At, until: s.Period().Until, dueAt: l.clock.own.Add(2 * interval),
			})
		}
	}
}
