package view

import (
	"time"

	"github.com/leadership-journal/journald/journal"
)

// RestoreObserver names the interruptions with which a restore marks the lost time.
const RestoreObserver = "restore"

// IsFromBackup reports whether all that is known of an external election comes from
// a backup. Its leader may have changed in the lost time, and targets may show the
// right one. So it counts as not known, and is not published.
func (c *Component) IsFromBackup() bool {
	i := c.OpenInterruption()
	return i != nil && i.Observer == RestoreObserver && i.Reason == RestoreReason
}

// RestoreReason is the reason in the records of a restore.
const RestoreReason = "the journal was restored from a backup"

// endLostTime ends that state if the current record gives news of its component, and reports whether it has.
func (f *recordApplier) endLostTime(verdict Verdict) bool {
	c := f.component
	if c == nil || !c.IsFromBackup() {
		return false
	}
	if (verdict != Applied && verdict != Duplicate) || !c.isNews(f.record.Event.Data) {
		return false
	}
	c.OpenInterruption().Until, c.Shown = f.view.time, f.record.Sequence
	if leader := c.Leader(); leader != nil && c.Term != nil && c.Term.Session == leader.Session && c.Intent.Sequence != f.record.Sequence {
		f.setIntent(leader) // with a fence above those of the lost time
	}
	f.affectedComponents = append(f.affectedComponents, c)
	return true
}

// isNews reports whether an event tells who leads. A join or a health result doesn't, since standbys send them too.
func (c *Component) isNews(data journal.Data) bool {
	switch d := data.(type) {
	case *journal.Grant, *journal.Confirm:
		return true
	case *journal.Ready:
		return c.Term.Unvouched().Reason == ""
	case *journal.Watch:
		return c.Term != nil && d.Entry != nil && d.Entry.Session == c.Term.Session
	case *journal.Release, *journal.Revoke, *journal.Withdraw:
		return true // alerts must not stay silent if the last leader stops
	}
	return false
}

// isOnlyInBackup reports whether the first election after a restore still waits for a candidate
// to join again (rule Eligibility). It may have died in the lost time. If not, it has lost
// its lease, and would give back a term from before its next join.
func (d *decider) isOnlyInBackup(k *Candidate) bool {
	c := d.component
	lost := c.handoverState().Interruptions
	if len(lost) == 0 || len(c.Sessions) == 0 || d.liveness.Since.IsZero() {
		return false
	}
	last, term := &lost[len(lost)-1], &c.Sessions[len(c.Sessions)-1]
	return last.Observer == RestoreObserver && term.Period().Since.Before(last.Until) && k.JoinedAnew < term.Ended &&
		!d.deadlinePassed(d.liveness.Since.Add(time.Duration(d.group.Policy.Lease.Duration)))
}
