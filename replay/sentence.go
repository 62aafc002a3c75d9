package replay

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// sentence renders the entry for people, as in "jm-1 confirmed after 40ms:
// 10.0.0.1:8081". The result becomes [Entry.Says], which `journald replay`
// prints. The kinds of entries share their fields, so the meaning of Name, To
// and Address depends on the kind; see [Entry].
func (e *Entry) sentence() string {
	if s, ok := e.termSentence(); ok {
		return s
	}
	if s, ok := e.targetSentence(); ok {
		return s
	}

	switch e.What {
	case kindTakeover:
		return e.Name + " acts as the projector from here on"
	case kindOrder:
		return e.orderSentence()
	case kindRefused:
		return "the order " + e.Name + " was refused: " + e.Reason
	case kindJoined:
		return e.Candidate + " joined"
	case kindLeft:
		return e.Candidate + " left" + reasonSuffix(e.Reason)
	case kindHealthRun:
		return e.healthSentence()
	case kindSilent:
		return e.Candidate + "'s agent has not been heard since " + formatTime(e.Since)
	case kindYield:
		if e.To == "" {
			return e.Candidate + " was told to give the lead up: " + e.Reason
		}
		return fmt.Sprintf("%s was told to give the lead to %s: %s", e.Candidate, e.To, e.Reason)
	case kindHold:
		return fmt.Sprintf("%s should give the lead up, and stays: %s", e.Candidate, e.Reason)
	case kindAlert:
		return "alert " + e.Name + ": " + e.Reason
	case kindAlertCleared:
		return "alert " + e.Name + " ended: " + e.Reason
	case kindAnomaly:
		return e.Name + ": " + e.Reason
	case kindIgnored:
		return e.ignoredRecordSentence()
	}
	return e.What
}

// termSentence describes an entry about a term, and returns false for other
// entries.
func (e *Entry) termSentence() (string, bool) {
	switch e.What {
	case kindTermBegan:
		if e.Open {
			return fmt.Sprintf("%s leads at the end of the range, for %s",
				e.Candidate, e.durationText()), true
		}
		return e.Candidate + " was granted leadership", true
	case kindConfirmed:
		return e.termConfirmedSentence(), true
	case kindRetry:
		return fmt.Sprintf("%s could not confirm, and tries again in %s: %s",
			e.Candidate, e.durationText(), e.Reason), true
	case kindReady:
		return fmt.Sprintf("%s says that it is %s", e.Candidate, e.Name) + reasonSuffix(e.Reason), true
	case kindReleased:
		return e.Candidate + " has stopped its leader work" + reasonSuffix(e.Reason), true
	case kindWithdrawn:
		return "the leader info was taken down" + reasonSuffix(e.Reason), true
	case kindTermEnded:
		if e.Reason == "expired" {
			return fmt.Sprintf("the term of %s ended after %s: its lease had lapsed",
				e.Candidate, e.durationText()), true
		}
		return fmt.Sprintf("the term of %s ended after %s: %s",
			e.Candidate, e.durationText(), e.Reason), true
	case Gap:
		if e.Open {
			return fmt.Sprintf("nobody leads since %s, for %s by then: %s",
				formatTime(e.Since), e.durationText(), e.Reason), true
		}
		return fmt.Sprintf("nobody led for %s, since %s: %s; %s",
			e.durationText(), formatTime(e.Since), e.Reason, e.Name), true
	case Unconfirmed:
		if e.Open {
			return fmt.Sprintf("%s has not confirmed for %s", e.Candidate, e.durationText()), true
		}
		return fmt.Sprintf("%s had the lead for %s without having confirmed",
			e.Candidate, e.durationText()), true
	case kindOverlap:
		return fmt.Sprintf("%s was granted leadership while %s had not let go", e.To, e.Candidate), true
	case kindOverlapEnded:
		return fmt.Sprintf("the session that overlapped was revoked after %s",
			e.durationText()) + reasonSuffix(e.Reason), true
	}
	return "", false
}

