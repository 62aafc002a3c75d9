package model

import (
	"cmp"
	"slices"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// candidate is a process that may lead. It keeps its name across restarts, and
// each run is a new incarnation that has to join and prove its health again.
//
// The methods in this file model the rules under "Candidates" in
// docs/internals/rules.md. Those that apply an event return its verdict.
type candidate struct {
	name                 string
	incarnation          string
	joinSequence         uint64 // sequence of its join, or 0 if it is not a member
	lastJoinSequence     uint64 // a member may join again
	joinedAt             time.Time
	leaveSequence        uint64
	hasLeft              bool
	components           []string
	priority             int
	excluded             bool
	excludedUntil        time.Time
	checks               map[string]*healthCheck
	health               string // overall health: "pass", "fail", or "" if unknown
	lastReportSequence   uint64 // sequence of its latest join or health report
	leaseExpirySequence  uint64 // the journal's last sequence when its lease expired
	absence              absence
	silentSince          time.Time // zero unless it has stopped reporting
	startedAt            time.Time // of its incarnation
	hasFailed            bool      // since its last recovery
	recoverySequence     uint64
	recoveredAt          time.Time
	usedAt               time.Time
	heldDown             *holdDown
	strikes              strikes
	stopWithin           policy.Duration
	replacedIncarnations map[string]bool // older incarnations
	predecessor          string          // the last of them
	hadChecks            bool            // that one
}

// healthCheck is the state of one health check of a candidate.
type healthCheck struct {
	lastRun       uint64 // number of the latest run
	fails, passes int    // consecutive results
	lastFailure   uint64 // sequence of the latest failed run
	lastRunFailed bool   // the latest run failed
}

// holdDown is the waiting period before a former leader may lead again.
type holdDown struct {
	since                 time.Time
	endsWithoutHealthPass bool // waiting is enough; it need not pass its checks
	passedHealthChecks    bool // it has passed its checks since
}

// candidate returns the named candidate, and creates it if necessary.
func (m *Model) candidate(name string) *candidate {
	k := m.candidates[name]
	if k == nil {
		k = &candidate{name: name, checks: map[string]*healthCheck{}, replacedIncarnations: map[string]bool{}}
		m.candidates[name] = k
	}
	return k
}

// process returns the candidate's current incarnation.
func (k *candidate) process() Process {
	return Process{Candidate: k.name, Incarnation: k.incarnation}
}

func (k *candidate) joinedFor(component string) bool {
	return k.joinSequence != 0 && slices.Contains(k.components, component)
}

// candidatesFor returns the candidates that have joined for a component.
func (m *Model) candidatesFor(c *component) (candidates []*candidate) {
	for _, k := range m.candidates {
		if k.joinedFor(c.name) {
			candidates = append(candidates, k)
		}
	}
	if len(candidates) > 0 || c.term == nil || m.isManaged() {
		return candidates
	}

	// In an external election, a component that nobody has joined for borrows
	// the candidates of its holder's first component.
	holder := m.candidate(c.term.Candidate)
	if holder.joinSequence == 0 {
		return nil
	}
	first := m.component(holder.components[0])
	if first == c || first.term == nil || first.term.Candidate != holder.name {
		return nil
	}
	return m.candidatesFor(first)
}

// lastHealthRunFailed reports whether the last run of a check failed.
func (k *candidate) lastHealthRunFailed() bool {
	for _, c := range k.checks {
		if c.lastRunFailed {
			return true
		}
	}
	return false
}

// isHealthy reports whether a candidate passes its checks.
func (k *candidate) isHealthy() bool { return k.health == "pass" && !k.lastHealthRunFailed() }

// isHolderOf reports whether a candidate holds or held a term.
func (k *candidate) isHolderOf(t *term) bool { return t.Candidate == k.name }

// join adds a candidate to the group, or updates it (rule Join).
func (m *Model) join(d *journal.Join) string {
	k := m.candidate(d.Candidate)
	if k.replacedIncarnations[d.Incarnation] {
		return "stale"
	}
	for _, name := range d.Components {
		m.component(name).reopen()
	}
	if k.joinSequence == 0 || k.absence.Departed {
		k.joinedAt = m.now
	}
	m.passTerms(k, d)
	switch {
	case k.incarnation != d.Incarnation:
		// This is a new process, so the state of the previous one is discarded.
		if k.incarnation != "" {
			k.replacedIncarnations[k.incarnation] = true
			k.predecessor, k.hadChecks = k.incarnation, len(k.checks) > 0
		}
		k.incarnation, k.startedAt = d.Incarnation, m.now
		k.hasLeft = false
		k.joinSequence = m.sequence
		k.checks = map[string]*healthCheck{}
		k.health = ""
		k.heldDown = nil
		k.silentSince = time.Time{}
		for _, c := range m.components {
			c.overlappingTerms = slices.DeleteFunc(c.overlappingTerms, k.isHolderOf)
		}
	case k.joinSequence == 0:
		k.joinSequence = m.sequence
		k.hasLeft = false
	}
	k.lastJoinSequence = m.sequence

	// By joining, a candidate shows that it has stopped its superseded terms.
	for _, c := range m.components {
		c.unreleasedTerms = slices.DeleteFunc(c.unreleasedTerms, k.isHolderOf)
		if t := c.term; t != nil {
			t.isDisowned = t.Process == k.process() || (t.isDisowned && !k.isHolderOf(t))
		}
	}
	k.components = d.Components
	k.priority, k.stopWithin = d.Priority, d.StopWithin
	for _, name := range d.Components {
		m.component(name)
	}
	k.noteReport(m)
	return "applied"
}

// anyOpenTerm reports whether any open term satisfies match.
func (m *Model) anyOpenTerm(match func(*term) bool) bool {
	for _, c := range m.components {
		if c.term != nil && match(c.term) {
			return true
		}
	}
	return false
}

// noteReport records a join or a health report. Unless the candidate is leading,
// this also counts as a heartbeat.
func (k *candidate) noteReport(m *Model) {
	p := k.process()
	if !m.anyOpenTerm(func(t *term) bool { return t.Process == p && !t.released }) {
		m.lastContact[p] = m.now
	}
	k.lastReportSequence, k.absence = m.sequence, absence{}
	m.lastReport[p] = m.now
}

// leave removes a candidate from the group (rule Leave). In a managed group
// this releases its terms.
func (m *Model) leave(d *journal.Leave) string {
	k := m.candidate(d.Candidate)
	if k.incarnation != d.Incarnation || k.joinSequence == 0 {
		return "stale"
	}

	k.joinSequence = 0
	k.hasLeft, k.leaveSequence = true, m.sequence
	if !journal.IsFailure(d.Reason) && m.policy.Balance == policy.Even {
		m.lastLeaveAt = m.now
	}
	p := k.process()
	for _, c := range m.components {
		delete(c.failedToConfirm, p)
		if t := c.lastEndedTerm; t != nil && k.isHolderOf(t) && slices.Contains(k.components, c.name) {
			m.noteOvertakenStop(c, t, d.Reason)
		}
		if t := c.term; t != nil && k.isHolderOf(t) && !m.isOfNamesake(t, k) {
			t.stop(m.now)
		}
		if t := c.term; t != nil && t.Process == p {
			t.released = t.released || m.isManaged()
			m.noteStop(c, d.Reason)
			c.loss.isOrderly = !c.loss.isLapse && !c.loss.isFailure && !c.loss.isLost
		}
	}
	return "applied"
}

// applyHealthRun counts a run of a health check, and updates the candidate's
// overall health (rule HealthRank).
func (m *Model) applyHealthRun(d *journal.Health) string {
	k := m.candidate(d.Candidate)
	if k.incarnation != d.Incarnation {
		k.hadChecks = k.hadChecks || d.Incarnation == k.predecessor
		return "stale"
	}
	c := k.checks[d.Check]
	if c == nil {
		c = &healthCheck{}
		k.checks[d.Check] = c
	}
	if d.Run <= c.lastRun {
		return "stale"
	}

	k.noteReport(m)
	k.silentSince = time.Time{}
	c.lastRun = d.Run
	c.lastRunFailed = d.Status == "fail"
	if c.lastRunFailed {
		c.fails++
		c.lastFailure = m.sequence
		c.passes = 0
	} else {
		c.fails = 0
		c.passes++
	}

	allPass := true
	for _, c := range k.checks {
		allPass = allPass && c.passes >= m.policy.Health.SuccessThreshold
	}
	switch {
	case c.fails >= m.policy.Health.FailureThreshold:
		k.health = "fail"
	case allPass:
		k.health = "pass"
	}

	if k.hasFailed = k.hasFailed || k.lastHealthRunFailed(); k.hasFailed && k.isHealthy() {
		k.hasFailed, k.recoverySequence, k.recoveredAt = false, m.sequence, m.now
	}

	// Clear the flags that last only until the candidate has recovered.
	if k.heldDown != nil && k.isHealthy() {
		k.heldDown.passedHealthChecks = true
	}
	for _, c := range m.components {
		if t := c.term; t != nil && t.Candidate == k.name && !k.lastHealthRunFailed() {
			t.grantedWhileUnfit = false
			if k.health == "pass" {
				t.forcedByOperator = false
				t.electedWhileFailing = false
				t.yieldBlocked = false
			}
		}
	}
	return "applied"
}

// fallSilent records that a candidate has stopped reporting, which makes its
// health unknown.
func (k *candidate) fallSilent(since time.Time) {
	k.silentSince = since
	k.health = ""
	for _, c := range k.checks {
		c.fails = 0
		c.passes = 0
	}
}

// isFailing reports whether a candidate counts as failing.
func (m *Model) isFailing(k *candidate) bool {
	if k.health == "fail" {
		return true
	}
	silenceIsFailure := m.policy.Health.SilentLeader == policy.Yield
	return !k.silentSince.IsZero() && silenceIsFailure && !m.allSilent()
}

// mayShareFault reports whether a standby's recovery is newer than the leader's failures (rule SharedFault).
func (m *Model) mayShareFault(standby, leader *candidate) bool {
	for _, c := range leader.checks {
		if c.fails > 0 && c.lastFailure > standby.recoverySequence {
			return false
		}
	}
	return leader.silentSince.IsZero() && !m.hasElapsed(standby.recoveredAt, m.policy.Health.StaleAfter)
}

// isStopping reports whether a candidate may still be working for a superseded
// term (rule StopTimeout).
func (m *Model) isStopping(c *component, k *candidate) bool {
	wait := time.Duration(m.policy.Lease.ReleaseWithin + m.policy.Lease.Duration)
	return slices.ContainsFunc(c.unreleasedTerms, func(t *term) bool {
		return t.Candidate == k.name && m.now.Before(t.endedAt.Add(wait))
	})
}

// isHeldDown reports whether a former leader still has to wait, or to pass its
// checks, before it leads again (rule HoldDown).
func (m *Model) isHeldDown(k *candidate) bool {
	h := k.heldDown
	if h == nil {
		return false
	}
	needsPass := !h.endsWithoutHealthPass && !h.passedHealthChecks
	return needsPass || !m.hasElapsed(h.since, m.policy.Health.HoldDown)
}

// isOnlySuccessor reports whether the leader is failing and no candidate but k
// could replace it. A hold-down doesn't count then.
func (m *Model) isOnlySuccessor(c *component, k *candidate) bool {
	if c.term == nil || !m.isFailing(m.candidate(c.term.Candidate)) {
		return false
	}
	return !slices.ContainsFunc(m.candidatesFor(c), func(other *candidate) bool {
		return other != k && !other.excluded && other.health == "pass"
	})
}

// isFit reports whether a candidate may take over from the leader (rule Fit).
// If an operator has ordered the change, it needs no health checks.
func (m *Model) isFit(c *component, k *candidate, ordered bool) bool {
	healthy := k.isHealthy() || (ordered && len(k.checks) == 0)
	if !healthy || k.excluded || !k.silentSince.IsZero() {
		return false
	}
	isCommonFault := c.term != nil && len(k.components) > 1 && m.keepsFailing(m.candidate(c.term.Candidate), k.strikes.at)
	if m.isStruckOut(k) && !isCommonFault {
		return false
	}
	if m.isHeldDown(k) && !m.isOnlySuccessor(c, k) {
		return false
	}
	return !m.isStopping(c, k) && k.lastReportSequence > k.leaseExpirySequence
}

// successors returns the candidates to which the holder can yield, best first.
// order is nil unless an operator has asked for the yield.
func (m *Model) successors(c *component, order *transfer) (candidates []*candidate) {
	for _, k := range m.candidatesFor(c) {
		matchesOrder := order == nil || order.to == "" || order.to == k.name
		if k.name != c.term.Candidate && matchesOrder && m.isFit(c, k, order != nil) {
			candidates = append(candidates, k)
		}
	}
	slices.SortFunc(candidates, m.byPriority)
	return candidates
}

// byPriority sorts candidates by descending priority, and then byLoad.
func (m *Model) byPriority(a, b *candidate) int {
	return cmp.Or(cmp.Compare(b.priority, a.priority), m.byLoad(a, b))
}

// byLoad sorts candidates by their loads, and then in the order in which they joined.
func (m *Model) byLoad(a, b *candidate) int {
	return cmp.Or(cmp.Compare(m.load(a), m.load(b)), cmp.Compare(a.joinSequence, b.joinSequence))
}
