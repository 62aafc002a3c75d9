// Package model is a reference implementation of the rules in
// docs/internals/rules.md. Tests feed it the same records as package view, and
// compare the verdicts, the state and the decisions of the two.
//
// It was written from the documents, not from package view, so that the two are
// unlikely to share a mistake. It favors simplicity over speed: it has no
// indexes or timers, and examines the whole state at each step.
//
// It covers the terms, candidates, orders, elections and alerts of one group.
// It does not cover targets, jobs, guarded systems, void decisions, and repeated
// or misdated events.
package model

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// Process is one incarnation of a candidate.
type Process struct{ Candidate, Incarnation string }

// Model is the state of one group. Drive it with Apply and Tick, and ask Due
// for the decisions that journald should make. Heartbeats are not in the
// journal, so the caller must set Renewed and Revision to supply them.
type Model struct {
	// Renewed returns the time of a process's last heartbeat, or zero.
	Renewed func(Process) time.Time

	// Revision returns the revision of a process's last heartbeat, or 0 if
	// another process has overwritten it.
	Revision func(Process) uint64

	policy              policy.Policy
	delistAfter         policy.Duration
	now                 time.Time
	sequence            uint64
	takeoverAt          time.Time // when the acting instance began to watch heartbeats
	lastProjectorRecord uint64    // sequence of the latest record that journald wrote
	paused              bool
	pausedUntil         time.Time
	lastLeaveAt         time.Time
	alertedNames        []string // by CandidateFailing
	candidates          map[string]*candidate
	components          map[string]*component
	alerts              map[string]uint64     // active group alerts, with the records that raised them
	lastContact         map[Process]time.Time // the latest record that counts as a heartbeat
	lastReport          map[Process]time.Time // the latest record that is a sign of life
	silence             alertedSilence
	endedLeases         map[Process]leaseEnd // leases that can't be renewed
}

// leaseEnd describes a lease that can no longer be renewed.
type leaseEnd struct {
	expiresAt         time.Time // when it expires
	renewalBlockedAt  time.Time // when renewing it became impossible
	heartbeatRevision uint64    // revision of the last heartbeat before that
	upToEpoch         uint64    // terms with an epoch up to this one end with the lease
	wasDropped        bool      // it has ceased to matter, and a later join does not bring it back
}

// component is a role that has one leader at a time.
type component struct {
	hasEnded bool // rule ElectionEnd

	name             string
	term             *term                          // the open term, or nil
	lastEndedTerm    *term                          // the term that ended most recently
	sessions         map[string]*term               // every session that was granted
	refusedSessions  map[string]bool                // sessions that were refused, or revoked before their grant
	overSessions     map[string]bool                // sessions that were revoked, released or followed
	reports          map[string]report              // by session
	keptConfirms     map[[2]string]*journal.Confirm // by session and candidate
	lockRevisions    map[string]uint64              // highest revision of each kind of lock
	intent           *journal.LeaderInfo            // the leader that clients should see
	termStarts       []time.Time
	yieldTimes       []time.Time // times of the yields that count for maxYields
	futileYields     []time.Time // times of all yields for health since a healthy leader confirmed
	unreleasedTerms  []*term     // superseded terms without a release
	overlappingTerms []*term     // superseded terms of rule OverlappingTerms
	transfer         *transfer   // an order that has not been carried out yet
	schedule         *schedule
	drainedTerm      *term
	dropped          drop
	failedToConfirm  map[Process]bool // processes that were elected and never confirmed
	usedAt           time.Time
	leaderlessSince  time.Time
	loss             loss
	illness          illness
	unfitWins        map[string][]time.Time // by candidate
	isContended      bool
	failures         []failure // in a row
	silenceEndedAt   time.Time // when a silent leader was last heard again
	alerts           map[string]uint64
}

// term is one process's period as the leader of a component.
type term struct {
	Process
	session              string
	epoch                uint64 // sequence of the grant
	beganAt              time.Time
	endedAt              time.Time
	workingSince         time.Time
	stoppedAt            time.Time
	failedAt             time.Time       // of the last report of its failure
	silence              *alertedSilence // from the record that has found it silent until it is heard again
	silentSince          time.Time
	former               *formerProcess // nil unless it has stayed with a replaced process
	repeatedAt           time.Time
	repeatSequence       uint64
	isRepeated           bool // its grant is, regularly
	confirmSequence      uint64
	isDisowned           bool       // its holder has joined again since the grant
	hasLapsed            bool       // a note has recorded that its lease expired
	wasLeft              bool       // its candidate had left when it was delisted
	endReason            string     // the reason why it ended
	revokeSequence       uint64     // sequence of the revoke, if journald decided it
	successor            *candidate // the candidate to be granted right after that revoke
	lastConfirmAttempt   uint64     // highest attempt number of its confirmations
	confirmed            bool
	released             bool
	isOvertaken          bool
	wasFailing           bool // the last run of its holder, at the grant
	grantedWhileUnfit    bool // granted after a failed health run, with no pass since
	grantedWhileExcluded bool // by an external elector, and not by force
	grantedAsLastResort  bool // after a gap of leaderlessAfter
	forcedByOperator     bool // forced in by an operator, and exempt from health yields
	electedWhileFailing  bool // elected while failing, for lack of a better candidate
	yieldBlocked         bool // the holder is failing, but its yield is blocked
	yield                *yield

	// If a superseded holder promptly reports an orderly stop, failuresIfOrderly replaces the component's series.
	mayProveOrderly   bool
	failuresIfOrderly []failure
}

