package view

import (
	"fmt"
	"time"

	"github.com/leadership-journal/journald/journal"
)

// The alerts for clients that pass on different tokens (rule Tokens). Both need epochs that are above the sequences.

// isEpochAbove reports whether the epoch of a record is above a sequence.
func (g *Group) isEpochAbove(record, sequence uint64) bool {
	return uint64(g.EpochOf(record)) > sequence
}

// hasHigherEpochs reports whether the next grant gets an epoch above its sequence, as any later record then does.
func (g *Group) hasHigherEpochs() bool {
	const later = 1 << 52
	return g.isEpochAbove(later, later)
}

// noteToken is called when a candidate's term has begun.
func (f *recordApplier) noteToken() {
	g, c, granted := f.group, f.component, f.record.Sequence
	if g.isEpochAbove(granted, granted) && c.tokenOf(g.Candidates[c.Term.Candidate]) == marked {
		c.LastMarked = granted
	}
}

// forgetTokens is for an operator who ends an election, and so answers for its fence.
func (c *Component) forgetTokens() { c.LastMarked = 0 }

// updateMixedEpochsAlert warns while epochs are above sequences, and a component has both marked and unmarked candidates
// (rule MixedEpochs).
func (d *decider) updateMixedEpochsAlert() {
	g, c := d.group, d.component
	if !g.hasHigherEpochs() || !g.hasMixedTokens(c) {
		d.clearAlert(AlertMixedEpochs, "its candidates pass on the same kind of epoch", 0)
		return
	}
	d.raiseAlert(AlertMixedEpochs, 0, func() string {
		use := g.tokenUse(c, g.restingJobsOf(c))
		return fmt.Sprintf("a fence that has seen the epoch of %s refuses the lower ones of %s; upgrade the latter, "+
			"or let a client of your own pass on token and set the label %s", listNames(use.Marked), listNames(use.Unmarked), journal.TokenLabel)
	})
}

// updateLowEpochAlert pages if the newest leader is unmarked, and the sequence of its grant is below the epoch of an earlier marked
// leader (rule LowEpoch).
func (d *decider) updateLowEpochAlert() {
	holder := d.group.holderWithLowEpoch(d.component)
	if holder == "" {
		d.clearAlert(AlertLowEpoch, "its last leader no longer passes on a lower epoch, or no leader is wanted", 0)
		return
	}
	if d.mayStillJoin(holder) {
		return
	}
	d.raiseAlert(AlertLowEpoch, d.component.Granted, func() string {
		return fmt.Sprintf("%s has not set the label %s to true, so it may pass on %d as its epoch, which a fence refuses after "+
			"the epoch %d of an earlier leader; upgrade it, or let an upgraded candidate lead",
			holder, journal.TokenLabel, d.component.Granted, d.group.EpochOf(d.component.LastMarked))
	})
}

// joinWithin is the time by which a grant may overtake its sender's join, which has the label, as after a lost connection.
const joinWithin = 10 * time.Second

func (d *decider) mayStillJoin(holder string) bool {
	if k := d.group.Candidates[holder]; k != nil && k.JoinedAnew != 0 {
		return false
	}
	t := d.component.Term
	return t != nil && !d.deadlinePassed(t.Since.Add(joinWithin))
}

// holderWithLowEpoch returns the newest leader if it is unmarked and has followed a marked one, however long ago, or "".
func (g *Group) holderWithLowEpoch(c *Component) string {
	switch {
	case c.LastMarked == 0, c.LastMarked == c.Granted, c.HasEnded():
		return ""
	case !g.isEpochAbove(c.LastMarked, c.Granted): // a restore has lifted the sequences
		return ""
	case c.Term == nil && !c.IsJob() && g.recordedDemand(c) != wanted: // the short run of a job must page, but not a stopped service
		return ""
	}
	if holder := c.newestHolder(); c.tokenOf(g.Candidates[holder]) == unmarked {
		return holder
	}
	return ""
}
