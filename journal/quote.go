package journal

import (
	"fmt"
	"unicode/utf8"
)

// maxQuotedLength limits the bytes of a publisher's input that an error message
// repeats, so that a huge invalid value doesn't cause a huge error.
const maxQuotedLength = 128

// quote quotes a publisher's text for an error message, shortened.
func quote(s string) string { return fmt.Sprintf("%q", shorten(s)) }

func shorten(s string) string { return truncate(s, maxQuotedLength) }

// truncate returns s if it has at most limit bytes. Otherwise it cuts s at a
// character boundary within the limit, and appends "…".
func truncate(s string, limit int) string {
	if len(s) <= limit {
		return s
	}

	cut := limit
	for cut > 0 && !utf8.RuneStart(s[cut]) {
		cut--
	}
	return s[:cut] + "…"
}
