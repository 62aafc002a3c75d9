package journal

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/leadership-journal/journald/internal/nats/natsnames"
)

const (
	subjectPrefix = natsnames.JournalToken
	noName        = "_" // stands for a missing group or component
	maxNameLength = 128
	hexDigits     = "0123456789ABCDEF"
)

// Subject returns the NATS subject under which an event is stored:
// leadership.<group>.<component>.<kind>.
//
// NATS splits subjects into tokens at dots, which names may contain too. To
// keep each name a single token, characters other than A-Z a-z 0-9 _ - are
// percent-encoded. An empty name becomes "_":
//
//	Subject("shop.eu", "", "join") == "leadership.shop%2Eeu._.join"
func Subject(group, component, kind string) string {
	return subjectPrefix + "." + token(group) + "." + token(component) + "." + kind
}

// Subjects returns the NATS filter for all events of a group.
func Subjects(group string) string { return subjectPrefix + "." + token(group) + ".>" }

// Key returns the key of a component or candidate in a NATS key-value bucket.
// Names are escaped as in [Subject], but with "=", since keys can't contain
// "%".
func Key(group, name string) string {
	return strings.ReplaceAll(token(group)+"."+token(name), "%", "=")
}

// ParseKey is the inverse of Key. ok is false if the key is not a result of
// Key.
func ParseKey(key string) (group, name string, ok bool) {
	first, second, _ := strings.Cut(key, ".")
	group, name = unescapeKeyToken(first), unescapeKeyToken(second)
	return group, name, Key(group, name) == key
}

// unescapeKeyToken decodes a token of a key. The result for an invalid token is
// arbitrary; ParseKey detects that.
func unescapeKeyToken(token string) string {
	b := make([]byte, 0, len(token))
	for i := 0; i < len(token); i++ {
		c := token[i]
		if c == '=' && i+2 < len(token) {
			high := strings.IndexByte(hexDigits, token[i+1])
			low := strings.IndexByte(hexDigits, token[i+2])
			c = byte(high<<4 | low)
			i += 2
		}
		b = append(b, c)
	}
	return string(b)
}

// token encodes a name as one token of a subject.
func token(name string) string {
	if name == "" {
		return noName
	}
	return escape(name, "")
}

// escape percent-encodes all characters but A-Z a-z 0-9 _ - and those in keep.
func escape(name, keep string) string {
	escaped := 0
	for i := range len(name) {
		if c := name[i]; !isTokenChar(c) && strings.IndexByte(keep, c) < 0 {
			escaped++
		}
	}
	if escaped == 0 {
		return name
	}

	b := make([]byte, 0, len(name)+2*escaped)
	for i := range len(name) {
		if c := name[i]; isTokenChar(c) || strings.IndexByte(keep, c) >= 0 {
			b = append(b, c)
		} else {
			b = append(b, '%', hexDigits[c>>4], hexDigits[c&15])
		}
	}
	return string(b)
}

func isTokenChar(c byte) bool { return isAlphanumeric(c) || c == '_' || c == '-' }

func isAlphanumeric(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9'
}

// The punctuation that names may contain, in addition to letters and digits.
const (
	groupChars     = "._-"
	componentChars = "._-:/%"
	printable      = "" // a special value that allows all printable ASCII
)

// CheckGroup returns a [FieldError] if no group can have this name.
func CheckGroup(name string) error { return checkSubjectName("group", name, groupChars) }

// CheckComponent returns a [FieldError] if no component can have this name.
func CheckComponent(name string) error {
	return checkSubjectName("component", name, componentChars)
}

func checkSubjectName(field, name, chars string) error {
	if problem := nameProblem(name, chars); problem != "" {
		return &FieldError{Field: field, Problem: "the " + field + " " + problem}
	}
	return nil
}

// CheckName returns a [FieldError] if no candidate, incarnation or session can
// have this name. The error names the field.
func CheckName(field, name string) error {
	if problem := nameProblem(name, printable); problem != "" {
		return &FieldError{Field: field, Problem: problem}
	}
	return nil
}

// nameProblem returns the reason why a name is invalid, or "" if it is valid.
// chars is groupChars, componentChars or printable.
func nameProblem(name, chars string) string {
	switch {
	case name == "":
		return "is missing"
	case len(name) > maxNameLength:
		return fmt.Sprintf("has %d characters; at most %d are allowed",
			utf8.RuneCountInString(name), maxNameLength)
	case name == "." || name == ".." || name == noName:
		return quote(name) + " alone is not a name"
	}

	for i := range len(name) {
		switch c := name[i]; {
		case chars == printable && (c < ' ' || c > '~'):
			return quote(name) + " has a character that is not printable ASCII"
		case chars != printable && !isAlphanumeric(c) && strings.IndexByte(chars, c) < 0:
			return quote(name) + " has a character that is none of A-Z a-z 0-9 " + chars
		}
	}
	return ""
}
