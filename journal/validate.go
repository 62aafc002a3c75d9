package journal

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"encoding/json/jsontext"

	"github.com/leadership-journal/journald/policy"
)

const (
	maxSourceLength  = 512
	maxTextLength    = 4096
	maxAddressLength = 65535 // longest string that Java's DataOutputStream.writeUTF can write
	maxListLength    = 1024
	maxFieldErrors   = 32           // maximum number of errors reported for one event
	year10000        = 253402300800 // seconds since 1970, in UTC

	// maxSafeInteger is the largest integer that every JSON reader holds
	// exactly (RFC 8259, section 6).
	maxSafeInteger = 1<<53 - 1
)

// Validate checks that the event is well formed and can be stored. It looks at
// the event alone, not at the state of the journal. It doesn't stop at the
// first fault: the result joins up to 32 errors of type [FieldError].
func (e *Event) Validate() error { return e.validate(&checker{}) }

func (e *Event) validate(c *checker) error {
	if e.Data == nil {
		c.fail("data", "is missing")
		return c.joinedError()
	}

	c.singleLine("id", e.ID, 1, maxNameLength)
	c.source(e.Source)
	c.time("time", e.Time)
	c.subject(e)
	isObject := e.Extensions.Kind() == jsontext.KindBeginObject
	if e.Extensions != nil && (!isObject || !e.Extensions.IsValid()) {
		c.fail("event", "has extensions that are not a JSON object")
	}
	c.sourceMayPublish(e)

	c.prefix = "data."
	e.Data.validate(c)
	return c.joinedError()
}

// source checks a URI reference (RFC 3986): visible ASCII without |, which
// separates it from the id in a message id.
func (c *checker) source(s string) {
	c.length("source", s, 1, maxSourceLength)
	if c.printable && strings.IndexByte(s, ' ') < 0 && strings.IndexByte(s, '|') < 0 {
		return
	}
	for i := range len(s) {
		if s[i] <= ' ' || s[i] > '~' || s[i] == '|' {
			c.fail("source", "is a URI reference such as candidate/jm-1: "+
				"percent-encode what is not visible ASCII, and |")
			return
		}
	}
}

// sourceMayPublish checks the kinds and members that are reserved for operators
// or for the projector.
func (c *checker) sourceMayPublish(e *Event) {
	fromProjector := hasRole(e.Source, RoleProjector)
	switch d := e.Data.(type) {
	case *Withdraw:
		if d.Session == "" && !hasRole(e.Source, RoleOperator) {
			c.fail("data.session", "is missing; only operators (operator/<name>) "+
				"may leave it out, and this comes from "+quote(e.Source))
		}
	case *Takeover, *Checkpoint, *Cut, *Restore:
		if !fromProjector {
			c.fail("source", "of a "+e.Data.Kind()+" is projector/<instance>, not "+quote(e.Source))
		}
	}

	// In kinds that can carry a Decision, it must be present exactly if the
	// projector is the source. Only a withdrawal may lack it, as it does in
	// older journals.
	_, isOptional := e.Data.(*Withdraw)
	decision, decides := DecisionOf(e.Data)
	if decision != nil && !fromProjector {
		c.fail("source", "of an event with a basis is projector/<instance>, not "+quote(e.Source))
	}
	if decides && decision == nil && fromProjector && !isOptional {
		c.fail("data.basis", "is missing; a projector says what its "+e.Data.Kind()+" was decided on")
	}
}

// subject checks that the event names the group and component that its kind
// requires, and that these names are valid.
func (c *checker) subject(e *Event) {
	scope := e.Data.subjectScope()
	if scope == allScope {
		if e.Group != noName || e.Component != "" {
			c.fail("subject", `is "_" for a `+e.Data.Kind())
		}
		return
	}

	if !c.subjectValid {
		c.subjectName("group", e.Group, groupChars)
	}
	switch {
	case e.Component == "" && scope == componentScope:
		c.fail("subject", "is <group>/<component> for a "+e.Data.Kind()+"; the component is missing")
	case e.Component != "" && scope == groupScope:
		c.fail("subject", "is <group> alone for a "+e.Data.Kind())
	case e.Component != "" && !c.subjectValid:
		c.subjectName("component", e.Component, componentChars)
	}
}

// subjectName checks a name inside the subject.
func (c *checker) subjectName(part, name, chars string) {
	if problem := nameProblem(name, chars); problem != "" {
		c.fail("subject", "the "+part+" "+problem)
	}
}

// checker collects the validation errors of one event. Each of its methods
// checks one value, and calls fail if it is invalid.
//
// The zero checker performs every check. The decoder's fast path learns some
// facts while it scans, and sets the flags so that they aren't checked twice.
type checker struct {
	printable    bool // all text in the event is printable ASCII
	shortEvent   bool // the whole event is shorter than maxAddressLength, and so is each text
	subjectValid bool // the group and the component were valid in an earlier event

	prefix string // prefix of field names in errors, such as "data."
	errs   []error
}

