package view

import (
	"cmp"
	"time"

	"github.com/leadership-journal/journald/journal"
)

// Rehearsal is the expected effect of an event.
//
// Deprecated: use [DryRun].
type Rehearsal = DryRun

// Prospect is the expected leader of a component.
//
// Deprecated: use [Outcome].
type Prospect = Outcome

// Chance tells whether a candidate can take over a component.
//
// Deprecated: use [Eligibility].
type Chance = Eligibility

// Attend makes the next Decide examine a candidate's group and components.
//
// Deprecated: use [View.Requeue].
func (v *View) Attend(group, candidate string) { v.Requeue(group, candidate) }

// Reconsider makes the next Decide examine a group and all its components.
//
// Deprecated: use [View.RequeueGroup].
func (v *View) Reconsider(group string) { v.RequeueGroup(group) }

// Rehearse returns the effect of an event as if it were the next record.
//
// Deprecated: use [View.DryRun].
func (v *View) Rehearse(e *journal.Event, now time.Time, live Liveness) (*DryRun, error) {
	return v.DryRun(e, now, live)
}

// Chances returns the eligibility of a component's candidates and its holder.
//
// Deprecated: use [Group.RankCandidates].
func (g *Group) Chances(c *Component, now time.Time, live Liveness) []Eligibility {
	return g.RankCandidates(c, now, live)
}

// MustGo reports whether a yield is enforced by ending the holder's lease.
//
// Deprecated: use [Group.MustYield].
func (g *Group) MustGo(t *Term) bool { return g.MustYield(t) }

// Says reports whether a policy record repeats the configuration.
//
// Deprecated: use [FromFile.Matches].
func (c *FromFile) Says(d *journal.Policy) bool { return c.Matches(d) }

// Overtaken reports whether the target shows something else than was written.
//
// Deprecated: use [Target.IsOverwritten].
func (t *Target) Overtaken() bool { return t.IsOverwritten() }

// Expected reports whether a guarded system must show a leader.
//
// Deprecated: use [Component.ExpectsLeader].
func (c *Component) Expected() bool { return c.ExpectsLeader() }

// Alone reports whether no other candidate could take over.
//
// Deprecated: use [Steering.HasNoSuccessor].
func (g *Group) Alone(c *Component) bool { return g.HasNoSuccessor(c) }

// HasNoSuccessor reports whether no other candidate could take over.
//
// Deprecated: use [Steering.HasNoSuccessor].
func (g *Group) HasNoSuccessor(c *Component) bool { return g.steeringAtAlert(c).HasNoSuccessor(c) }

// Covered reports whether a candidate can skip the election of a component.
//
// Deprecated: use [Steering.CanSkipElection].
func (g *Group) Covered(c *Component, k *Candidate) bool { return g.CanSkipElection(c, k) }

// CanSkipElection reports whether a candidate can skip the election of a component.
//
// Deprecated: use [Steering.CanSkipElection].
func (g *Group) CanSkipElection(c *Component, k *Candidate) bool {
	return g.steeringAtAlert(c).CanSkipElection(c, k)
}

// StandBackReason tells why a candidate must not contend for a component, or returns "".
//
// Deprecated: use [Steering.StandBackReason].
func (g *Group) StandBackReason(c *Component, k *Candidate) string {
	return g.steeringAtAlert(c).StandBackReason(c, k)
}

// steeringAtAlert serves the methods that take no time. The date of an alert is one that has certainly passed.
func (g *Group) steeringAtAlert(c *Component) *Steering {
	return g.SteeringAt(cmp.Or(c.lossPage(), &Alert{}).Since)
}

// Keeps reports whether journald writes a target.
//
// Deprecated: use [Group.KeepsInSync].
func (g *Group) Keeps(spec *journal.Target) bool { return g.KeepsInSync(spec) }

// Left returns the record with which the leader of an open term has left.
//
// Deprecated: use [Group.HolderLeft].
func (g *Group) Left(t *Term) uint64 { return g.HolderLeft(t) }

// Succession returns the terms of the component, the newest first.
//
// Deprecated: use [Component.TermHistory].
func (c *Component) Succession() (terms []Session, older bool) { return c.TermHistory() }

// Before returns the group and the component that a record is about.
//
// Deprecated: use [View.Lookup].
func (v *View) Before(r *journal.Record) (*Group, *Component) { return v.Lookup(r) }
