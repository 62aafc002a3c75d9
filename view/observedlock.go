package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/journal"
)

// ObservedLock is the last known state of an election lock, such as a
// Kubernetes Lease.
//
// A component can have two sources of information: a service that reports its
// own terms, and an observer that watches the service's lock. The service's
// reports then define the terms, and the lock serves as a cross-check. If they
// disagree for driftTimeout, an alert is raised (rule LockComparison).
type ObservedLock struct {
	Observer string              `json:"observer"`
	Holder   *journal.LeaderInfo `json:"holder,omitzero"` // nil if the lock is free
	Since    time.Time           `json:"since"`           // when this state was first recorded
	Sequence uint64              `json:"sequence"`        // the record that reported it
}

func (c *Component) observedLock() *ObservedLock {
	if c.Handover == nil {
		return nil
	}
	return c.Handover.ObservedLock
}

// isLockObservation reports whether an observation is about the lock of an
// election instead of a target.
func (f *recordApplier) isLockObservation(d *journal.Watch) bool {
	return !f.group.usesLegacyRules() && d.Revision == 0 && f.group.TargetSpec(d.Target) == nil &&
		f.record.Event.Source == "observer/"+d.Target
}

// observeLock stores the reported holder of the lock, if it has changed.
func (f *recordApplier) observeLock(d *journal.Watch) Result {
	known := f.component.observedLock()
	if known != nil && known.Observer == d.Target && known.Holder.Equal(d.Entry) {
		return f.duplicateResult()
	}

	f.component.mutableHandover().ObservedLock = &ObservedLock{
		Observer: d.Target,
		Holder:   d.Entry,
		Since:    f.view.time,
		Sequence: f.record.Sequence,
	}
	return f.appliedResult()
}

// forgetObservedLocks drops all observed locks when another instance of
// journald takes over. That instance may not run the same observers. If it
// does, they report the locks again.
func (v *View) forgetObservedLocks() {
	for _, g := range v.groups {
		changed := false
		for _, c := range g.Components {
			if c.observedLock() != nil {
				c.mutableHandover().ObservedLock = nil
				c.isCachedHashValid = false
				changed = true
			}
		}
		if changed {
			g.hashCache.valid = false
			v.RequeueGroup(g.Name)
		}
	}
}

// matchesTermHolder reports whether the lock has the holder of the component's
// term. A service may have another name in the lock than in its events, so the
// pod, the session and the address identify it too.
func (l *ObservedLock) matchesTermHolder(c *Component) bool {
	isVacant := c.Term == nil || c.Term.Released
	if isVacant || l.Holder == nil {
		return isVacant && l.Holder == nil
	}

	host, _, _ := strings.Cut(l.Holder.Candidate, "_") // client-go uses <host>_<id>
	names := []string{l.Holder.Candidate, host, l.Holder.Properties["pod"]}
	if slices.Contains(names, c.Term.Candidate) || l.Holder.Session == c.Term.Session {
		return true
	}

	address := cmp.Or(l.Holder.Address, l.Holder.Candidate)
	return c.Term.Confirmed && c.Leader() != nil && c.Leader().Address == address
}

// describeLockMismatch describes the difference between a component's term and
// its observed lock. The text is empty until it has lasted for driftTimeout.
func (d *decider) describeLockMismatch() (text string, differs bool) {
	c, l := d.component, d.component.observedLock()
	if l == nil || l.matchesTermHolder(c) {
		return "", false
	}

	// The lock and the term have disagreed since the later of their last
	// changes.
	since := maxTime(l.Since, c.LeaderlessSince)
	holder, leader := "nobody", "nobody"
	if l.Holder != nil {
		holder = l.Holder.Candidate
	}
	if c.Term != nil && !c.Term.Released {
		leader, since = c.Term.Candidate, maxTime(since, c.Term.Since)
	}

	// While an observer is interrupted, the lock's state may be out of date.
	if len(d.group.Unobserved) > 0 || !d.deadlinePassed(since.Add(driftTimeout)) {
		return "", true
	}
	return fmt.Sprintf("%s holds the lock in %s, but the service has published %s as its leader",
		holder, l.Observer, leader), true
}
