package kubewire

import (
	"strings"

	"encoding/json/v2"
)

// LockHolder returns the holderIdentity in the JSON record of a Kubernetes
// leader election, or "" if there is none or the record is invalid:
//
//	{"holderIdentity":"web-0","leaseDurationSeconds":15,...}
//
// It runs for every renewal of every lock, so it tries a minimal scanner first,
// and falls back to a JSON decoder for records that the scanner does not
// support.
func LockHolder(record string) string {
	if record == "" {
		return ""
	}
	if holder, ok := scanLockHolder(record); ok {
		return holder
	}
	return decodeLockHolder(record)
}

func decodeLockHolder(record string) string {
	var lock struct {
		HolderIdentity string `json:"holderIdentity"`
	}
	if err := json.Unmarshal([]byte(record), &lock, FromAPIServer()); err != nil {
		return ""
	}
	return lock.HolderIdentity
}

// scanLockHolder reads the holder from a flat JSON object of plain strings and
// whole numbers. Most records have this form, and it takes a tenth of the time
// of a JSON decoder. For any other record ok is false.
func scanLockHolder(record string) (holder string, ok bool) {
	s := &recordScanner{rest: record}
	s.skip("{")
	for {
		name := s.readString()
		s.skip(":")
		switch {
		case name == "holderIdentity":
			holder = s.readString()
		case strings.HasPrefix(s.rest, `"`):
			s.readString()
		default:
			s.skipNumber()
		}
		if s.failed || !strings.HasPrefix(s.rest, ",") {
			break
		}
		s.skip(",")
	}
	s.skip("}")
	return holder, !s.failed && s.rest == ""
}

// recordScanner consumes the subset of JSON that [scanLockHolder] supports. Any
// other input sets failed, which stays set, so the caller need not check each
// step. The results are meaningless from then on.
type recordScanner struct {
	rest   string
	failed bool
}

func (s *recordScanner) skip(token string) {
	rest, ok := strings.CutPrefix(s.rest, token)
	s.rest = rest
	s.failed = s.failed || !ok
}

// readString reads a string of printable ASCII characters without escapes.
func (s *recordScanner) readString() string {
	s.skip(`"`)
	n := 0
	for n < len(s.rest) && isPlain(s.rest[n]) {
		n++
	}
	text := s.rest[:n]
	s.rest = s.rest[n:]
	s.skip(`"`)
	return text
}

func isPlain(c byte) bool { return c >= ' ' && c <= '~' && c != '"' && c != '\\' }

// skipNumber skips a whole number without a leading zero.
func (s *recordScanner) skipNumber() {
	rest := strings.TrimLeft(s.rest, "0123456789")
	digits := len(s.rest) - len(rest)
	hasLeadingZero := digits > 1 && s.rest[0] == '0'
	s.failed = s.failed || digits == 0 || hasLeadingZero
	s.rest = rest
}