func (c *checker) fail(field, problem string) {
	if len(c.errs) < maxFieldErrors {
		c.errs = append(c.errs, &FieldError{Field: c.prefix + field, Problem: problem})
	}
}

// nested runs a check with a longer prefix for the field names in errors.
func (c *checker) nested(prefix string, check func(*checker)) {
	outer := c.prefix
	c.prefix += prefix
	check(c)
	c.prefix = outer
}

func indexedField(field string, i int) string { return field + "[" + strconv.Itoa(i) + "]" }

func (c *checker) joinedError() error { return errors.Join(c.errs...) }

func (c *checker) candidate(s string) { c.name("candidate", s, printable) }

func (c *checker) incarnation(s string) { c.name("incarnation", s, printable) }

func (c *checker) session(s string) { c.name("session", s, printable) }

func (c *checker) name(field, s, chars string) {
	// If the characters are known to be valid, only the length and the reserved
	// names ".", ".." and "_" are left to rule out.
	hasValidChars := c.printable && chars == printable
	if hasValidChars && s != "" && len(s) <= maxNameLength && s[0] != '.' && s != noName {
		return
	}
	if problem := nameProblem(s, chars); problem != "" {
		c.fail(field, problem)
	}
}

// optionalName checks a name that may be empty.
func (c *checker) optionalName(field, s string) {
	if s != "" {
		c.name(field, s, printable)
	}
}

// length checks the number of characters.
func (c *checker) length(field, s string, minLen, maxLen int) {
	if len(s) < minLen {
		c.fail(field, "is missing")
	} else if len(s) > maxLen && utf8.RuneCountInString(s) > maxLen {
		c.fail(field, fmt.Sprintf("has %d characters; at most %d are allowed",
			utf8.RuneCountInString(s), maxLen))
	}
}

// text checks the length, and refuses control characters except tabs and
// newlines.
func (c *checker) text(field, s string, minLen int) {
	c.length(field, s, minLen, maxTextLength)
	c.noControl(field, s, "\t\n")
}

// singleLine checks the length, and refuses all control characters.
func (c *checker) singleLine(field, s string, minLen, maxLen int) {
	c.length(field, s, minLen, maxLen)
	c.noControl(field, s, "")
}

func (c *checker) noControl(field, s, allowed string) {
	if c.printable {
		return
	}
	for i := range len(s) {
		if b := s[i]; (b < ' ' || b == 0x7f) && strings.IndexByte(allowed, b) < 0 {
			c.fail(field, "has a control character")
			return
		}
	}
}

// presence tells whether a member may be empty.
type presence int

const (
	optional presence = iota
	required
)

func (c *checker) reason(s string, p presence) {
	minLen := 0
	if p == required {
		minLen = 1
	}
	c.text("reason", s, minLen)
}

func (c *checker) address(s string, p presence) {
	if p == required && s == "" {
		c.fail("address", "is missing")
	}
	c.byteLength("address", len(s), maxAddressLength)
}

func (c *checker) byteLength(field string, n, limit int) {
	if n > limit {
		c.fail(field, fmt.Sprintf("has %d bytes; at most %d are allowed", n, limit))
	}
}

func (c *checker) notNegative(field string, d policy.Duration) {
	if d < 0 {
		c.fail(field, d.String()+" is negative")
	}
}

func (c *checker) positive(field string, n uint64) {
	if n == 0 {
		c.fail(field, "is missing, or 0; it counts from 1")
	}
	c.safeInteger(field, n)
}

// safeInteger checks that a number is at most maxSafeInteger.
func (c *checker) safeInteger(field string, n uint64) {
	if n > maxSafeInteger {
		c.fail(field, fmt.Sprintf(
			"%d is more than 2^53-1, the largest number that every JSON reader holds exactly", n))
	}
}

func (c *checker) time(field string, t time.Time) {
	if !t.IsZero() && (t.Unix() < 0 || t.Unix() >= year10000) {
		c.fail(field, "is not between the years 1970 and 9999")
	}
}

func (c *checker) oneOf(field, s string, allowed ...string) {
	if !slices.Contains(allowed, s) {
		c.fail(field, fmt.Sprintf("%s is none of %s", quote(s), strings.Join(allowed, ", ")))
	}
}

// properties checks the total length of names and values.
func (c *checker) properties(field string, m map[string]string) {
	if c.shortEvent {
		return
	}
	size := 0
	for k, v := range m {
		size += len(k) + len(v)
	}
	c.byteLength(field, size, maxAddressLength)
}
