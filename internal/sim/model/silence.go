package model

import (
	"time"

	"github.com/leadership-journal/journald/journal"
)

// isStale reports whether the acting instance has had no sign of life from a process for staleAfter.
func (m *Model) isStale(p Process) bool {
	return m.hasElapsed(latestTime(m.lastHeartbeatAt(p), m.lastReport[p]), m.policy.Health.StaleAfter)
}

// isSilent reports whether a candidate that used to report health has not been
// heard from for too long (rule CandidateSilent).
func (m *Model) isSilent(k *candidate) bool {
	return k.joinSequence != 0 && len(k.checks) > 0 && m.isStale(k.process())
}

// allSilent reports whether all candidates that report health, and at least
// two, fell silent at about the same time (rule ObserversSilent).
func (m *Model) allSilent() bool {
	var first, last time.Time
	n := 0
	for _, k := range m.candidates {
		if k.joinSequence == 0 || len(k.checks) == 0 {
			continue
		}
		since := k.silentSince
		if since.IsZero() {
			return false
		}

		n++
		if n == 1 || since.Before(first) {
			first = since
		}
		if since.After(last) {
			last = since
		}
	}
	return n > 1 && last.Sub(first) <= time.Duration(m.policy.Health.StaleAfter)
}

// alertedSilence is the record of an alert, and the heartbeats at that time.
type alertedSilence struct {
	sequence  uint64
	revisions map[Process]uint64
}

func (m *Model) silenceOf(processes ...Process) alertedSilence {
	s := alertedSilence{m.sequence, map[Process]uint64{}}
	for _, p := range processes {
		s.revisions[p] = m.Revision(p)
	}
	return s
}

// noteSilenceAlert keeps what tells a later sign of life from an earlier one.
func (m *Model) noteSilenceAlert(d *journal.Alert) {
	if d.Name == "ObserversSilent" {
		var all []Process
		for _, k := range m.candidates {
			all = append(all, k.process())
		}
		m.silence = m.silenceOf(all...)
	}
}

func (m *Model) hasReturned(p Process, s alertedSilence) bool {
	k := m.candidate(p.Candidate)
	hasRepeated := m.anyOpenTerm(func(t *term) bool { return m.reporter(t) == p && t.repeatSequence > s.sequence })
	hasRenewed := m.Revision(p) > s.revisions[p]
	return !m.isStale(p) && (hasRepeated || hasRenewed || (k.process() == p && k.lastReportSequence > s.sequence))
}

func (m *Model) needsAllSilentAlert() bool {
	isActive := m.alerts["ObserversSilent"] != 0
	for _, k := range m.candidates {
		if k.joinSequence != 0 && len(k.checks) > 0 && ((isActive && m.hasReturned(k.process(), m.silence)) || (!isActive && !m.isSilent(k))) {
			return false
		}
	}
	return m.allSilent()
}

// reporter returns the process whose signs of life count for a term.
func (m *Model) reporter(t *term) Process {
	if m.isManaged() {
		return t.Process
	}
	if t.former != nil {
		return t.former.Process
	}
	return m.candidate(t.Candidate).process()
}

// followNote takes journald's word for what only the heartbeats show (rule Facts).
func (m *Model) followNote(c *component, d *journal.Watch) {
	switch t := c.term; {
	case t == nil || d.Follows == 0 || d.Sequence != t.epoch:
	case d.Vacant != "":
		c.noteLapse(d.Since)
		t.hasLapsed, c.loss = true, loss{isLapse: true, isNoted: true, isUnmeasured: d.Vacant == journal.EndUnmeasured}
	case d.Until.IsZero():
		t.silence, t.silentSince = new(m.silenceOf(m.reporter(t))), d.Since
	case t.hasLapsed:
		t.hasLapsed, t.stoppedAt, t.workingSince = false, time.Time{}, m.now
		fallthrough
	default:
		m.endSilence(c)
	}
}

func (m *Model) endSilence(c *component) {
	if c.term.silence != nil {
		c.term.silence, c.silenceEndedAt = nil, m.now
	}
}

// isLeaderSilent models rule LeaderSilent.
func (m *Model) isLeaderSilent(c *component) bool {
	if !m.isLed(c) {
		return false
	}
	t, p := c.term, m.reporter(c.term)
	switch {
	case t.silence != nil:
		return !m.hasReturned(p, *t.silence)
	case m.isManaged():
		return m.isStale(p) && !m.hasLeaseExpired(t)
	}
	return m.isStale(p) && (t.isRepeated || t.former != nil || m.candidate(t.Candidate).joinSequence != 0)
}

// absence is journald's note on a candidate. The model follows such notes, and does not judge them (rule Departure).
type absence struct {
	journal.Absence
	silence alertedSilence
}

func (m *Model) noteAbsence(d *journal.Absence) {
	if d != nil && m.candidates[d.Candidate] != nil {
		k := m.candidates[d.Candidate]
		k.absence = absence{*d, m.silenceOf(k.process())}
	}
}

// noteStale begins an absence without a note, unless one goes on.
func (m *Model) noteStale(d *journal.Stale) {
	if k := m.candidates[d.Candidate]; k.absence.Since.IsZero() {
		m.noteAbsence(&journal.Absence{Candidate: d.Candidate, Incarnation: d.Incarnation, Since: d.Since})
	}
}

// isLongAbsent reports whether the new lease that a takeover gives does not make a candidate eligible.
func (m *Model) isLongAbsent(k *candidate) bool {
	a := &k.absence
	isAbsent := !a.Since.IsZero() && a.Incarnation == k.incarnation && !m.hasReturned(k.process(), a.silence)
	return isAbsent && (a.Departed || m.now.Sub(a.Since) > time.Duration(m.policy.Lease.Duration))
}
