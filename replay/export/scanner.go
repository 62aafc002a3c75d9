package export

import (
	"bytes"
	"encoding/base64"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/lib/jsonscan"
	"github.com/leadership-journal/journald/internal/lib/utc"
)

// scanner parses one line of an exported file. It is stricter than a JSON
// parser: it accepts only the spelling that the writer uses, so that any edit
// is detected.
//
// Errors are sticky. After the first problem no method consumes any more text,
// so a caller can parse a whole line and check once at the end:
//
//	s.expect(`{"sequence":`)
//	n := s.readNumber()
//	if s.problem != "" { ... } // s.pos is the offending byte
//
// The methods that read a string expect its opening quote to be consumed
// already, and consume the closing one.
type scanner struct {
	text    []byte
	pos     int    // offset of the next byte to read
	problem string // the first problem, or empty if there is none

	timeParser utc.Parser
}

// fail notes a problem at the current position, unless there is one already.
func (s *scanner) fail(problem string) {
	if s.problem == "" {
		s.problem = problem
	}
}

// accept skips a word if the text continues with it, and reports whether it
// did.
func (s *scanner) accept(word string) bool {
	if s.problem != "" || len(s.text)-s.pos < len(word) ||
		string(s.text[s.pos:s.pos+len(word)]) != word {
		return false
	}
	s.pos += len(word)
	return true
}

// expect skips a word. If the text continues differently, the scanner stops at
// the first wrong byte.
func (s *scanner) expect(word string) {
	if s.problem != "" || s.accept(word) {
		return
	}

	n := commonPrefixLength(s.text[s.pos:], []byte(word))
	s.pos += n
	if word[n:] == "\n" && bytes.HasPrefix(s.text[s.pos:], []byte("\r\n")) {
		s.fail("the line ends with CRLF, as Windows or git saves it: convert the file with dos2unix")
	}
	s.fail(describeMissingText(word[n:]))
}

// describeMissingText describes the problem of a line in which this text is
// missing.
func describeMissingText(text string) string {
	if line, _, _ := strings.Cut(text, "\n"); line != "" {
		return "expected " + line[:min(len(line), 60)]
	}
	return "expected the end of the line"
}

// maxDigits is the most decimal digits that always fit in a uint64.
const maxDigits = 19

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// readNumber reads a decimal number without leading zeros.
func (s *scanner) readNumber() uint64 {
	var n uint64
	start := s.pos
	for s.problem == "" && s.pos < len(s.text) && isDigit(s.text[s.pos]) {
		hasLeadingZero := s.pos > start && n == 0
		if hasLeadingZero || s.pos-start == maxDigits {
			s.fail("not a decimal number without leading zeros")
			return 0
		}
		n = n*10 + uint64(s.text[s.pos]-'0')
		s.pos++
	}

	if s.pos == start {
		s.fail("expected a number")
	}
	return n
}

// readUnescapedString reads the rest of a string without escapes, and its
// closing quote.
func (s *scanner) readUnescapedString() []byte {
	if s.problem != "" {
		return nil
	}

	start := s.pos
	s.pos += jsonscan.PlainLength(s.text[start:])
	switch {
	case s.pos == len(s.text):
		s.fail("unterminated string")
		return nil
	case s.text[s.pos] != '"':
		s.fail("unexpected byte")
		return nil
	}
	s.pos++
	return s.text[start : s.pos-1]
}

// readBase64 reads the rest of a string as bytes in base64.
func (s *scanner) readBase64() []byte {
	start := s.pos
	text := s.readUnescapedString()
	raw := make([]byte, base64.StdEncoding.DecodedLen(len(text)))
	n, err := base64.StdEncoding.Strict().Decode(raw, text)
	if s.problem == "" && err != nil {
		s.pos = start
		s.fail("invalid base64")
	}
	return raw[:n]
}

// readTime reads the rest of a string as a time in the exact form of
// appendTime.
func (s *scanner) readTime() time.Time {
	start := s.pos
	text := s.readUnescapedString()
	if s.problem != "" {
		return time.Time{}
	}

	t, ok := s.timeParser.Parse(text)
	hasTrailingZero := bytes.HasSuffix(text, []byte("0Z")) && bytes.IndexByte(text, '.') >= 0
	if !ok || hasTrailingZero {
		s.pos = start
		s.fail("not a UTC time in RFC 3339 without trailing zeros")
	}
	return t
}

func appendTime(b []byte, t time.Time) []byte { return t.UTC().AppendFormat(b, time.RFC3339Nano) }
