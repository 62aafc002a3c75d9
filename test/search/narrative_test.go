package search

import (
	"fmt"
	"strings"
	"time"

	"github.com/leadership-journal/journald/journal"
)

// narrative tells a schedule in numbered sentences. It leaves out rounds that change nothing, such as heartbeats.
type narrative struct {
	told, round []string
}

func (n *narrative) add(at time.Duration, sentence string) {
	n.round = append(n.round, fmt.Sprintf("%7.3f s  %s", at.Seconds(), sentence))
}

// amend adds to the last sentence.
func (n *narrative) amend(words string) { n.round[len(n.round)-1] += words }

func (n *narrative) endRound(hasChanged bool) {
	if hasChanged {
		n.told = append(n.told, n.round...)
	}
	n.round = nil
}

func (n *narrative) String() string {
	var text strings.Builder
	for i, sentence := range n.told {
		fmt.Fprintf(&text, "%4d. %s.\n", i+1, sentence)
	}
	return text.String()
}

// describe names events without their random ids.
func describe(events ...journal.Event) string {
	texts := make([]string, len(events))
	for n, e := range events {
		texts[n] = "the " + e.Data.Kind()
		switch d := e.Data.(type) {
		case *journal.Alert:
			texts[n] += " " + d.Name
		case *journal.Clear:
			texts[n] = "the end of the alert " + d.Name
		case *journal.Health:
			texts[n] = fmt.Sprintf("the health of %s (%s)", d.Candidate, d.Status)
		case *journal.Revoke:
			texts[n] = fmt.Sprintf("the revoke of %s (%s)", d.Candidate, d.Reason)
		case *journal.Stale:
			texts[n] = "the silence of " + d.Candidate
		case *journal.Grant:
			texts[n] += " of " + d.Candidate
		default:
			if role, name := journal.SplitSource(e.Source); role == journal.RoleCandidate {
				texts[n] += " of " + name
			}
		}
		if e.Component != "" {
			texts[n] += " for " + e.Component
		}
	}
	return strings.Join(texts, " and ")
}
