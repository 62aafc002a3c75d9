package view

import (
	"cmp"
	"slices"

	"github.com/leadership-journal/journald/internal/lib/feature"
	"github.com/leadership-journal/journald/journal"
)

// Rule Epoch: the rules know a term only by the sequence of its grant. Users get its epoch, which counts the records too, but leaps
// ahead to the number that a takeover states. Only answers are translated, and only here. No rule reads an epoch, so that a wrong
// clock changes no decision.
//
// The clock of each grant would need a number in each session and a floor for delisted names, and any glitch would spoil it.
// Evidence from clients misses jobs, an operator's command comes late, and refusing to create a journal implicitly misses copies.
// Skipping sequences at each start would leave gaps for checkpoints, the archive and imports to handle.

// epochLeap says that a record has this epoch, and that the next ones count on from it.
type epochLeap struct {
	Sequence uint64        `json:"sequence"`
	Epoch    journal.Epoch `json:"epoch"`
}

// epochLeaps is sorted by both fields. It only grows, so a later view translates the past as an earlier one did.
type epochLeaps []epochLeap

func (leaps epochLeaps) epochOf(sequence uint64) journal.Epoch {
	next, _ := slices.BinarySearchFunc(leaps, sequence+1, func(l epochLeap, s uint64) int { return cmp.Compare(l.Sequence, s) })
	if next == 0 {
		return journal.Epoch(sequence)
	}
	last := leaps[next-1]
	return last.Epoch + journal.Epoch(sequence-last.Sequence)
}

// EpochOf returns the epoch of a term that a record has granted, or 0 for 0. The view must have applied that record.
func (v *View) EpochOf(granted uint64) journal.Epoch { return v.epochs.epochOf(granted) }

// EpochOf is [View.EpochOf] of the group's view.
func (g *Group) EpochOf(granted uint64) journal.Epoch {
	if g.epochs == nil { // a group without a view
		return journal.Epoch(granted)
	}
	return g.epochs.epochOf(granted)
}

// IsFromOtherJournal reports whether a record with this sequence and epoch belongs to another history than
// the view's. No two histories leap alike, so the pair identifies one. A view that is behind can't tell.
func (v *View) IsFromOtherJournal(sequence uint64, epoch journal.Epoch) bool {
	if epoch > v.EpochOf(v.sequence) {
		return false
	}
	return sequence > v.sequence || v.EpochOf(sequence) != epoch
}

// raiseEpochs never lowers them, whatever the clock of the new instance shows. Only takeovers matter
// to them, so that a view of one group, which gets no other records about the journal, has the same.
func (v *View) raiseEpochs(sequence uint64, d *journal.Takeover) {
	if !feature.ClockEpochs.In(v.rulesVersion) {
		return
	}
	// The sequences that a restore skips follow the clock already. On top of the last leap, they would put the epochs years ahead.
	counted := v.EpochOf(sequence)
	if n := len(v.epochs); n > 0 && d.Skipped < sequence-v.epochs[n-1].Sequence {
		counted -= journal.Epoch(d.Skipped)
	}
	if epoch := max(counted, d.Epoch, journal.Epoch(sequence)); epoch != v.EpochOf(sequence) {
		v.epochs = append(v.epochs, epochLeap{sequence, epoch})
	}
}
