package journal

import (
	"bytes"
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/leadership-journal/journald/internal/jsonscan"
)

// decodeCanonical decodes an event in the exact form that [Event.Encode]
// writes, in half the time of the general decoder. The envelope must have its
// members in our order, no escapes, no text beyond ASCII and no extension but
// the principal. There must be no newer version of the kind than 1.
//
// It returns false for any other text, valid or not. If it returns true, the
// fields of d.checker say which checks of the event can be skipped.
func (d *Decoder) decodeCanonical(e *Event, text []byte, steps upcasts) bool {
	d.checker = checker{shortEvent: len(text) <= maxAddressLength}
	s, source := scanner{text: text, ok: true, cache: d.cache, lastValues: &d.lastValues}, new(string)
	if d.subject != nil {
		s.lastValues, source = &d.subject.lastValues, &d.kind.source
	}
	s.expect(`{"specversion":"1.0","id":"`)
	e.ID = d.cache.id(s.restOfString())
	e.Source = s.repeatedString(`,"source":"`, source)
	if p := d.subject; p != nil && s.skipBoth(d.kind.info.encodedType, p.encodedSubject) {
		e.Group, e.Component = p.group, p.component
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
	s.expect(`,"data":`)
	data, extensions, closed := cutPrincipal(text[s.position:])
	if !s.ok || !closed || len(data) == 0 || data[0] != '{' {
		return false
	}
	s.text, e.Extensions = text[:s.position+len(data)], extensions
	if d.checker.printable = s.data(e.Data); d.checker.printable {
		return true
	}
	e.Data = newData(e.Data.Kind())
	// Unmarshal also fails if the envelope has members after the data.
	return !jsonscan.TooDeep(text) && json.Unmarshal(data, e.Data) == nil
}

// typeAndSubject reads the members type and subject.
func (s *scanner) typeAndSubject(e *Event, steps upcasts) bool {
	s.expect(`,"type":"leadership.`)
	kind, v1 := bytes.CutSuffix(s.restOfString(), []byte(typeVersion+"1"))
	subject := s.string(`,"subject":"`)
	if e.Data = newData(string(kind)); !s.ok || !v1 || e.Data == nil || steps.newest(e.Data.Kind()) > 1 {
		return false
	}
	var hasComponent bool
	e.Group, e.Component, hasComponent = strings.Cut(subject, "/")
	return !hasComponent || e.Component != ""
}

// scanner reads a text in canonical form. Its methods take the text next, which
// must come before the value. At the first deviation ok becomes false; later
// results are zero values or wrong.
type scanner struct {
	text       []byte
	position   int // position of the next byte
	ok         bool
	cache      *cache
	lastValues *lastValues
}

func (s *scanner) has(next string) bool {
	return s.ok && len(s.text)-s.position >= len(next) && string(s.text[s.position:s.position+len(next)]) == next
}

// skip skips the text next if it comes now, and reports whether it did.
func (s *scanner) skip(next string) bool {
	if !s.has(next) {
		return false
	}
	s.position += len(next)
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

// expect skips the text next. If another text comes, the scan has failed.
func (s *scanner) expect(next string) { s.ok = s.skip(next) }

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

// string reads a string after the text next, which ends with the opening quote.
func (s *scanner) string(next string) string {
	s.expect(next)
	return s.cache.string(s.restOfString())
}

// repeatedString reads a string as the method string does. It is faster if the
// value equals *last, the value in the previous event.
func (s *scanner) repeatedString(next string, last *string) string {
	s.expect(next)
	if end := s.position + len(*last); s.ok && end < len(s.text) && s.text[end] == '"' && string(s.text[s.position:end]) == *last {
		s.position = end + 1
		return *last
	}
	text := s.cache.string(s.restOfString())
	if len(text) <= maxCachedLength {
		*last = text
	}
	return text
}