// yield is journald's order to a leader to step down.
type yield struct {
	at       time.Time
	to       string
	transfer *transfer // nil if the reason is the leader's health
	balances bool      // it counts as a transfer, without a hold-down
}

// transfer is an operator's order to move leadership.
type transfer struct {
	to        string
	force     bool
	sequence  uint64
	expiresAt time.Time
	calledAt  uint64             // the record from which on signs of life count
	revisions map[Process]uint64 // of the heartbeats at that record
}

// New returns the state before the first record.
func New(p policy.Policy) *Model {
	return &Model{
		policy:      p,
		candidates:  map[string]*candidate{},
		components:  map[string]*component{},
		alerts:      map[string]uint64{},
		endedLeases: map[Process]leaseEnd{},
		lastReport:  map[Process]time.Time{},
		lastContact: map[Process]time.Time{},
	}
}

// component returns a component, a new one if there was no event about it.
func (m *Model) component(name string) *component {
	c := m.components[name]
	if c == nil {
		c = &component{
			name:            name,
			sessions:        map[string]*term{},
			refusedSessions: map[string]bool{},
			overSessions:    map[string]bool{},
			reports:         map[string]report{},
			keptConfirms:    map[[2]string]*journal.Confirm{},
			lockRevisions:   map[string]uint64{},
			alerts:          map[string]uint64{},
			failedToConfirm: map[Process]bool{},
		}
		m.components[name] = c
	}
	return c
}

func (m *Model) isManaged() bool { return m.policy.Election == policy.Managed }

// hasElapsed reports whether at least wait has passed since start.
func (m *Model) hasElapsed(start time.Time, wait policy.Duration) bool {
	return !m.now.Before(start.Add(time.Duration(wait)))
}

// hasTimedOut is like hasElapsed, but a zero start means that the timer is not
// running.
func (m *Model) hasTimedOut(start time.Time, wait policy.Duration) bool {
	return !start.IsZero() && m.hasElapsed(start, wait)
}

// Apply applies the next record and returns its verdict, such as "applied".
func (m *Model) Apply(r *journal.Record) string {
	m.Tick(r.Time)
	m.sequence = r.Sequence
	if r.Err != nil {
		return "invalid"
	}

	if d, ok := r.Event.Data.(*journal.Watch); ok {
		m.noteAbsence(d.Absence)
		m.followNote(m.component(r.Event.Component), d)
	}
	verdict := m.applyEvent(&r.Event, m.component(r.Event.Component))
	if c := m.component(r.Event.Component); verdict == "applied" || (c.usedAt.IsZero() && len(c.refusedSessions) > 0) {
		m.noteUse(&r.Event)
	}
	if strings.HasPrefix(r.Event.Source, "projector/") {
		m.lastProjectorRecord = r.Sequence
	}

	// Drop the transfers that this record has made impossible.
	for _, c := range m.components {
		m.dropTransfer(c)
		m.updateIllness(c)
		m.updateUnfitWins(c)
	}
	m.Tick(r.Time)
	return verdict
}