func (e *Entry) termConfirmedSentence() string {
	if e.Attempts == 0 { // the term had been confirmed before
		return fmt.Sprintf("%s said anew where it is: %s", e.Candidate, e.Address)
	}
	s := fmt.Sprintf("%s confirmed after %s: %s", e.Candidate, e.durationText(), e.Address)
	if e.Attempts > 1 {
		s += fmt.Sprintf(", at attempt %d", e.Attempts)
	}
	return s
}

// targetSentence describes an entry about a target, and returns false for other
// entries.
func (e *Entry) targetSentence() (string, bool) {
	address := "nothing"
	if e.Address != "" {
		address = e.Address
	}

	switch e.What {
	case kindPublished:
		return fmt.Sprintf("%s shows %s after %s", e.Target, address, e.durationText()), true
	case kindRepaired:
		return fmt.Sprintf("%s is right again after %s", e.Target, e.durationText()), true
	case kindPushFailed:
		s := fmt.Sprintf("attempt %d to write %s %s",
			e.Attempts, e.Target, DescribeOutcome(e.Name)) + reasonSuffix(e.Reason)
		if e.Lasted > 0 {
			s += "; the next one in " + e.durationText()
		}
		return s, true
	case kindDrift:
		return e.driftSentence(address), true
	case kindUnpublished:
		return fmt.Sprintf("%s shows no leader, and %s holds its lock", e.Target, e.Candidate), true
	case Unobserved:
		if e.Reason != "" {
			return fmt.Sprintf("the leader was not known for %s: %s", e.durationText(), e.Reason), true
		}
		return fmt.Sprintf("%s was not observed for %s, so its leaders are not known",
			e.Target, e.durationText()), true
	case kindObserverGap:
		return "the observer of " + e.Target + " may have missed something", true
	}
	return "", false
}

// DescribeOutcome describes an unsuccessful write to a target. The result is a
// verb phrase that completes a sentence such as "attempt 2 to write ...".
func DescribeOutcome(outcome string) string {
	switch outcome {
	case journal.Failed:
		return "failed"
	case journal.Unknown:
		return "was not answered, and may have been done"
	case journal.Superseded:
		return "found something newer there, and left it"
	}
	return "came to " + outcome
}

// driftSentence describes a drift: the leader that the target shows now, and
// the author of the change if known.
func (e *Entry) driftSentence(address string) string {
	s := fmt.Sprintf("%s was seen to show %s, by somebody else's doing", e.Target, address)
	if e.Session != "" {
		s = fmt.Sprintf("%s was seen to show %s of session %s, by somebody else's doing",
			e.Target, address, e.Session)
	}
	switch {
	case e.Candidate != "":
		s += fmt.Sprintf(": it names %s", e.Candidate)
	case e.To != "":
		s += fmt.Sprintf(": the lock was held by %s", e.To)
	}
	return s
}

// orderSentence describes an operator's order. An order may need the approval
// of a second operator, so the entry may also be the answer to one.
func (e *Entry) orderSentence() string {
	switch {
	case e.Name == "reject":
		return fmt.Sprintf("%s rejected the order of record %d: %s", e.Source, e.Answers, e.Reason)
	case e.Answers != 0:
		return fmt.Sprintf("%s approved the %s of record %d: %s", e.Source, e.Name, e.Answers, e.Reason)
	case e.Verdict == view.PendingApproval:
		return "pending until it is approved: " + e.orderText()
	}
	return e.orderText()
}

