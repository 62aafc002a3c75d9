package view

import (
	"cmp"
	"slices"
	"time"
)

// Hindsight has the facts about a group at a past moment that were recorded after it: that
// a leader had stopped, that another one had begun, or that none was known.
type Hindsight struct {
	interruptions []Interruption // those that were open
	components    map[string]pastComponent
}

// pastComponent is the state of a component at the moment.
type pastComponent struct {
	terms         []Session // those that had begun, oldest first; nil if the past view has them right
	intent        *Intent   // of the last one, if that is still known
	stopped       *Term     // how the last one had stopped, if it is still open
	ends          []EndNote
	interruptions []Interruption
}

// Hindsight returns the corrections for a group in the view of a past moment, which has the
// records up to a sequence. It covers the terms that this view remembers.
func (v *View) Hindsight(group string, sequence uint64, at time.Time) *Hindsight {
	h, g := &Hindsight{components: map[string]pastComponent{}}, v.groups[group]
	if g == nil {
		return h
	}
	for _, i := range slices.Concat(g.Interruptions, g.Unobserved) {
		if i.overlaps(Period{Since: at, Until: at}) {
			h.interruptions = append(h.interruptions, Interruption{Observer: i.Observer, Since: i.Since})
		}
	}
	for _, c := range g.Components {
		if p := c.lookBack(sequence, at); p.terms != nil || p.interruptions != nil {
			h.components[c.Name] = p
		}
	}
	return h
}

func (c *Component) lookBack(sequence uint64, at time.Time) (p pastComponent) {
	for _, i := range c.handoverState().Interruptions {
		if i.overlaps(Period{Since: at, Until: at}) {
			p.interruptions = []Interruption{{Observer: i.Observer, Since: i.Since, Reason: i.Reason}}
		}
	}
	if c.Shown <= sequence && (c.Term == nil || c.Term.Stopped == 0) {
		return p
	}

	terms := c.copyTerms()
	i := slices.IndexFunc(terms, func(s Session) bool { return !s.Period().Since.After(at) })
	if i < 0 || terms[i].Since == 0 {
		return p
	}
	last := &terms[i]
	if last.Period().Until.After(at) {
		last.Until, last.Ended = 0, 0
	}
	if last.Epoch <= sequence && (last.Until == 0 || (last.Ended != 0 && last.Ended <= sequence)) {
		return p
	}
	if l := c.Leader(); l != nil && l.Session == last.ID {
		p.intent = c.Intent
	}
	if last.Until != 0 && last.Ended == 0 {
		p.stopped = &Term{Released: c.Term.Released, ReleasedBy: c.Term.ReleasedBy, Ready: c.Term.Ready, ReadyReason: c.Term.ReadyReason}
		p.stopped.Yield, p.stopped.Notes = c.Term.Yield, &TermNotes{Lapsed: c.Term.HasLapsed()}
	}
	p.terms, p.ends = terms[i:], slices.Clone(c.handoverState().Ends)
	slices.Reverse(p.terms)
	return p
}

// copyTerms returns all terms, the newest first. A late one without an end has that of the next grant.
func (c *Component) copyTerms() (terms []Session) {
	var next uint64
	for s := range c.AllTerms {
		term := *s
		term.Attempts, term.Ended, next = nil, cmp.Or(s.Ended, next), s.Epoch
		if term.Ended == 0 && c.Term != nil && !c.Term.Confirmed { // until its work begins a session has no times
			term.Since = timestampOf(c.Term.Since)
		}
		terms = append(terms, term)
	}
	return terms
}

// Correct temporarily applies the hindsight to the group of its moment. The
// caller must call undo before the next Apply or Hash.
func (g *Group) Correct(h *Hindsight) (undo func()) {
	unobserved := g.Unobserved
	if h.interruptions != nil {
		g.Unobserved = h.interruptions
	}
	var undos []func()
	for name, past := range h.components {
		if c := g.Components[name]; c != nil {
			undos = append(undos, g.correct(c, past))
		}
	}
	return func() {
		g.Unobserved = unobserved
		for _, undo := range undos {
			undo()
		}
	}
}

func (g *Group) correct(c *Component, past pastComponent) (undo func()) {
	was, handover := *c, *c.handoverState()
	c.Handover = &handover
	if past.interruptions != nil {
		handover.Interruptions = past.interruptions
	}
	if past.terms != nil {
		g.setPastTerms(c, past)
	}
	return func() {
		g.setTerm(c, was.Term)
		c.Handover, c.Sessions, c.Epoch, c.Intent, c.LeaderlessSince = was.Handover, was.Sessions, was.Epoch, was.Intent, was.LeaderlessSince
	}
}

func (g *Group) setPastTerms(c *Component, past pastComponent) {
	last := past.terms[len(past.terms)-1]
	if c.Epoch != last.Epoch {
		c.Intent = past.intent
	}
	if until := last.Period().Until; c.Epoch != last.Epoch || c.LeaderlessSince.IsZero() || until.Before(c.LeaderlessSince) {
		c.LeaderlessSince = until
	}
	c.Epoch, c.Sessions = last.Epoch, past.terms
	c.Handover.Told, c.Handover.Released, c.Handover.Ends, c.Handover.Late = 0, 0, past.ends, nil
	if last.Ended != 0 {
		g.setTerm(c, nil)
		return
	}
	c.Sessions = past.terms[:len(past.terms)-1]
	t := *cmp.Or(past.stopped, &Term{})
	t.Epoch, t.Candidate, t.Session, t.Since = last.Epoch, last.Candidate, last.ID, last.Since.time()
	t.Began, t.Stopped, t.Confirmed, t.ConfirmedBy = last.Since, last.Until, last.Confirmed != 0, last.Confirmed
	g.setTerm(c, &t)
}
