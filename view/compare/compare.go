// Package compare checks whether the leaders published in a backend match the
// journal.
//
// journald publishes each leader to targets, such as ConfigMaps or znodes,
// together with the journal sequence that fences off older writes. The caller
// reads a target, and this package tells whether its content is right, and if
// not, why.
//
// The checks are those of rule Drift and rule ForeignEntry, applied to the
// current content only. They change nothing. A candidate name or properties
// that only one side has are ignored, because some layouts can't store them.
package compare

import (
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// States of a Finding.
const (
	Same     = "same"
	Differs  = "differs"
	Observed = "observed" // journald does not write this target, so there is nothing to compare
)

// Reasons for a difference.
const (
	Missing       = "missing"        // the target shows no leader, and must show one
	Outdated      = "outdated"       // the target still shows the previous leader info
	OtherLeader   = "other-leader"   // the target shows leader info that the journal never had
	LowerSequence = "lower-sequence" // the entry is right, but its sequence is missing or too low
	Foreign       = "foreign-entry"  // the target shows a leader, and must show none
	Ahead         = "ahead"          // the target's sequence is beyond the end of the journal
	OtherJournal  = "other-journal"  // the object belongs to another journal
)

// NotKnown is the reason for which the targets of a component are only observed after a
// restore: the leader may have changed in the lost time, so there is none that they must show.
const NotKnown = "leader-not-known"

// Finding is the result of a comparison.
type Finding struct {
	State    string              // result: Same, Differs or Observed
	Reason   string              // reason for the difference, NotKnown, or empty
	Leader   *journal.LeaderInfo // the expected leader, or nil if none is expected
	Sequence uint64              // the lowest acceptable sequence
}

// Shown is the content that was read from a target for one component.
type Shown struct {
	Entry    *journal.LeaderInfo // nil if the target shows no leader
	Sequence uint64              // 0 if the target carries no sequence

	OfOtherJournal bool
}

// Target compares a target of a group with the view. The parameter newest is
// the newest sequence in the view.
func Target(newest uint64, g *view.Group, c *view.Component, spec *journal.Target, shown Shown) Finding {
	if !g.KeepsInSync(spec) {
		return Finding{State: Observed}
	}
	if c.IsWithheld() {
		return Finding{State: Observed, Reason: NotKnown}
	}

	var f Finding
	if c.Intent != nil {
		f.Leader = c.Intent.Leader
		f.Sequence = c.Intent.Sequence
	}
	f.Reason = entryReason(c.Intent, c.Targets[spec.Name], shown)

	if spec.Guarded {
		f.Sequence = 0 // guarded targets have no sequence
	} else if shown.OfOtherJournal {
		f.Reason = OtherJournal
	} else if f.Leader != nil || shown.Sequence > newest {
		f.checkSequence(newest, shown.Sequence)
	}
	return f.withState()
}

// BuiltIn compares the key of a component in the built-in key-value bucket. The
// key has a sequence even if there is no leader.
func BuiltIn(newest uint64, c *view.Component, shown Shown) Finding {
	if c.IsWithheld() {
		return Finding{State: Observed, Reason: NotKnown}
	}
	f := Finding{Leader: c.Leader(), Sequence: c.Shown, Reason: entryReason(c.Intent, nil, shown)}
	f.checkSequence(newest, shown.Sequence)
	return f.withState()
}

// entryReason returns the reason for which an entry is wrong, or "" if it is
// right.
func entryReason(intent *view.Intent, target *view.Target, shown Shown) string {
	switch {
	case intent == nil && shown.Entry == nil, intent != nil && intent.Shown(shown.Entry):
		return ""
	case shown.Entry == nil:
		return Missing
	case intent != nil && intent.Outdated(shown.Entry, target):
		return Outdated
	case intent == nil || intent.Leader == nil:
		return Foreign
	}
	return OtherLeader
}

// checkSequence sets the reason if the sequence is wrong. The reason Ahead
// takes precedence over any other, because journald can't correct the entry
// then.
func (f *Finding) checkSequence(newest, shown uint64) {
	switch {
	case shown > newest:
		f.Reason = Ahead
	case shown < f.Sequence && f.Reason == "":
		f.Reason = LowerSequence
	}
}

// withState sets the state that belongs to the reason.
func (f Finding) withState() Finding {
	f.State = Differs
	if f.Reason == "" {
		f.State = Same
	}
	return f
}
