package why

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/words"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// This file tells the incident: who leads, what became of the leader before, and
// how long nobody led.

// addInterruption warns that the rest of the answer may be outdated, if journald
// has lost sight of the election or of its leader.
func (b *answerBuilder) addInterruption() {
	since, cause := b.group.UnobservedSince(b.component), "the election has not been observed"
	if i := b.component.OpenInterruption(); i != nil {
		cause = i.Reason + ","
	}
	if t := b.component.Term; since.IsZero() && t != nil {
		since, cause = b.inquiry.Liveness.UnprovenSince(b.group, t, b.inquiry.Now), "no renewal was seen"
	}
	if !since.IsZero() {
		b.addPoint("leader", nil, "The leader is unknown: %s since %s. The last known state follows.", cause, words.Time(since))
	}
}

// addLeader adds the current leader, or that there is none.
func (b *answerBuilder) addLeader() {
	term := b.component.Term
	switch {
	case term == nil && b.lastTerm == nil && b.component.FromObserver():
		b.addPoint("leader", nil, "journald has not seen a leader of this election.")
	case term == nil && b.lastTerm == nil:
		b.addPoint("leader", nil, "Nobody has led yet%s.", b.observedLeaders())
	case term == nil:
		b.addPoint("leader", nil, "Nobody leads.")
		b.addPredecessor()
	case b.addStoppedHolder(term):
	case !term.Confirmed:
		b.addPoint("leader", b.grantCitations(term), "%s was elected at %s, and has not confirmed its address yet.",
			term.Candidate, words.Time(term.Since))
		b.addPredecessor()
	default:
		b.addLeading("leader", term)
		b.addPredecessor()
	}
}

func (b *answerBuilder) addLeading(topic string, term *view.Term) {
	name := term.Candidate
	if leader := b.component.Leader(); leader != nil && leader.Session == term.Session && leader.Properties["node"] != "" {
		name += " (node " + leader.Properties["node"] + ")"
	}
	b.addPoint(topic, b.grantCitations(term), "%s has led since %s.", name, words.Time(term.Since))
	b.Points[len(b.Points)-1].Since = term.Since
}

// addStoppedHolder explains a term that is open although its holder works no more.
// It reports whether that is the case.
func (b *answerBuilder) addStoppedHolder(term *view.Term) bool {
	cited, stop := b.grantCitations(term), cmp.Or(term.ReleasedBy, b.group.HolderLeft(term))
	ending, stopped := words.Ending{}, term.StoppedAt()
	switch {
	case term.Released || stop != 0:
		cited = append(cited, citation{stop, term.Candidate + " has stopped"})
		ending.IsReleased, ending.Reason = true, words.Released
		ending.Add(b.data(stop))
	case term.HasLapsed() || b.inquiry.Liveness.HasLapsed(b.group, term):
		ending.Reason, stopped = words.Expired, cmp.Or(stopped, b.inquiry.Liveness.ProvenUntil(b.group, term))
	case term.Stopped == 0:
		return false
	case term.Ready == "false":
		b.addPoint("leader", cited, "%s holds the lock, but %s.", term.Candidate, term.ReadyReason)
		return true
	default:
		b.addPoint("leader", cited, "Nobody leads: %s stopped working at %s.", term.Candidate, words.Time(stopped))
		return true
	}
	b.addPoint("leader", nil, "Nobody leads.")
	b.addEnding("previous", cited, &view.Session{Candidate: term.Candidate, Epoch: term.Epoch}, ending, stopped)
	return true
}

// lastLeader returns the newest ended term in which somebody has worked, or else the
// newest. In a managed group work begins with the confirmation, so the terms without one
// are part of the downtime.
func lastLeader(g *view.Group, c *view.Component) *view.Session {
	for _, s := range slices.Backward(c.Sessions) {
		if s.Confirmed != 0 && g.Policy.Election == policy.Managed {
			return &s
		}
	}
	return c.LastEndedTerm()
}

// addPredecessor adds what became of the last leader.
func (b *answerBuilder) addPredecessor() {
	switch last := lastLeader(b.group, b.component); {
	case last == nil && b.component.FromObserver():
		b.addPoint("previous", nil, "journald did not see the earlier terms.")
	case last == nil:
		b.addPoint("previous", nil, "It is the first leader in the journal.")
	default:
		b.addEndedTerm("previous", last)
		if idle := b.lastTerm; idle.Epoch != last.Epoch {
			b.addPoint("previous", []citation{{idle.Ended, "it ended a term without work"}},
				"A term of %s followed, which ended before its work began.", idle.Candidate)
		}
	}
}

