package observer

import (
	"context"

	"github.com/leadership-journal/journald/internal/lib/witness"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// ManagedHolders returns the processes that hold managed terms, each with the container that its
// join has named. That is "" if it has named none, or if a namesake has joined since.
func (r *Recorder) ManagedHolders() map[view.Holder]string {
	holders := map[view.Holder]string{}
	r.journal.Read(func(v *view.View) {
		for _, g := range v.Groups() {
			if g.Policy.Election == policy.Managed {
				addHolders(holders, g)
			}
		}
	})
	return holders
}

func addHolders(holders map[view.Holder]string, g *view.Group) {
	for _, c := range g.Components {
		if t := c.Term; t != nil && !t.Released {
			container := ""
			if k := g.Candidates[t.Candidate]; k != nil && k.Incarnation == t.Incarnation {
				container = k.Labels[witness.ContainerLabel]
			}
			holders[view.Holder{Group: g.Name, Candidate: t.Candidate, Incarnation: t.Incarnation}] = container
		}
	}
}

// RecordCrash ends the candidacy and the terms of a dead process. Its leave does both, unless a namesake has replaced it.
func (r *Recorder) RecordCrash(ctx context.Context, h view.Holder, proof *witness.Proof) error {
	leave := &journal.Leave{Candidate: h.Candidate, Incarnation: h.Incarnation, Reason: proof.Reason}
	acks, err := r.appendEvents(ctx, Key{Group: h.Group}, proof.At, leave)
	if err != nil {
		return err
	}
	if err := r.journal.await(ctx, acks[0].Sequence); err != nil {
		return err
	}
	for key, session := range r.unreleasedSessions(h) {
		if _, err := r.appendEvents(ctx, key, proof.At, &journal.Release{Session: session, Reason: proof.Reason}); err != nil {
			return err
		}
	}
	return nil
}

func (r *Recorder) unreleasedSessions(h view.Holder) map[Key]string {
	sessions := map[Key]string{}
	r.journal.Read(func(v *view.View) {
		if g := v.Group(h.Group); g != nil {
			for _, c := range g.LedBy(h.Candidate) {
				if c.Term.Incarnation == h.Incarnation && !c.Term.Released {
					sessions[Key{Group: h.Group, Component: c.Name}] = c.Term.Session
				}
			}
		}
	})
	return sessions
}
