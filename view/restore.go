package view

import (
	"time"

	"github.com/leadership-journal/journald/internal/lib/feature"
	"github.com/leadership-journal/journald/journal"
)

// RestoreObserver names the interruptions with which a restore marks the lost time.
const RestoreObserver = "restore"

// IsFromBackup reports whether all that is known of an external election comes from
// a backup. Its leader may have changed in the lost time, and targets may show the
// right one. So it counts as not known, and is not published.
func (c *Component) IsFromBackup() bool {
	i := c.OpenInterruption()
	return i != nil && i.isLostTime()
}

func (i *Interruption) isLostTime() bool {
	return i.Observer == RestoreObserver && i.Reason == RestoreReason
}

// MayHaveLostConfirm reports whether the targets may show a working leader whose confirm the backup lacks. A winner
// that has only repeated its grant may be that leader, so nothing is written until it confirms.
func (c *Component) MayHaveLostConfirm() bool {
	lost, t := c.handoverState().Interruptions, c.Term
	if len(lost) == 0 || !lost[len(lost)-1].isLostTime() {
		return false
	}
	until := lost[len(lost)-1].Until
	return until.IsZero() || (t != nil && !t.Confirmed && !t.recordedAt().After(until))
}

// AwaitsLostLeader reports whether a leader that the backup lacks still has time to report.
func (g *Group) AwaitsLostLeader(c *Component, now time.Time, live *Liveness) bool {
	return c.IsFromBackup() && now.Sub(live.StartedAt) < time.Duration(g.Policy.Health.StaleAfter)
}

// LeavesTermToSuccessor reports whether the holder of the backup's term should not report that it has ended in the lost time.
// Once no successor has reported, its end must be recorded, or nothing would page. Older rules would then clear the targets.
func (g *Group) LeavesTermToSuccessor(c *Component, now time.Time, live *Liveness) bool {
	return g.AwaitsLostLeader(c, now, live) || (c.IsFromBackup() && !g.has(feature.LostSuccessors))
}

// RestoreReason is the reason in the records of a restore.
const RestoreReason = "the journal was restored from a backup"

// endLostTime ends that state if the current record gives news of its component, and reports whether it has.
func (f *recordApplier) endLostTime(verdict Verdict) bool {
	c := f.component
	if c == nil || !c.IsFromBackup() {
		return false
	}
	if (verdict != Applied && verdict != Duplicate) || !f.isNews(c) {
		return false
	}
	c.OpenInterruption().Until, c.Shown = f.view.time, f.record.Sequence
	if leader := c.Leader(); leader != nil && c.Term != nil && c.Term.Session == leader.Session && c.Intent.Sequence != f.record.Sequence {
		f.setIntent(leader) // with a fence above those of the lost time
	}
	f.affectedComponents = append(f.affectedComponents, c)
	return true
}

// isNews reports whether the record tells who leads. A join or a health result doesn't, since standbys send them too.
// Nor does the end of the backup's term: a successor may have begun in the lost time, and the targets may show it.
func (f *recordApplier) isNews(c *Component) bool {
	isEndNews := !f.group.has(feature.LostSuccessors)
	switch d := f.record.Event.Data.(type) {
	case *journal.Grant, *journal.Confirm:
		return true
	case *journal.Ready:
		return c.Term.Unvouched().Reason == ""
	case *journal.Watch: // a target that still shows the backup's leader has had no other
		if c.Term == nil && !isEndNews {
			return c.Intent != nil && c.Intent.Leader == nil && c.Intent.Outdated(d.Entry, nil)
		}
		return c.Term != nil && d.Entry != nil && d.Entry.Session == c.Term.Session
	case *journal.Release, *journal.Revoke:
		return isEndNews
	case *journal.Withdraw:
		return isEndNews || c.HasEnded()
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
