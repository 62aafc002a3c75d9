package journal

import (
	"math"

	"github.com/leadership-journal/journald/policy"
)

// This file is the fast path for decoding the data of the most frequent kinds
// of event. Each scan method matches the exact bytes that [Event.Encode] writes
// for its kind, so it has to read the members in the same order:
//
//	{"session":"s1","candidate":"web-1","address":"10.0.0.1","attempt":1}
//
// Anything else, such as whitespace, an escape or an unknown member, clears
// scanner.ok, and the caller falls back to the general JSON decoder. Giving up
// is therefore always safe, but a scan that succeeds must give the same result
// as that decoder. FuzzScanData checks this.

// maxDigits is the number of decimal digits that always fit into a uint64.
const maxDigits = 19

// data reads the data object, which must end the text, and reports whether it
// was in canonical form. If not, the content of data is undefined.
func (s *scanner) data(data Data) bool {
	switch d := data.(type) { // a method call through the interface Data would allocate
	case *Grant:
		d.scan(s)
	case *Revoke:
		d.scan(s)
	case *Confirm:
		d.scan(s)
	case *Ready:
		d.scan(s)
	case *Retry:
		d.scan(s)
	case *Health:
		d.scan(s)
	case *Watch:
		d.scan(s)
	case *Push:
		d.scan(s)
	case *Alert:
		d.scan(s)
	case *Clear:
		d.scan(s)
	default:
		return false
	}
	s.expect("}")
	return s.ok && s.position == len(s.text)
}

// optionalString reads a member with a string value, or returns "" if the
// member is missing.
func (s *scanner) optionalString(prefix string) string {
	if !s.skip(prefix) {
		return ""
	}
	return s.string("")
}

// number reads an unsigned integer after prefix.
func (s *scanner) number(prefix string) uint64 {
	s.expect(prefix)
	rest := s.text[s.position:]
	n, digits := uint64(0), 0
	for digits < len(rest) && '0' <= rest[digits] && rest[digits] <= '9' {
		n = n*10 + uint64(rest[digits]-'0')
		digits++
	}

	hasLeadingZero := digits > 1 && rest[0] == '0' // not valid in JSON
	if digits == 0 || digits > maxDigits || hasLeadingZero {
		s.ok = false
		return 0
	}
	s.position += digits
	return n
}

func (s *scanner) optionalNumber(prefix string) uint64 {
	if !s.skip(prefix) {
		return 0
	}
	return s.number("")
}

// bool reads true or false after prefix.
func (s *scanner) bool(prefix string) bool {
	s.expect(prefix)
	if s.skip("true") {
		return true
	}
	s.expect("false")
	return false
}

func (s *scanner) duration(prefix string) (d policy.Duration) {
	if d.UnmarshalText([]byte(s.string(prefix))) != nil {
		s.ok = false
	}
	return d
}

// hasMoreElements reports whether a list continues after the given number of
// elements. It consumes the comma or the closing bracket.
func (s *scanner) hasMoreElements(elements int) bool {
	if s.skip("]") {
		return false
	}
	if elements > 0 {
		s.expect(",")
	}
	return s.ok
}

// properties reads an optional object with string values.
func (s *scanner) properties(prefix string) map[string]string {
	if !s.skip(prefix) {
		return nil
	}

	// If the bytes are the same as in the previous event, share its map.
	last, start := s.lastValues, s.position
	if last.encodedProperties != "" && s.skip(last.encodedProperties) {
		return last.decodedProperties
	}

	properties := s.stringMap()
	if text := s.text[start:s.position]; s.ok && len(text) <= maxCachedLength {
		last.encodedProperties = string(text)
		last.decodedProperties = properties
	}
	return properties
}

// stringMap reads an object with string values, after its opening brace.
func (s *scanner) stringMap() map[string]string {
	members := map[string]string{}
	for s.ok && !s.has("}") {
		if len(members) > 0 {
			s.expect(",")
		}
		name := s.string(`"`)
		if _, repeated := members[name]; repeated {
			s.ok = false
		}
		members[name] = s.string(`:"`)
	}
	s.expect("}")
	return members
}

func (s *scanner) decision() (d Decision) {
	d.Projector = s.number(`,"projector":`)
	d.Basis = s.number(`,"basis":`)
	if s.has(`,"ahead":`) {
		d.Ahead = s.number(`,"ahead":`)
	}
	if s.has(`,"seen":`) {
		d.Seen = s.number(`,"seen":`)
	}
	if s.skip(`,"cause":[`) {
		d.Cause = []uint64{}
		for s.hasMoreElements(len(d.Cause)) {
			d.Cause = append(d.Cause, s.number(""))
		}
	}
	return d
}

// optionalDecision reads the decision part of a kind that services publish too.
// It returns nil if there is none.
func (s *scanner) optionalDecision() *Decision {
	if !s.has(`,"projector":`) {
		return nil
	}
	d := s.decision()
	return &d
}