// applyEvent applies the rule for the event's kind, and returns the verdict.
func (m *Model) applyEvent(e *journal.Event, c *component) string {
	switch d := e.Data.(type) {
	case *journal.Takeover:
		m.takeOver()
		m.delistAfter = d.DelistAfter
	case *journal.Forget:
		m.delist(c, d)
	case *journal.Policy:
		m.policy = d.Policy
	case *journal.Grant:
		return m.grant(c, d)
	case *journal.Confirm:
		return m.confirm(c, d)
	case *journal.Release:
		return m.release(c, d)
	case *journal.Revoke:
		return m.revoke(c, d)
	case *journal.Withdraw:
		return m.withdraw(c, d)
	case *journal.Join:
		return m.join(d)
	case *journal.Leave:
		return m.leave(d)
	case *journal.Health:
		return m.applyHealthRun(d)
	case *journal.Stale:
		m.candidates[d.Candidate].fallSilent(m.now)
		m.noteStale(d)
	case *journal.Yield:
		m.yield(c, d)
	case *journal.Hold:
		c.term.yieldBlocked = true
	case *journal.Transfer:
		if d.Decision != nil {
			c.schedule = nil
		}
		return m.applyTransfer(c, d)
	case *journal.Schedule:
		return m.applySchedule(c, d)
	case *journal.Reject:
		m.reject(c, d)
	case *journal.Exclude:
		k := m.candidate(d.Candidate)
		k.excluded = true
		k.excludedUntil = d.Until
	case *journal.Include:
		k := m.candidate(d.Candidate)
		if !k.excluded {
			return "duplicate"
		}
		k.excluded = false
		k.excludedUntil = time.Time{}
	case *journal.Pause:
		m.paused = true
		m.pausedUntil = d.Until
		m.withdrawYields()
	case *journal.Resume:
		if !m.paused {
			return "duplicate"
		}
		m.paused = false
		m.pausedUntil = time.Time{}
	case *journal.Alert:
		m.alertsOf(e.Component)[d.Name] = m.sequence
		m.noteAlert(c, d)
	case *journal.Clear:
		delete(m.alertsOf(e.Component), d.Name)
		if d.Name == "YieldBlocked" && c.term != nil {
			c.term.yieldBlocked = false
		}
	}
	return "applied"
}

// noteAlert takes what an alert says beyond being raised.
func (m *Model) noteAlert(c *component, d *journal.Alert) {
	m.noteSilenceAlert(d)
	if d.Name == "CandidateFailing" {
		m.alertedNames = m.failingNames()
	}
	if d.Name == "YieldIgnored" { // it does not count for maxYields
		c.yieldTimes = slices.DeleteFunc(c.yieldTimes, c.term.yield.at.Equal)
		c.futileYields = slices.DeleteFunc(c.futileYields, c.term.yield.at.Equal)
	}
}

// takeOver handles a new acting instance of journald. It has not seen the
// earlier heartbeats, so it gives every lease its full duration again. It does
// the same for transfers that no instance has had a chance to carry out.
func (m *Model) takeOver() {
	m.takeoverAt = m.now
	deadline := m.now.Add(time.Duration(m.policy.Lease.Duration))

	for p, end := range m.endedLeases {
		end.expiresAt = deadline
		m.endedLeases[p] = end
		if !m.Renewed(p).Before(end.renewalBlockedAt) {
			delete(m.endedLeases, p)
		}
	}
	for _, c := range m.components {
		if c.transfer != nil {
			m.call(c.transfer)
		}
		if order := c.transfer; order != nil && order.sequence > m.lastProjectorRecord {
			order.expiresAt = m.now.Add(m.transferLifetime())
		}
	}
}

func (m *Model) alertsOf(component string) map[string]uint64 {
	if component == "" {
		return m.alerts
	}
	return m.component(component).alerts
}

// String returns the state of a component, for a comparison.
func (m *Model) String(component string) string {
	c := m.component(component)
	s := State{Component: c.name, Intent: c.intent}
	if t := c.term; t != nil {
		s.Session = t.session
		s.Candidate = t.Candidate
		s.Epoch = t.epoch
		s.Confirmed = t.confirmed
		s.Released = t.released
		if t.yield != nil {
			s.Yield = &t.yield.to
		}
	}
	for name := range c.alerts {
		// These two alerts are about targets, which the model doesn't cover.
		if name != "PublishedDrift" && name != "TargetFailing" {
			s.Alerts = append(s.Alerts, name)
		}
	}
	return s.String()
}

// State is the part of a component's state that is compared.
type State struct {
	Component, Session, Candidate string
	Epoch                         uint64
	Confirmed, Released           bool
	Yield                         *string // the successor, or nil if there is no yield
	Intent                        *journal.LeaderInfo
	Alerts                        []string
}

func (s State) String() string {
	text := s.Component + ": "
	if s.Session == "" {
		text += "vacant"
	} else {
		text += fmt.Sprintf("%s leads, session %s, epoch %d, confirmed %t, released %t",
			s.Candidate, s.Session, s.Epoch, s.Confirmed, s.Released)
	}
	if s.Yield != nil {
		text += ", yields to " + *s.Yield
	}
	if s.Intent != nil {
		text += fmt.Sprintf("; shown: %s, %s", s.Intent.Session, s.Intent.Address)
	}
	slices.Sort(s.Alerts)
	return text + "; alerts: " + strings.Join(s.Alerts, " ")
}
