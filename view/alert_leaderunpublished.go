package view

import (
	"fmt"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// LeaderUnpublished pages for a guarded system that renews its lock, but has shown no leader for graceAfterErase
// (rule LeaderUnpublished). That is FLINK-40114.

// updateLeaderUnpublishedAlert raises or clears the alert LeaderUnpublished.
//
// A system that is shutting down does not renew its lock, so there is no alert.
// A system that has just started may need some time to recover its state. It
// gets the policy's confirmWithin for that.
func (d *decider) updateLeaderUnpublishedAlert() {
	for spec, t := range d.guardedTargets {
		if !t.isEntryErasedWhileLockRenewed() {
			continue
		}

		grace := d.delay
		if d.component.Leader() == nil {
			grace = max(grace, time.Duration(d.group.Policy.ConfirmWithin))
		}
		if d.deadlinePassed(t.ErasedAt.Add(grace)) {
			d.raiseAlert(AlertLeaderUnpublished, t.Trouble, func() string {
				return d.leaderUnpublishedAlertText(spec, t)
			})
		}
		return
	}
	d.clearAlert(AlertLeaderUnpublished, "a leader is published, or the system has stopped",
		d.intentSequence())
}

// leaderUnpublishedAlertText returns the text of the alert LeaderUnpublished,
// with its cause and a remedy.
func (d *decider) leaderUnpublishedAlertText(spec *journal.Target, t *Target) string {
	g, c := d.group, d.component
	remedy := "Add the plug-in journald-flink to Flink's lib folder, " +
		"set onErase: reelect, or restart the JobManager"
	if g.Policy.OnErase.For(c.Name) == policy.Reelect {
		remedy = "journald takes the lock for a moment, so that the system elects anew (onErase: reelect)"
	}
	return fmt.Sprintf("%s has shown no leader of %s since %s. "+
		"%s holds the lock and renews it, but has not confirmed %s (FLINK-40114). %s",
		spec.Name, c.Name, d.faultStart(t.ErasedAt), truncate(t.Holder), c.Name, remedy)
}