func (e *Entry) orderText() string {
	switch e.Name {
	case "transfer":
		return fmt.Sprintf("%s ordered the lead to be handed to %s",
			e.Source, cmp.Or(e.To, "the best one")) + reasonSuffix(e.Reason)
	case "schedule":
		return fmt.Sprintf("%s scheduled a transfer to %s", e.Source, cmp.Or(e.To, "the best one")) + reasonSuffix(e.Reason)
	case "exclude", "include":
		return fmt.Sprintf("%s ordered %s to be %sd",
			e.Source, e.Candidate, e.Name) + reasonSuffix(e.Reason)
	case "policy":
		return e.Source + " set the rules" + reasonSuffix(e.Reason)
	}
	return fmt.Sprintf("%s ordered a %s", e.Source, e.Name) + reasonSuffix(e.Reason)
}

// healthSentence describes one run of a health check, and the candidate's
// overall health if the run changed it.
func (e *Entry) healthSentence() string {
	status, newHealth := e.To, e.Address

	s := fmt.Sprintf("%s of %s failed", e.Name, e.Candidate) + reasonSuffix(e.Reason)
	if status == "pass" {
		s = fmt.Sprintf("%s of %s passed", e.Name, e.Candidate)
	}
	switch newHealth {
	case "fail":
		s += "; it counts as failing from here on"
	case "pass":
		s += "; it counts as healthy from here on"
	}
	return s
}

func (e *Entry) ignoredRecordSentence() string {
	subject := "a message that is not a valid event"
	if e.Name != "" {
		subject = e.Name + " of " + cmp.Or(e.Candidate, e.Source)
	}
	return fmt.Sprintf("ignored as %s: %s", e.Verdict, subject) + reasonSuffix(e.Reason)
}

func reasonSuffix(reason string) string {
	if reason == "" {
		return ""
	}
	return ": " + reason
}

