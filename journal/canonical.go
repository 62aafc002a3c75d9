package journal

import (
	"bytes"
	"strings"

	"encoding/json/v2"

	"github.com/leadership-journal/journald/internal/lib/jsonscan"
)

// decodeCanonical is the fast path for decoding an event. Stored events are
// normally written by [Event.Encode], so their layout is known in advance and
// can be matched literally, in half the time of a general JSON decoder:
//
//	{"specversion":"1.0","id":"…","source":"…","type":"leadership.<kind>.v1",
//	"subject":"…","time":"…","data":{…},"principal":"…"}
//
// This canonical form has no whitespace, and only printable ASCII without
// escapes in the envelope. The time and the principal are optional.
//
// For any other input, valid or not, decodeCanonical returns false, and the
// caller must reset e and use the general decoder. On success, d.checker tells
// which checks of the event can be skipped.
func (d *Decoder) decodeCanonical(e *Event, text []byte, steps upcasts) bool {
	d.checker = checker{shortEvent: len(text) <= maxAddressLength}

	// Predict values from the previous event on this subject, if there was one.
	s := scanner{text: text, ok: true, cache: d.cache, lastValues: &d.lastValues}
	lastSource := new(string)
	if d.subject != nil {
		s.lastValues = &d.subject.lastValues
		lastSource = &d.kind.source
	}

	s.expect(`{"specversion":"1.0","id":"`)
	e.ID = d.cache.id(s.restOfString())
	e.Source = s.repeatedString(`,"source":"`, lastSource)
	if d.subject != nil && s.skipBoth(d.kind.info.encodedType, d.subject.encodedSubject) {
		e.Group = d.subject.group
		e.Component = d.subject.component
		e.Data = d.cache.newData(d.kind.info.name)
		d.checker.subjectValid = true
	} else if !s.typeAndSubject(e, steps) {
		return false
	}
	if s.skip(`,"time":"`) {
		var ok bool
		if e.Time, ok = d.cache.time(s.restOfString()); !ok {
			return false
		}
	}

	// Find the end of the data object by working back from the end of the text.
	s.expect(`,"data":`)
	data, extensions, closed := cutPrincipal(text[s.position:])
	if !s.ok || !closed || len(data) == 0 || data[0] != '{' {
		return false
	}
	e.Extensions = extensions
	s.text = text[:s.position+len(data)]
	if s.data(e.Data) {
		d.checker.printable = true
		return true
	}

	// The envelope is canonical, but the data needs the general decoder. Start
	// over with an empty value, because the scan may have filled in a part.
	e.Data = newData(e.Data.Kind())
	// Unmarshal also fails if the envelope has members after the data.
	return !jsonscan.TooDeep(text) && json.Unmarshal(data, e.Data) == nil
}

// typeAndSubject reads the members type and subject into e. It returns false if
// they are malformed, or if the data would need a version conversion.
func (s *scanner) typeAndSubject(e *Event, steps upcasts) bool {
	s.expect(`,"type":"leadership.`)
	kind, v1 := bytes.CutSuffix(s.restOfString(), []byte(typeVersion+"1"))
	subject := s.string(`,"subject":"`)
	e.Data = newData(string(kind))
	if !s.ok || !v1 || e.Data == nil || steps.newest(e.Data.Kind()) > 1 {
		return false
	}

	var hasComponent bool
	e.Group, e.Component, hasComponent = strings.Cut(subject, "/")
	return !hasComponent || e.Component != ""
}

// scanner is a cursor over canonical JSON. Most of its methods take the literal
// text that must precede a value, such as `,"source":"`.
//
// Failure is sticky: the first mismatch clears ok, and all later results are
// meaningless. So callers can read a whole object and check ok once at the end.
type scanner struct {
	text       []byte
	position   int // position of the next byte
	ok         bool
	cache      *cache
	lastValues *lastValues
}

// has reports whether the unread input starts with prefix.
func (s *scanner) has(prefix string) bool {
	return s.ok && len(s.text)-s.position >= len(prefix) &&
		string(s.text[s.position:s.position+len(prefix)]) == prefix
}

// skip consumes prefix if the input starts with it, and reports whether it did.
func (s *scanner) skip(prefix string) bool {
	if !s.has(prefix) {
		return false
	}
	s.position += len(prefix)
	return true
}

// skipBoth skips two texts or neither.
func (s *scanner) skipBoth(first, second string) bool {
	start := s.position
	if s.skip(first) && s.skip(second) {
		return true
	}
	s.position = start
	return false
}

// expect consumes prefix, or fails the scan.
func (s *scanner) expect(prefix string) { s.ok = s.skip(prefix) }

// restOfString reads a string after its opening quote, and the closing quote.
// The string must be printable ASCII without escapes.
func (s *scanner) restOfString() []byte {
	rest := s.text[s.position:]
	if n := jsonscan.PlainLength(rest); s.ok && n < len(rest) && rest[n] == '"' {
		s.position += n + 1
		return rest[:n]
	}
	s.ok = false
	return nil
}

// string reads a string after prefix, which includes the opening quote.
func (s *scanner) string(prefix string) string {
	s.expect(prefix)
	return s.cache.string(s.restOfString())
}

// repeatedString reads a string as the method string does. It is faster if the
// value equals *last, the value in the previous event.
func (s *scanner) repeatedString(prefix string, last *string) string {
	s.expect(prefix)
	end := s.position + len(*last)
	if s.ok && end < len(s.text) && s.text[end] == '"' && string(s.text[s.position:end]) == *last {
		s.position = end + 1
		return *last
	}

	text := s.cache.string(s.restOfString())
	if len(text) <= maxCachedLength {
		*last = text
	}
	return text
}
