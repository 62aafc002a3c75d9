package why

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay"
)

// describeEvent renders an event for [Link.Says], as in "jm-1 left: shutdown".
// It uses only the event itself. The event's effect on the answer is described
// separately, in [Link.Matters].
func describeEvent(e *journal.Event) string {
	isObserved := e.Role() == journal.RoleObserver
	switch d := e.Data.(type) {
	case *journal.Join:
		return fmt.Sprintf("%s joined for %s%s",
			d.Candidate, strings.Join(d.Components, ", "), priorityText(d.Priority))
	case *journal.Leave:
		return d.Candidate + " left" + reasonSuffix(d.Reason)
	case *journal.Grant:
		if isObserved {
			return fmt.Sprintf("%s saw that %s holds the lock", e.Source, d.Candidate)
		}
		if old := d.Revokes; old != nil {
			return fmt.Sprintf("%s ended session %s (%s), and granted leadership to %s, session %s",
				sourceName(e), old.Session, old.Reason, d.Candidate, d.Session)
		}
		return fmt.Sprintf("%s granted leadership to %s, session %s",
			sourceName(e), d.Candidate, d.Session)
	case *journal.Revoke:
		if isObserved {
			return fmt.Sprintf("%s saw that %s holds the lock no more: %s", e.Source, d.Candidate, d.Reason)
		}
		return fmt.Sprintf("%s ended session %s: %s", sourceName(e), d.Session, d.Reason)
	case *journal.Confirm:
		if isObserved && d.Address == d.Candidate {
			return "the lock has no address for " + d.Candidate + ", so clients get its name"
		}
		if isObserved {
			return fmt.Sprintf("%s found the address %s for %s", e.Source, d.Address, d.Candidate)
		}
		return fmt.Sprintf("%s confirmed that it can be reached at %s, session %s",
			d.Candidate, d.Address, d.Session)
	case *journal.Release:
		return fmt.Sprintf("the holder of session %s stopped its leader work: %s", d.Session, d.Reason)
	case *journal.Withdraw:
		return fmt.Sprintf("%s took the leader info down: %s", sourceName(e), d.Reason)
	case *journal.Health:
		return fmt.Sprintf("run %d of check %s on %s: %s",
			d.Run, d.Check, d.Candidate, d.Status) + reasonSuffix(d.Reason)
	case *journal.Watch:
		return describeWatch(d)
	case *journal.Push:
		return fmt.Sprintf("attempt %d to write %s %s",
			d.Attempt, d.Target, replay.DescribeOutcome(d.Outcome)) + reasonSuffix(d.Error)
	}
	return describeDecision(e)
}

// describeDecision renders an operator's order or a decision of the projector,
// the part of journald that applies the rules. For any other event it returns
// just the kind.
func describeDecision(e *journal.Event) string {
	switch d := e.Data.(type) {
	case *journal.Transfer:
		return fmt.Sprintf("%s ordered the lead to be handed to %s: %s",
			d.Actor, cmp.Or(d.To, "the best one"), d.Reason)
	case *journal.Schedule:
		return fmt.Sprintf("%s scheduled a transfer for %s: %s", d.Actor, formatTime(d.At), d.Reason)
	case *journal.Exclude:
		return fmt.Sprintf("%s excluded %s: %s", d.Actor, d.Candidate, d.Reason)
	case *journal.Include:
		return fmt.Sprintf("%s included %s again: %s", d.Actor, d.Candidate, d.Reason)
	case *journal.Pause:
		return fmt.Sprintf("%s paused the group: %s", d.Actor, d.Reason)
	case *journal.Resume:
		return fmt.Sprintf("%s resumed the group: %s", d.Actor, d.Reason)
	case *journal.Policy:
		return fmt.Sprintf("%s set the rules, authority %s and election %s: %s",
			d.Actor, d.Policy.Authority, d.Policy.Election, d.Reason)
	case *journal.Yield:
		return fmt.Sprintf("the projector told the holder to give the lead %s: %s",
			successorText(d.To), d.Reason)
	case *journal.Hold:
		return "the projector had the holder stay: " + d.Reason
	case *journal.Stale:
		return fmt.Sprintf("the projector has not heard the agent of %s since %s",
			d.Candidate, formatTime(d.Since))
	case *journal.Alert:
		return fmt.Sprintf("alert %s: %s", d.Name, d.Reason)
	}
	return e.Data.Kind()
}

// describeWatch renders an observation of a target, an object such as a
// ConfigMap in which the leader is published.
func describeWatch(d *journal.Watch) string {
	if d.Entry == nil {
		return d.Target + " was seen to show nothing"
	}
	s := fmt.Sprintf("%s was seen to show %s, session %s", d.Target, cmp.Or(d.Entry.Address, d.Entry.Candidate), d.Entry.Session)
	if d.Holder != "" {
		s += ", with the lock held by " + d.Holder
	}
	return s
}

// sourceName returns the name of an event's source for use in a sentence.
func sourceName(e *journal.Event) string {
	if e.Role() == journal.RoleProjector {
		return "the projector"
	}
	return e.Source
}

func priorityText(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf(", with priority %d", n)
}

func reasonSuffix(reason string) string {
	if reason == "" {
		return ""
	}
	return ": " + reason
}

// causesOf returns the sequences of the records that led to a decision.
func causesOf(data journal.Data) []uint64 {
	if d, _ := journal.DecisionOf(data); d != nil {
		return d.Cause
	}
	return nil
}

// reasonOf returns the reason of a yield, or empty text.
func reasonOf(data journal.Data) string {
	if d, ok := data.(*journal.Yield); ok {
		return d.Reason
	}
	return ""
}
