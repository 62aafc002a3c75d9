package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/journal"
)

// ObservedLock is the state of an election in its backend, for a component
// whose service publishes the terms itself (rule LockComparison).
type ObservedLock struct {
	Observer string              `json:"observer"`
	Holder   *journal.LeaderInfo `json:"holder,omitzero"` // nil: the lock is free
	Since    time.Time           `json:"since"`
	Sequence uint64              `json:"sequence"`
}

func (c *Component) observedLock() *ObservedLock {
	if c.Handover == nil {
		return nil
	}
	return c.Handover.ObservedLock
}

// isLockObservation reports whether a watch is about the lock of an election
// instead of a target.
func (f *fold) isLockObservation(d *journal.Watch) bool {
	return f.group.rulesVersion > 1 && d.Revision == 0 && f.group.TargetSpec(d.Target) == nil &&
		f.record.Event.Source == "observer/"+d.Target
}

func (f *fold) observeLock(d *journal.Watch) Result {
	if l := f.component.observedLock(); l != nil && l.Observer == d.Target && l.Holder.Equal(d.Entry) {
		return f.result(Duplicate, "")
	}
	f.component.mutableHandover().ObservedLock = &ObservedLock{
		Observer: d.Target, Holder: d.Entry, Since: f.view.time, Sequence: f.record.Sequence,
	}
	return f.appliedResult()
}

// forgetObservedLocks drops all observed locks at a takeover. The new instance
// reports them again if it has the same observers.
func (v *View) forgetObservedLocks() {
	for _, g := range v.groups {
		changed := false
		for _, c := range g.Components {
			if c.observedLock() != nil {
				c.mutableHandover().ObservedLock, c.hashValid = nil, false
				changed = true
			}
		}
		if changed {
			g.digest.valid = false
			v.RequeueGroup(g.Name)
		}
	}
}

// agreesWith reports whether the lock has the holder of the component's term.
// A service may have another name in the lock than in its events, so the pod,
// the session and the address identify it too.
func (l *ObservedLock) agreesWith(c *Component) bool {
	if isVacant := c.Term == nil || c.Term.Released; isVacant || l.Holder == nil {
		return isVacant && l.Holder == nil
	}
	host, _, _ := strings.Cut(l.Holder.Candidate, "_") // client-go: <host>_<id>
	return slices.Contains([]string{l.Holder.Candidate, host, l.Holder.Properties["pod"]}, c.Term.Candidate) ||
		l.Holder.Session == c.Term.Session ||
		c.Term.Confirmed && c.Leader() != nil && c.Leader().Address == cmp.Or(l.Holder.Address, l.Holder.Candidate)
}

// lockDrift describes the difference between a component's term and its
// observed lock. The text is empty until it has lasted for driftTimeout.
func (d *decider) lockDrift() (text string, differs bool) {
	c, l := d.component, d.component.observedLock()
	if l == nil || l.agreesWith(c) {
		return "", false
	}
	holder, leader, since := "nobody", "nobody", maxTime(l.Since, c.LeaderlessSince)
	if l.Holder != nil {
		holder = l.Holder.Candidate
	}
	if c.Term != nil && !c.Term.Released {
		leader, since = c.Term.Candidate, maxTime(since, c.Term.Since)
	}
	if len(d.group.Unobserved) > 0 || !d.hasPassed(since.Add(driftTimeout)) {
		return "", true
	}
	return fmt.Sprintf("%s holds the lock in %s, but the service has published %s as its leader", holder, l.Observer, leader), true
}
