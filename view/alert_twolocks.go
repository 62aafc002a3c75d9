package view

import (
	"fmt"
	"maps"
	"slices"

	"github.com/leadership-journal/journald/journal"
)

// TwoLocks warns if the living candidates of one component contend for different locks, so that two systems share a group
// (rule TwoLocks).

// updateTwoLocksAlert warns of living candidates of two locks in one component. It is one alert for the group, which is what they share.
func (d *decider) updateTwoLocksAlert() {
	k, other := d.candidatesOfTwoLocks()
	if k == nil {
		d.clearAlert(AlertTwoLocks, "the living candidates contend for one lock", 0)
		return
	}
	if !d.hasLasted(maxTime(k.JoinedAt, other.JoinedAt)) {
		return // a system that moves to another lock leaves candidates behind, whose silence takes time to notice
	}
	reason := truncate(fmt.Sprintf("two systems share this group, so give each its own with the option journald.group: "+
		"%s contends for %s, and %s for %s", k.Name, k.Labels[journal.LockLabel], other.Name, other.Labels[journal.LockLabel]))
	d.raiseAlert(AlertTwoLocks, max(k.JoinedAnew, other.JoinedAnew), func() string { return reason })
}

// candidatesOfTwoLocks returns the first such pair by their names, or nil.
func (d *decider) candidatesOfTwoLocks() (first, second *Candidate) {
	g, named := d.group, map[string]*Candidate{}
	for name, k := range g.Candidates {
		if isAlive := k.Joined != 0 && k.Absence == nil; isAlive && g.lockOf(k) != "" {
			named[name] = k
		}
	}
	firstOf := map[string]*Candidate{} // by component
	for _, name := range slices.Sorted(maps.Keys(named)) {
		k := named[name]
		for _, component := range k.Components {
			if firstOf[component] == nil {
				firstOf[component] = k
			} else if !g.shareLock(firstOf[component], k) {
				return firstOf[component], k
			}
		}
	}
	return nil, nil
}
