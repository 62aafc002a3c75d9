package search

import (
	"errors"
	"fmt"
	"time"

	"github.com/leadership-journal/journald/internal/sim"
	"github.com/leadership-journal/journald/projector"
)

// The target may be a latch that another election uses too. journald's entry comes first
// there, so a participant wins only without it. The target does as adapters/zk/foreign.go does.

// latch is the truth about that election.
type latch struct {
	isMarked bool      // by the target, as another election's
	wasMet   bool      // a write has met the participant in an external group
	joinedAt time.Time // zero without a participant
}

var errOtherElection = fmt.Errorf("another election uses the path: %w", projector.ErrPermanent)

func (w *world) setParticipants(names ...string) {
	if w.latch.joinedAt = (time.Time{}); names != nil {
		w.latch.joinedAt = time.Now()
	}
	w.note("latch", fmt.Sprint(names), 0)
	w.target.Change(func(s *sim.State) { s.Participants = names })
	w.targetChanged(nil)
}

func participantJoins(pause time.Duration) act {
	return act{pause, "A participant of another election joins the latch", func(w *world) { w.setParticipants("stranger") }}
}

func participantLeaves(pause time.Duration) act {
	return act{pause, "The participant leaves the latch", func(w *world) { w.setParticipants() }}
}

// strayParticipant stays for good.
func strayParticipant(w *world) []fault {
	fits := func(last, due *step) bool { return w.latch.joinedAt.IsZero() && after(writing)(last, due) }
	join := participantJoins(0)
	return []fault{newFault("participant", join.text, fits, func(*step) { join.do(w) })}
}

// pushToLatch is the write of an instance to such a target.
func (w *world) pushToLatch(doc *projector.Document) (projector.Receipt, error) {
	state := w.target.Show()
	unchanged := projector.Receipt{Revision: state.Revision}
	switch {
	case state.Participants != nil:
		return unchanged, w.pushBesideParticipant(doc)
	case len(doc.Entries) == 0:
		return unchanged, nil
	case w.latch.isMarked && !doc.Managed:
		return unchanged, errOtherElection
	}
	w.latch.isMarked = false
	return w.target.Push(w.ctx, doc)
}

func (w *world) pushBesideParticipant(doc *projector.Document) (err error) {
	before := w.target.Show()
	hasEntry := before.Entries[doc.Component] != nil
	w.latch.isMarked, w.latch.wasMet = !doc.Managed, !w.route.isManaged
	switch {
	case !hasEntry && len(doc.Entries) == 0:
		return nil
	case hasEntry && !doc.KeepsLatch:
		w.target.Change(func(s *sim.State) { s.Set(doc.Component, nil) })
	case hasEntry && doc.Entries[doc.Component].Leader != nil:
		var receipt projector.Receipt
		if receipt, err = w.target.Push(w.ctx, doc); receipt.Wrote {
			err = projector.ErrUnknownOutcome
		}
	}
	if w.target.Show().Revision != before.Revision {
		w.targetChanged(w.active)
		w.active.changes <- w.target.Show() // the write has failed, so only the watch tells of it
	}
	return errors.Join(errOtherElection, err)
}

// mustMakeWay reports whether the target is out of use, so that it owes a page in place of the leader.
func (j *judge) mustMakeWay(l *lock) bool {
	hasParticipant := !j.latch.joinedAt.IsZero()
	return j.latch.wasMet || (hasParticipant && (!j.route.isManaged || l.shown == nil))
}

// lackInLatch is [judge.lack] for a term that works while another election uses the latch, or has used it.
func (j *judge) lackInLatch(t *term) string {
	switch l := t.lock; {
	case j.mustMakeWay(l) && l.shown != nil:
		return "journald's entry has blocked another election"
	case !j.mustMakeWay(l) && l.shown != t:
		return fmt.Sprintf("the target has not shown %s for %s", t, l.component)
	case !j.isPaged(l):
		return "another election has used the latch without a critical alert"
	}
	return ""
}

func (j *judge) isLatchShared() bool { return j.latch.wasMet || !j.latch.joinedAt.IsZero() }
