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

// endLostTime ends that state for the components of which the current record gives
// news, and returns them.
func (f *recordApplier) endLostTime(verdict Verdict) (known []*Component) {
	if f.record.Sequence < journal.MinRestored || (verdict != Applied && verdict != Duplicate) {
		return nil
	}
	own := f.component
	for _, c := range f.componentsHeardOf() {
		if !c.IsFromBackup() {
			continue
		}
		c.OpenInterruption().Until, c.Shown = f.view.time, f.record.Sequence
		if leader := c.Leader(); leader != nil && c.Term != nil && c.Term.Session == leader.Session && c.Intent.Sequence != f.record.Sequence {
			f.component = c
			f.setIntent(leader) // with a fence above those of the lost time
		}
		known = append(known, c)
	}
	f.component, f.affectedComponents = own, append(f.affectedComponents, known...)
	return known
}

func (f *recordApplier) componentsHeardOf() []*Component {
	c := f.component
	switch d := f.record.Event.Data.(type) {
	case *journal.Grant, *journal.Confirm, *journal.Ready:
		return []*Component{c}
	case *journal.Watch:
		if c != nil && c.Term != nil && d.Entry != nil && d.Entry.Session == c.Term.Session {
			return []*Component{c}
		}
	case *journal.Release, *journal.Revoke, *journal.Withdraw:
		// Alerts must not stay silent if the last leader stops.
		return []*Component{c}
	case *journal.Join:
		// A running candidate follows its standing, and gives up a term that it does not hold.
		return f.group.mayStillLead(d.Candidate)
	case *journal.Health:
		return f.group.mayStillLead(d.Candidate)
	}
	return nil
}

// mayStillLead returns the components that a candidate leads in the backup, unless a target shows a successor from the lost time.
func (g *Group) mayStillLead(candidate string) (led []*Component) {
	for _, c := range g.LedBy(candidate) {
		if c.IsFromBackup() && !c.showsLostTerm() {
			led = append(led, c)
		}
	}
	return led
}

// showsLostTerm reports whether journald has written a later term than the open one to a target.
func (c *Component) showsLostTerm() bool {
	for _, t := range c.Targets {
		if e := t.Entry; e != nil && t.Fence > c.Term.Epoch && e.Session != c.Term.Session && c.endedSession(e.Session) == nil {
			return true
		}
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