// addEndedTerm adds how and why a term has ended.
func (b *answerBuilder) addEndedTerm(topic string, last *view.Session) {
	var ending words.Ending
	cited := []citation{{last.Ended, "it ended the term of " + last.Candidate}}
	if h := b.component.Handover; h != nil && last.Epoch == b.lastTerm.Epoch {
		ending, cited = b.yieldOf(h.Told, last.Candidate, cited)
		ending.Add(b.data(h.Released))
		cited = append(cited, citation{h.Released, last.Candidate + " had stopped"})
	}
	ending.AddEnd(b.data(last.Ended), b.data)
	record, _ := b.inquiry.getOrRequest(last.Ended)
	stopped := cmp.Or(last.Period().Until, record.time)
	if d, _ := journal.DecisionOf(record.event.Data); d != nil && ending.Release == "lost" {
		if takeover, ok := b.inquiry.getOrRequest(d.Projector); ok && takeover.time.After(stopped) {
			ending.FoundReason = "journald was away until " + words.Time(takeover.time)
			cited = append(cited, citation{d.Projector, "journald had returned"})
		}
	}
	b.addEnding(topic, cited, last, ending, stopped)
}

// addEnding adds the end of a term, with what an observer has found. stopped may be zero.
func (b *answerBuilder) addEnding(topic string, cited []citation, term *view.Session, ending words.Ending, stopped time.Time) {
	found := b.component.CauseRecord(term.Epoch)
	ending.Add(b.data(found))
	b.Cause = new(ending.Cause())

	did, why := ending.Phrases()
	if next := b.component.Term; b.Cause.Name == words.Superseded && next != nil && stopped.Before(next.Since) {
		did, why = "stopped working", "" // an observer has dated that after the next term was recorded
	}
	switch {
	case stopped.IsZero():
	case ending.End == journal.EndUnmeasured || !b.wasObservedAt(stopped):
		did += " at or before " + words.Time(stopped)
	default:
		did += " at " + words.Time(stopped)
	}
	text := term.Candidate + " " + did + words.Because(why) + "."
	if why == "" && b.Cause.Kind == words.Failover {
		text += " The cause is not known."
	}
	if ending.Incident != "" {
		text += " This was part of " + ending.Incident + "."
	}
	b.addPoint(topic, append(cited, citation{found, "it has the cause"}), "%s", text)
}

// wasObservedAt reports whether a time is more than the first sight of the next leader.
func (b *answerBuilder) wasObservedAt(at time.Time) bool {
	isNextBegin := b.component.Term != nil && b.component.Term.Since.Equal(at)
	return !isNextBegin || b.group.ObservedDuration(b.component, view.Period{Since: at.Add(-time.Millisecond), Until: at}) > 0
}

// addDowntime adds the present time without a leader, or the one before the
// present term.
func (b *answerBuilder) addDowntime() {
	c, last := b.component, lastLeader(b.group, b.component)
	switch {
	case c.HasEnded():
		b.addPoint("downtime", nil, "The election ended at %s, and needs no leader.", words.Time(c.Handover.EndedAt))
	case !b.group.UnobservedSince(c).IsZero():
	case !c.LeaderlessSince.IsZero():
		b.addPoint("downtime", nil, "Nobody has led since %s.", words.Time(c.LeaderlessSince))
		b.Points[len(b.Points)-1].Since = c.LeaderlessSince
	case c.Term == nil || b.inquiry.Liveness.HasLapsed(b.group, c.Term): // the journal does not have this gap yet
	case last != nil && last.Until != 0 && c.Term.Began != 0:
		b.addPastDowntime(last)
	}
}

func (b *answerBuilder) addPastDowntime(last *view.Session) {
	gap := view.Period{Since: last.Period().Until, Until: b.component.LeaderlessUntil(b.AsOf)}
	length, revoke := gap.Until.Sub(gap.Since), journal.RevokeOf(b.data(last.Ended))
	switch {
	case b.group.ObservedDuration(b.component, gap) < length-time.Millisecond || !b.wasObservedAt(gap.Since):
		b.addPoint("downtime", nil, "The downtime is not known, since the election was not observed.")
		return
	case length < time.Millisecond:
		return
	case revoke != nil && revoke.End == journal.EndUnmeasured:
		b.addPoint("downtime", nil, "Nobody led for at least %s.", words.Duration(length))
	case revoke != nil && revoke.Lease != nil && b.Cause != nil && b.Cause.Name == words.Expired:
		b.addPoint("downtime", nil, "Nobody led for %s, counted from its last renewal.", words.Duration(length))
	default:
		b.addPoint("downtime", nil, "Nobody led for %s.", words.Duration(length))
	}
	b.Downtime = length.Seconds()
}

// observedLeaders returns a clause about the leaders in targets that journald
// only watches. These can show a leader of which the journal has no term.
func (b *answerBuilder) observedLeaders() string {
	text := ""
	for _, spec := range b.group.Targets {
		t := b.component.Targets[spec.Name]
		if t != nil && t.Entry != nil && !b.group.KeepsInSync(&spec) {
			text += fmt.Sprintf(", as far as the journal was told; %s, which is only watched, shows %s",
				spec.Name, cmp.Or(t.Entry.Candidate, t.Entry.Address))
		}
	}
	return text
}
