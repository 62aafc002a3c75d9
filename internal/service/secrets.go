package service

import (
	"github.com/leadership-journal/journald/internal/lib/eventtext"
	"github.com/leadership-journal/journald/internal/lib/redact"
	"github.com/leadership-journal/journald/journal"
)

// hideSecrets removes secrets from the reason of an event, since the journal
// can't forget them. The Go client does so itself, but other
// clients send the output of their checks as it is.
//
// A person may well write "token: rotated", so most reasons lose only secrets
// with an unmistakable form.
func hideSecrets(data journal.Data) {
	switch d := data.(type) {
	case *journal.Health:
		hideIn(&d.Reason, redact.Secrets)
	case *journal.Ready:
		hideIn(&d.Reason, redact.Secrets)
	case *journal.Leave:
		hideIn(&d.Reason, redact.Tokens)
	case *journal.Revoke:
		hideIn(&d.Reason, redact.Tokens)
	case *journal.Release:
		hideIn(&d.Reason, redact.Tokens)
	case *journal.Withdraw:
		hideIn(&d.Reason, redact.Tokens)
	case *journal.Watch:
		hideIn(&d.Reason, redact.Tokens)
		hideIn(&d.Obstacle, redact.Tokens)
		if d.Cause != nil {
			hideIn(&d.Cause.Reason, redact.Tokens)
		}
		if d.Workload != nil {
			hideIn(&d.Workload.Reason, redact.Tokens)
		}
	default:
		if order := journal.OrderOf(data); order != nil {
			hideIn(&order.Reason, redact.Tokens)
		}
	}
}

// hideIn also shortens the reason, since a mask may be longer than its secret.
func hideIn(reason *string, hide func(string) string) {
	if *reason != "" {
		*reason = eventtext.Shorten(hide(*reason), eventtext.MaxBytes)
	}
}