// durationText formats e.Lasted, rounded to milliseconds unless it is shorter
// than one, as between records that were stored in the same batch.
func (e *Entry) durationText() string {
	unit := time.Millisecond
	if time.Duration(e.Lasted) < unit {
		unit = time.Microsecond
	}
	return time.Duration(e.Lasted).Round(unit).String()
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// candidateAndSession returns the candidate and the session in an event's data,
// or empty strings.
func candidateAndSession(data journal.Data) (candidate, session string) {
	switch d := data.(type) {
	case *journal.Grant:
		return d.Candidate, d.Session
	case *journal.Confirm:
		return d.Candidate, d.Session
	case *journal.Revoke:
		return d.Candidate, d.Session
	case *journal.Ready:
		return "", d.Session
	case *journal.Retry:
		return "", d.Session
	case *journal.Release:
		return "", d.Session
	case *journal.Withdraw:
		return "", d.Session
	case *journal.Join:
		return d.Candidate, ""
	case *journal.Leave:
		return d.Candidate, ""
	case *journal.Health:
		return d.Candidate, ""
	case *journal.Stale:
		return d.Candidate, ""
	case *journal.Exclude:
		return d.Candidate, ""
	case *journal.Include:
		return d.Candidate, ""
	}
	return "", ""
}

// reasonOf returns the reason in an event's data, or an empty string.
func reasonOf(data journal.Data) string {
	switch d := data.(type) {
	case *journal.Withdraw:
		return d.Reason
	case *journal.Revoke:
		return d.Reason
	case *journal.Exclude:
		return d.Reason
	case *journal.Include:
		return d.Reason
	case *journal.Pause:
		return d.Reason
	case *journal.Resume:
		return d.Reason
	case *journal.Policy:
		return d.Reason
	}
	return ""
}

// describeDecisionCauses describes the records that led to a decision, as they
// appear in the view that the decision was based on.
//
// A revoke and the grant after it have the same causes. The view has already
// changed when the grant is described, so the grant gets the texts of the
// revoke.
func describeDecisionCauses(g *view.Group, r *journal.Record, previous []Cause) []Cause {
	d, _ := journal.DecisionOf(r.Event.Data)
	if _, isPush := r.Event.Data.(*journal.Push); isPush || d == nil || len(d.Cause) == 0 {
		return nil // a push follows from its intent, which the entry already shows
	}
	hasSequence := func(c Cause, sequence uint64) bool { return c.Sequence == sequence }
	if slices.EqualFunc(previous, d.Cause, hasSequence) {
		return previous
	}

	candidate, _ := candidateAndSession(r.Event.Data)
	causes := make([]Cause, 0, len(d.Cause))
	for _, sequence := range d.Cause {
		text := describeRecord(g, g.Components[r.Event.Component], candidate, sequence)
		causes = append(causes, Cause{Sequence: sequence, Says: text})
	}
	return causes
}

// describeRecord describes an earlier record, given only its sequence. A replay
// does not keep old records, but the view remembers the sequences behind its
// current state, so those are searched: first the component, then its leader
// and the given candidate, then all other candidates.
func describeRecord(g *view.Group, c *view.Component, candidate string, sequence uint64) string {
	if c != nil {
		if s := describeComponentRecord(c, sequence); s != "" {
			return s
		}
		if c.Term != nil {
			if s := describeCandidateRecord(g.Candidates[c.Term.Candidate], sequence); s != "" {
				return s
			}
		}
	}

	if s := describeCandidateRecord(g.Candidates[candidate], sequence); s != "" {
		return s
	}
	for _, k := range g.Candidates { // a record concerns at most one candidate
		if s := describeCandidateRecord(k, sequence); s != "" {
			return s
		}
	}
	return fmt.Sprintf("record %d", sequence)
}

// describeComponentRecord describes the effect of a record on a component, or
// returns an empty string.
func describeComponentRecord(c *view.Component, sequence uint64) string {
	t := c.Term
	switch {
	case t == nil:
	case t.Epoch == sequence:
		return t.Candidate + " was granted leadership"
	case t.Yield != nil && t.Yield.Sequence == sequence:
		return t.Candidate + " was told to yield: " + t.Yield.Reason
	case t.ReleasedBy == sequence:
		return t.Candidate + " released it"
	}

	switch {
	case c.Handover != nil && c.Handover.Transfer != nil && c.Handover.Transfer.Sequence == sequence:
		return "the lead was ordered to be handed over: " + c.Handover.Transfer.Reason
	case c.Intent != nil && c.Intent.Sequence == sequence && c.Intent.Leader != nil:
		return c.Intent.Leader.Candidate + " confirmed " + c.Intent.Leader.Address
	case c.Intent != nil && c.Intent.Sequence == sequence:
		return "the leader info was taken down"
	case c.Epoch == sequence:
		return "the newest term began"
	}
	return describeTermEnd(c, sequence)
}

// describeTermEnd describes a record that ended or released the most recently
// finished term. For any other record it returns an empty string.
func describeTermEnd(c *view.Component, sequence uint64) string {
	terms, _ := c.TermHistory()
	i := slices.IndexFunc(terms, func(s view.Session) bool { return s.Ended != 0 })
	switch {
	case i < 0:
		return ""
	case terms[i].Ended == sequence:
		return "the term of " + terms[i].Candidate + " ended"
	case c.Handover != nil && c.Handover.Released == sequence:
		return terms[i].Candidate + " released it"
	}
	return ""
}

// describeCandidateRecord describes the effect of a record on a candidate, or
// returns an empty string.
func describeCandidateRecord(candidate *view.Candidate, sequence uint64) string {
	if candidate == nil {
		return ""
	}
	if candidate.Silent != nil && candidate.Silent.Sequence == sequence {
		return candidate.Name + "'s agent went silent"
	}
	for name, check := range candidate.Checks {
		if slices.Contains(check.Failed, sequence) || slices.Contains(check.Cause, sequence) {
			return name + " of " + candidate.Name + " failed"
		}
	}
	switch sequence {
	case candidate.Joined, candidate.JoinedAnew:
		return candidate.Name + " joined"
	case candidate.Spoke:
		return candidate.Name + " was heard last"
	}
	return ""
}
