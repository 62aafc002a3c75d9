package view

import (
	"maps"
	"slices"

	"github.com/leadership-journal/journald/policy"
)

// termIndex maps candidates to the components that they lead or used to lead.
//
// The state stores each term with its component. But many records, such as
// health reports, name only a candidate, and scanning all of a group's
// components for each of them would be slow. The index is not part of
// snapshots; rebuildIndex derives it from the state.
type termIndex struct {
	joinedCandidateCount int                   // number of candidates that have joined
	byHolder             map[string]*heldTerms // by candidate

	// byStoppingLeader has the components that each former leader may still be
	// working for, as in [Handover.Stopping].
	byStoppingLeader map[string]map[*Component]struct{}

	// overlapsByCandidate holds, for each candidate, the components in which
	// its term was superseded without a revoke. It may include components where
	// that overlap has been resolved since.
	overlapsByCandidate map[string]map[*Component]bool
}

// heldTerms lists the components that a candidate leads, in no particular
// order. Each component knows its own position, so that it can be removed in
// constant time. For every component c with an open term:
//
//	c.holderTerms.components[c.indexInHolderTerms] == c
type heldTerms struct {
	candidate  string
	components []*Component
}

// addCandidate registers a candidate that has joined with its components.
func (g *Group) addCandidate(k *Candidate) {
	g.index.joinedCandidateCount++
	for _, name := range k.Components {
		if c := g.component(name); !slices.Contains(c.candidates, k) {
			c.candidates = append(c.candidates, k)
		}
	}
}

// removeCandidate removes a candidate from its components.
func (g *Group) removeCandidate(k *Candidate) {
	g.index.joinedCandidateCount--
	for _, name := range k.Components {
		c := g.component(name)
		c.candidates = slices.DeleteFunc(c.candidates, func(other *Candidate) bool {
			return other == k
		})
	}
}

// setTerm sets the open term of a component, and updates the index. If t is
// nil, the component has no open term.
func (g *Group) setTerm(c *Component, t *Term) {
	if c.Term != nil {
		g.index.remove(c)
	}
	c.Term = t
	if t != nil {
		g.index.add(c)
	}
}

// add lists c under the holder of its open term.
func (x *termIndex) add(c *Component) {
	if x.byHolder == nil {
		x.byHolder = map[string]*heldTerms{}
	}
	held := x.byHolder[c.Term.Candidate]
	if held == nil {
		held = &heldTerms{candidate: c.Term.Candidate}
		x.byHolder[held.candidate] = held
	}

	c.Term.Candidate = held.candidate // all its terms share one copy of the name
	c.holderTerms = held
	c.indexInHolderTerms = int32(len(held.components))
	held.components = append(held.components, c)
}

// remove takes c out of its holder's list.
func (x *termIndex) remove(c *Component) {
	held := c.holderTerms
	c.holderTerms = nil

	// Move the last component into the position that becomes free.
	last := len(held.components) - 1
	moved := held.components[last]
	moved.indexInHolderTerms = c.indexInHolderTerms
	held.components[c.indexInHolderTerms] = moved
	held.components[last] = nil
	held.components = held.components[:last]

	if len(held.components) == 0 {
		delete(x.byHolder, held.candidate)
	}
}

// addOverlap notes an overlap of a candidate's superseded term.
func (x *termIndex) addOverlap(candidate string, c *Component) {
	if x.overlapsByCandidate == nil {
		x.overlapsByCandidate = map[string]map[*Component]bool{}
	}
	if x.overlapsByCandidate[candidate] == nil {
		x.overlapsByCandidate[candidate] = map[*Component]bool{}
	}
	x.overlapsByCandidate[candidate][c] = true
}

// heldBy returns the components that a candidate leads.
func (x *termIndex) heldBy(candidate string) []*Component {
	if held := x.byHolder[candidate]; held != nil {
		return held.components
	}
	return nil
}

// LedBy returns the components that a candidate leads, in no particular order.
// The caller must not change the slice.
func (g *Group) LedBy(candidate string) []*Component { return g.index.heldBy(candidate) }

// updateStoppingLeaders brings x.byStoppingLeader in line with
// c.Handover.Stopping, by removing all entries for c and adding the current
// ones.
func (x *termIndex) updateStoppingLeaders(c *Component) {
	if c.Handover == nil || (len(c.Handover.Stopping) == 0 && !c.inFormerLeaderIndex) {
		return
	}

	for candidate, components := range x.byStoppingLeader {
		delete(components, c)
		if len(components) == 0 {
			delete(x.byStoppingLeader, candidate)
		}
	}

	c.inFormerLeaderIndex = len(c.Handover.Stopping) > 0
	for _, former := range c.Handover.Stopping {
		if x.byStoppingLeader == nil {
			x.byStoppingLeader = map[string]map[*Component]struct{}{}
		}
		if x.byStoppingLeader[former.Candidate] == nil {
			x.byStoppingLeader[former.Candidate] = map[*Component]struct{}{}
		}
		x.byStoppingLeader[former.Candidate][c] = struct{}{}
	}
}

// FormerlyLedBy returns the components of which a candidate was the holder and
// has not reported that it stopped, unordered. See [Group.StoppingUntil].
func (g *Group) FormerlyLedBy(candidate string) []*Component {
	return slices.Collect(maps.Keys(g.index.byStoppingLeader[candidate]))
}

// componentsOf returns the components that a candidate leads or may lead.
func (g *Group) componentsOf(candidate string) []*Component {
	var components []*Component
	if k := g.Candidates[candidate]; k != nil {
		for _, name := range k.Components {
			if c := g.Components[name]; c != nil {
				components = append(components, c)
				components = append(components, g.componentsSharingCandidates(c)...)
			}
		}
	}
	return append(components, g.index.heldBy(candidate)...)
}

// componentsSharingCandidates returns the components that borrow the candidates
// of c because nobody has joined for them, such as Flink's jobs. See
// candidatesFor.
func (g *Group) componentsSharingCandidates(c *Component) (sharing []*Component) {
	if c.Term == nil || g.usesLegacyRules() || g.Policy.Election == policy.Managed {
		return nil
	}
	holder := g.Candidates[c.Term.Candidate]
	if holder == nil || len(holder.Components) == 0 || holder.Components[0] != c.Name {
		return nil
	}

	for _, other := range g.index.heldBy(c.Term.Candidate) {
		if len(other.candidates) == 0 {
			sharing = append(sharing, other)
		}
	}
	return sharing
}

// rebuildIndex sets the derived fields after a state was restored from a
// snapshot.
func (g *Group) rebuildIndex() {
	g.index = termIndex{}
	for _, c := range g.Components {
		for i := range c.Sessions {
			c.Sessions[i].idSuffix = sessionIDSuffix(c.Sessions[i].ID)
		}
		if c.Term != nil {
			g.index.add(c)
		}
		c.inFormerLeaderIndex = false
		g.index.updateStoppingLeaders(c)
		for _, o := range c.handoverState().Overlaps {
			if s := c.endedSession(o.Session); s != nil {
				g.index.addOverlap(s.Candidate, c)
			}
		}
	}

	for _, k := range g.Candidates {
		k.updateLastRunFailed()
		if k.Joined != 0 {
			g.addCandidate(k)
		}
	}
}
