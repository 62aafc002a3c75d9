// Package eventtext keeps the text of another system from making one of journald's own events invalid.
package eventtext

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/leadership-journal/journald/journal"
)

// MaxBytes is the length up to which package journal accepts any free text.
const MaxBytes = 4096

// Fit returns a text that an event may contain. A text of at most [MaxBytes] that is valid already stays as it is.
func Fit(text string) string {
	text = strings.ReplaceAll(strings.ToValidUTF8(text, "?"), "\r\n", "\n")
	return Shorten(strings.Map(func(r rune) rune {
		if (r < ' ' && r != '\t' && r != '\n') || r == 0x7f {
			return ' '
		}
		return r
	}, text), MaxBytes)
}

// Shorten removes the middle of a text that is longer than maxBytes. The
// beginning of an error names the operation, and the end has the cause. A
// maxBytes below 16 counts as 16.
func Shorten(text string, maxBytes int) string {
	const ellipsis, minBytes = " … ", 16
	maxBytes = max(maxBytes, minBytes)
	if len(text) <= maxBytes {
		return text
	}

	// Keep text[:head] and text[tail:], without splitting a character.
	head := maxBytes / 2
	tail := len(text) - (maxBytes - head - len(ellipsis))
	for !utf8.RuneStart(text[head]) {
		head--
	}
	for !utf8.RuneStart(text[tail]) {
		tail++
	}
	return text[:head] + ellipsis + text[tail:]
}

// FitAll applies [Fit] to the explanations in the data of a decision or an observation.
func FitAll(data journal.Data) {
	for _, text := range explanations(data) {
		if fitted := Fit(*text); fitted != *text { // others may be reading a text that is valid
			*text = fitted
		}
	}
}

func explanations(data journal.Data) []*string {
	switch d := data.(type) {
	case *journal.Alert:
		return []*string{&d.Reason, &d.Subject}
	case *journal.Clear:
		return []*string{&d.Reason}
	case *journal.Yield:
		return []*string{&d.Reason}
	case *journal.Hold:
		return []*string{&d.Reason}
	case *journal.Leave:
		return []*string{&d.Reason}
	case *journal.Release:
		return []*string{&d.Reason}
	case *journal.Revoke:
		return []*string{&d.Reason}
	case *journal.Withdraw:
		return []*string{&d.Reason}
	case *journal.Ready:
		return []*string{&d.Reason, &d.UnfitStandbys}
	case *journal.Watch:
		texts := []*string{&d.Reason, &d.Obstacle}
		if d.Cause != nil {
			texts = append(texts, &d.Cause.Reason, &d.Cause.Incident)
		}
		if d.Workload != nil {
			texts = append(texts, &d.Workload.Name, &d.Workload.Pod, &d.Workload.Reason)
		}
		return texts
	}
	if order := journal.OrderOf(data); order != nil {
		return []*string{&order.Reason}
	}
	return nil
}

// CheckAddress returns an error if no confirmation can have this address and these properties. Unlike
// an explanation they can't be shortened, since clients would connect to the result.
func CheckAddress(address string, properties map[string]string) error {
	longest := strings.Repeat("n", 128)
	e := journal.Event{ID: longest, Source: "candidate/" + longest, Group: longest, Component: longest}
	e.Data = &journal.Confirm{Session: longest, Candidate: longest, Address: address, Properties: properties, Attempt: 1}
	text, err := e.Encode()
	if err == nil {
		_, err = journal.Decode(text)
	}
	if err != nil {
		return fmt.Errorf("the address can't be stored: %w", err)
	}
	return nil
}

// Check returns an error for the first event that no reader would accept. The log stores any event, and the effect of
// such a one would be lost in silence.
func Check(events []journal.Event) error {
	for i := range events {
		if err := events[i].Validate(); err != nil {
			return fmt.Errorf("journald has made an invalid %s: %w", events[i].Data.Kind(), err)
		}
	}
	return nil
}
