package errtext

import (
	"strings"

	"github.com/leadership-journal/journald/internal/lib/eventtext"
	"github.com/leadership-journal/journald/internal/lib/redact"
	"github.com/leadership-journal/journald/journal"
)

// HideSecrets removes secrets from the reasons and errors of an event, since the journal can't forget them.
func HideSecrets(data journal.Data) {
	hide := redact.Secrets
	if _, isWithdraw := data.(*journal.Withdraw); isWithdraw || journal.OrderOf(data) != nil {
		hide = redact.Prose
	}
	for _, text := range reasons(data) {
		if hidden := hideSecrets(*text, hide); hidden != *text { // others may be reading a text that has none
			*text = eventtext.Shorten(hidden, eventtext.MaxBytes) // a mask may be longer than its secret
		}
	}
}

// hideSecrets keeps the identity of a witness, such as token:alice, which looks like a secret.
func hideSecrets(text string, hide func(string) string) string {
	if text == "" {
		return ""
	}
	const witness = ", as witnessed by token:"
	before, after, isWitnessed := strings.Cut(text, witness)
	if !isWitnessed {
		return hide(text)
	}
	name, rest, hasRest := strings.Cut(after, ": ")
	if !hasRest || strings.ContainsAny(name, " \n") {
		return hide(text)
	}
	return hide(before) + witness + redact.Tokens(name) + ": " + hide(rest)
}

func reasons(data journal.Data) []*string {
	switch d := data.(type) {
	case *journal.Health:
		return []*string{&d.Reason}
	case *journal.Ready:
		return []*string{&d.Reason, &d.UnfitStandbys}
	case *journal.Leave:
		return []*string{&d.Reason}
	case *journal.Revoke:
		return []*string{&d.Reason}
	case *journal.Release:
		return []*string{&d.Reason}
	case *journal.Withdraw:
		return []*string{&d.Reason}
	case *journal.Retry:
		return []*string{&d.Error}
	case *journal.Watch:
		texts := []*string{&d.Reason, &d.Obstacle}
		if d.Cause != nil {
			texts = append(texts, &d.Cause.Reason)
		}
		if d.Workload != nil {
			texts = append(texts, &d.Workload.Reason)
		}
		return texts
	}
	if order := journal.OrderOf(data); order != nil {
		return []*string{&order.Reason}
	}
	return nil
}
