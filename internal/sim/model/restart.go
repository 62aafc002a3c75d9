package model

import (
	"time"

	"github.com/leadership-journal/journald/journal"
)

// This file models rule Restart, for candidates that are no agents.

// formerProcess is a replaced process with which a term has stayed.
type formerProcess struct {
	Process
	replacedBy, leaveSequence uint64
}

// leaveOf returns the sequence of the leave of the process that speaks for a term, or 0.
func (m *Model) leaveOf(t *term) uint64 {
	if t.former != nil {
		return t.former.leaveSequence
	}
	if k := m.candidate(t.Candidate); k.hasLeft && !m.isOfNamesake(t, k) {
		return k.leaveSequence
	}
	return 0
}

// isOfNamesake reports whether a term is that of an earlier process than the candidate's newest.
func (m *Model) isOfNamesake(t *term, k *candidate) bool {
	return t.former != nil || (m.isManaged() && t.Process != k.process())
}

// passTerms is called before a join takes effect.
func (m *Model) passTerms(k *candidate, d *journal.Join) {
	for _, c := range m.components {
		switch t := c.term; {
		case t == nil || !k.isHolderOf(t) || m.isManaged():
		case (k.incarnation == d.Incarnation && t.former == nil) || m.outlivesLeave(t) || m.hasOvertakenJoin(t, k):
			m.takeOverTerm(t)
		case t.former == nil:
			t.former = &formerProcess{k.process(), m.sequence, m.leaveOf(t)}
		}
	}
}

func (m *Model) outlivesLeave(t *term) bool {
	left := m.leaveOf(t)
	return left != 0 && t.repeatSequence > left && !m.hasElapsed(t.repeatedAt, m.policy.Health.StaleAfter)
}

func (m *Model) hasOvertakenJoin(t *term, k *candidate) bool {
	isAbsent := !k.absence.Since.IsZero() && k.absence.silence.sequence < t.epoch
	wasGone := k.incarnation == "" || (k.hasLeft && k.leaveSequence < t.epoch) || isAbsent
	return t.former == nil && !t.isRepeated && t.silence == nil && (wasGone || (!k.hasLeft && m.now.Sub(t.beganAt) < time.Second))
}

func (m *Model) mayTakeOver(t *term) bool {
	return t.former != nil && m.candidate(t.Candidate).joinSequence != 0
}

func (m *Model) takeOverTerm(t *term) (isResumed bool) {
	isResumed, t.former = m.leaveOf(t) != 0 && !t.released, nil
	if isResumed && t.confirmed {
		t.workingSince, t.stoppedAt, t.silence = m.now, time.Time{}, nil
	}
	return isResumed
}

// repeatGrant returns the verdict on a grant of the open term.
func (m *Model) repeatGrant(t *term, d *journal.Grant) string {
	verdict := "duplicate"
	if t.repeatedAt = m.now; d.Decision != nil || t.Candidate != d.Candidate {
		return verdict
	}
	if t.repeatSequence == m.sequence && m.mayTakeOver(t) && m.takeOverTerm(t) {
		verdict = "applied"
	}
	m.lastReport[m.reporter(t)] = m.now
	return verdict
}