func (d *Grant) scan(s *scanner) {
	d.Candidate = s.repeatedString(`{"candidate":"`, &s.lastValues.candidate)
	d.Session = s.repeatedString(`,"session":"`, &s.lastValues.session)
	if s.skip(`,"revokes":`) {
		d.Revokes = &Revoke{Session: s.string(`{"session":"`), Candidate: s.optionalString(`,"candidate":"`), Reason: s.string(`,"reason":"`)}
		s.expect("}")
	}
	d.Decision = s.optionalDecision()
	if s.skip(`,"lock":{`) {
		d.Lock = &Lock{Kind: s.string(`"kind":"`), Revision: s.number(`,"revision":`)}
		s.expect("}")
	}
}

func (d *Revoke) scan(s *scanner) {
	d.Session = s.repeatedString(`{"session":"`, &s.lastValues.session)
	d.Candidate = s.optionalString(`,"candidate":"`)
	d.Reason = s.string(`,"reason":"`)
	d.Decision = s.optionalDecision()
}

func (d *Confirm) scan(s *scanner) {
	d.Session = s.repeatedString(`{"session":"`, &s.lastValues.session)
	d.Candidate = s.repeatedString(`,"candidate":"`, &s.lastValues.candidate)
	d.Address = s.repeatedString(`,"address":"`, &s.lastValues.address)
	d.Properties = s.properties(`,"properties":{`)
	d.Attempt = s.number(`,"attempt":`)
	d.Ready = s.skip(`,"ready":true`)
}

func (d *Ready) scan(s *scanner) {
	d.Session = s.repeatedString(`{"session":"`, &s.lastValues.session)
	d.Ready = s.bool(`,"ready":`)
	d.Reason = s.optionalString(`,"reason":"`)
}

func (d *Retry) scan(s *scanner) {
	d.Session = s.repeatedString(`{"session":"`, &s.lastValues.session)
	d.Attempt = s.number(`,"attempt":`)
	d.Error = s.string(`,"error":"`)
	d.After = s.duration(`,"after":"`)
}

func (d *Health) scan(s *scanner) {
	d.Candidate = s.repeatedString(`{"candidate":"`, &s.lastValues.candidate)
	d.Incarnation = s.string(`,"incarnation":"`)
	d.Check = s.string(`,"check":"`)
	d.Status = s.string(`,"status":"`)
	d.Reason = s.optionalString(`,"reason":"`)
	d.Run = s.number(`,"run":`)
}

func (d *Watch) scan(s *scanner) {
	d.Target = s.string(`{"target":"`)
	d.Revision = s.number(`,"revision":`)
	d.Sequence = s.optionalNumber(`,"sequence":`)
	d.Holder = s.optionalString(`,"holder":"`)
	if s.skip(`,"participants":[`) {
		d.Participants = []string{}
		for s.hasMoreElements(len(d.Participants)) {
			d.Participants = append(d.Participants, s.string(`"`))
		}
	}
	if s.has(`,"gap":`) {
		d.Gap = s.bool(`,"gap":`)
	}
	if s.has(`,"renewed":`) {
		d.Renewed = s.bool(`,"renewed":`)
	}
	if !s.skip(`,"entry":null`) {
		d.Entry = s.leaderInfo(`,"entry":{`)
	}
}

func (s *scanner) leaderInfo(prefix string) *LeaderInfo {
	s.expect(prefix)
	l := &LeaderInfo{Session: s.repeatedString(`"session":"`, &s.lastValues.session)}
	l.Candidate = s.optionalString(`,"candidate":"`)
	l.Address = s.repeatedString(`,"address":"`, &s.lastValues.address)
	l.Properties = s.properties(`,"properties":{`)
	s.expect("}")
	return l
}

func (d *Push) scan(s *scanner) {
	d.Target = s.string(`{"target":"`)
	d.Intent = s.number(`,"intent":`)
	attempt := s.number(`,"attempt":`)
	if attempt > math.MaxInt {
		s.ok = false
	}
	d.Attempt = int(attempt) //nolint:gosec // checked
	d.Outcome = s.string(`,"outcome":"`)
	d.Revision = s.optionalNumber(`,"revision":`)
	d.Error = s.optionalString(`,"error":"`)
	if s.has(`,"permanent":`) {
		d.Permanent = s.bool(`,"permanent":`)
	}
	if s.has(`,"retryAfter":"`) {
		d.RetryAfter = s.duration(`,"retryAfter":"`)
	}
	d.Decision = s.decision()
}

func (d *Alert) scan(s *scanner) {
	d.Name = s.string(`{"name":"`)
	d.Reason = s.string(`,"reason":"`)
	d.Decision = s.decision()
}

func (d *Clear) scan(s *scanner) {
	d.Name = s.string(`{"name":"`)
	d.Reason = s.string(`,"reason":"`)
	if s.has(`,"led":`) {
		d.Led = s.bool(`,"led":`)
	}
	d.Decision = s.decision()
}
