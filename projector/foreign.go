package projector

import (
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/leadership-journal/journald/internal/lib/shell"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// A target may point at something that is not journald's: another election, or another program's data. The target
// itself refuses such a write, and remembers an election in its backend, so that the refusal outlasts this journal
// too. The projector tells it what only the journal knows, and has it look as soon as a participant appears.

// CheckText returns an error if a component's entry must not be overwritten. A target calls it for
// a text that is no leader in its layout, unless the entry's fence shows an earlier write.
func (d *Document) CheckText(component, text string) error {
	if d.Lifts || d.Entries[component].WasWritten || isPlaceholder(text) {
		return nil
	}
	return fmt.Errorf("the entry holds text that is no leader, and may be another program's: correct the target, or overwrite it with `%s`",
		d.LiftCommand())
}

// isPlaceholder reports whether a text is an empty JSON object, or at most one token without braces.
func isPlaceholder(text string) bool {
	text = strings.TrimSpace(text)
	endsToken := func(r rune) bool { return r == '{' || r == '}' || r == ' ' || !unicode.IsPrint(r) }
	return text == "{}" || (utf8.ValidString(text) && !strings.ContainsFunc(text, endsToken))
}

// LiftCommand returns the command that sets [Document.Lifts].
func (d *Document) LiftCommand() string {
	return shell.Command("journald adopt --target "+shell.Word(d.Target)+" --reason TEXT", d.Group)
}

// wasWritten returns [Entry.WasWritten].
func wasWritten(t *view.Target) bool {
	switch {
	case t == nil:
		return false
	case t.Shows != nil:
		return true
	}
	return t.Pushed != 0 && t.Error == "" // the refused withdrawal of a forgotten component counts as pushed too
}

// liftRefusals carries out an order to adopt a target. It is good for one write to each object that the backend
// answers, so it can't overwrite what appears later. A takeover drops it, and `adopt` then asks for a repetition.
func (c *Core) liftRefusals(g *view.Group, d *journal.Policy) {
	spec := g.TargetSpec(d.AdoptedTarget())
	if spec == nil || !refusesForeign(spec) {
		return
	}
	for name, component := range componentsOf(g, spec, Object{}) {
		if t := component.Targets[spec.Name]; t != nil && !t.Retired {
			o := c.targetObjectFor(g, spec, name)
			c.verifyAfresh(o, component)
			c.writers[o].lifts = true
		}
	}
}

func refusesForeign(spec *journal.Target) bool {
	return !spec.Observe && !spec.Guarded && !isService(*spec)
}

// endLift is called with the result of each write.
func (w *writer) endLift(err error) {
	if isAnswered := err == nil || errors.Is(err, ErrPermanent); isAnswered && w.document.Lifts {
		w.lifts = false
	}
}

// checkParticipants has a target look at the participants in a component's object at once,
// after a record that may have brought one, or has ended the term for which they were held back.
func (c *Core) checkParticipants(g *view.Group, component *view.Component, r *journal.Record) {
	if _, isWatch := r.Event.Data.(*journal.Watch); !isWatch && component.Shown != r.Sequence {
		return
	}
	for i := range g.Targets {
		if spec := &g.Targets[i]; refusesForeign(spec) && hasParticipants(component.Targets[spec.Name]) {
			c.verifyAfresh(c.targetObjectFor(g, spec, component.Name), component)
		}
	}
}

func hasParticipants(t *view.Target) bool { return t != nil && len(t.Participants) > 0 }

// needsLook reports whether a component's own object needs a push although there is no entry to write.
func (w *writer) needsLook(g *view.Group) bool {
	component := g.Components[w.object.Component]
	return component != nil && (w.lifts || hasParticipants(component.Targets[w.object.Target]))
}

// isElecting returns [Document.Managed]. Until journald's first grant, the old election of a service that moves is still the real one.
func isElecting(g *view.Group, o Object) bool {
	component := g.Components[o.Component]
	return g.Policy.Election == policy.Managed && (component == nil || !g.AwaitsFirstGrant(component))
}

// keepsLatch returns [Document.KeepsLatch]. A participant that has won never gives way, so the latch is also kept
// during a failover. Replicas that only report their own lock are elected in vain, so that time is limited.
func (c *Core) keepsLatch(g *view.Group, w *writer, now time.Time) bool {
	component := g.Components[w.object.Component]
	if component == nil || !isElecting(g, w.object) {
		return false
	}
	if state, _ := g.LastKnownAvailability(component); state == view.Led {
		w.leaderlessSince = time.Time{}
		return true
	}
	if w.leaderlessSince.IsZero() {
		w.leaderlessSince = now
	}
	return now.Sub(w.leaderlessSince) < time.Duration(g.Policy.LeaderlessAfter) && g.HasLivingCandidate(component, now, c.Liveness())
}

// withoutFalseLeader returns o without the leader that a znode of journald only pretends. That znode is then
// the holder of the lock. It stands for a leader only if it is alone, and another journal has written it.
func (p *Projector) withoutFalseLeader(o Observation) Observation {
	if o.LatchNode == "" {
		return o
	}
	var isOthers bool
	p.Read(func(v *view.View) { isOthers = isOtherJournal(o.Owner, v.Owner()) })
	if !isOthers || len(o.Participants) > 0 {
		o.Entry, o.Holder = nil, o.LatchNode
	}
	return o
}
