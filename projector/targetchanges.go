package projector

import (
	"reflect"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// Each discovered Service adds a policy record to its group. Such a record must cost
// nothing for the group's other targets, or adding n Services would take n² requests and records.

// groupSetup is what a policy record can change.
type groupSetup struct {
	policy  policy.Policy
	targets map[string]journal.Target
	latches []sharedLatch
}

// setupBefore returns the setup of a record's group, or nil if the record is no policy.
func (c *Core) setupBefore(r *journal.Record) *groupSetup {
	if _, isPolicy := r.Event.Data.(*journal.Policy); !isPolicy {
		return nil
	}
	setup := &groupSetup{targets: map[string]journal.Target{}}
	if g := c.view.Group(r.Event.Group); g != nil {
		setup.policy, setup.latches = g.Policy, sharedLatchesOf(g)
		for _, spec := range g.Targets {
			setup.targets[spec.Name] = spec
		}
	}
	return setup
}

// noteTargetChanges updates describedBy and leftLatches after a policy record.
// It reports whether the record has changed only the list of targets.
func (c *Core) noteTargetChanges(g *view.Group, before *groupSetup) (isOnlyTargets bool) {
	c.noteLeftLatches(g, before.latches)
	hasSamePolicy := reflect.DeepEqual(before.policy, g.Policy)
	hasOtherTargets := len(before.targets) != len(g.Targets)
	for _, spec := range g.Targets {
		isSame := reflect.DeepEqual(before.targets[spec.Name], spec)
		if !isSame || !hasSamePolicy { // the policy decides what an observation means
			c.describedBy[targetKey{g.Name, spec.Name}] = g.Configured
		}
		hasOtherTargets = hasOtherTargets || !isSame
		delete(before.targets, spec.Name)
	}
	for removed := range before.targets {
		delete(c.describedBy, targetKey{g.Name, removed})
	}
	return hasSamePolicy && hasOtherTargets
}

// verifyChangedTargets makes the writers read the objects of the targets that the newest policy has added or changed.
func (c *Core) verifyChangedTargets(g *view.Group) {
	for i := range g.Targets {
		if c.describedBy[targetKey{g.Name, g.Targets[i].Name}] == g.Configured {
			c.verifyTarget(g, &g.Targets[i])
		}
	}
}
