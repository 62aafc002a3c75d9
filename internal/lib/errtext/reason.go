// Package errtext converts errors into texts for records and answers.
package errtext

import (
	"os"
	"strings"

	"github.com/leadership-journal/journald/internal/lib/eventtext"
	"github.com/leadership-journal/journald/internal/lib/redact"
)

// maxReason is the maximum length in bytes of a text from [Reason]. An event
// may have a longer reason, of 4,096 bytes.
const maxReason = 1000

// Reason returns the text of an error in a form that an event may contain: a
// single line of valid UTF-8 without control characters and passwords. It has
// at most 1,000 bytes.
func Reason(err error) string { return Line(redact.Variables(err.Error(), os.Environ())) }

// Line is [Reason] for the text of another process, which has other secrets in its environment.
func Line(text string) string {
	text = redact.Secrets(strings.ToValidUTF8(text, "?"))
	text = strings.ReplaceAll(strings.TrimSpace(text), "\n", "; ")
	text = strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return ' '
		}
		return r
	}, text)

	if text == "" {
		return "failed, and did not say why"
	}
	return eventtext.Shorten(text, maxReason)
}
