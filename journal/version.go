package journal

import (
	"fmt"
	"strconv"
	"strings"

	"encoding/json/jsontext"
)

// upcast converts the data of an event from one version of its schema to the
// next. The version is the suffix of the event's type, as in
// leadership.grant.v1. Stored events are never rewritten, so a change of schema
// needs an upcast that lets the new code read the old events.
type upcast func(data jsontext.Value) (jsontext.Value, error)

// upcasts returns the chain of conversions for a kind of event: element i
// converts version i+1 to version i+2. Old events are converted each time they
// are read, so no conversion may ever be removed.
type upcasts func(kind string) []upcast

// currentUpcasts returns the conversions of this version of journald: none,
// since every kind is at version 1.
func currentUpcasts(string) []upcast { return nil }

// newest returns the newest version of a kind.
func (u upcasts) newest(kind string) int { return 1 + len(u(kind)) }

// typeOf returns the event type of a kind in its newest version.
func typeOf(kind string) string {
	return typePrefix + kind + typeVersion + strconv.Itoa(upcasts(currentUpcasts).newest(kind))
}

// parseType is the inverse of typeOf. It accepts any version.
func parseType(text string) (kind string, version int, ok bool) {
	rest, ok := strings.CutPrefix(text, typePrefix)
	at := strings.LastIndex(rest, typeVersion)
	if !ok || at < 0 {
		return "", 0, false
	}

	kind, digits := rest[:at], rest[at+len(typeVersion):]
	version, err := strconv.Atoi(digits)
	isCanonical := err == nil && digits == strconv.Itoa(version) // not "01" or "+1"
	return kind, version, isCanonical && version > 0
}

// upcast converts data of some version of a kind to the newest version.
func (u upcasts) upcast(kind string, version int, data jsontext.Value) (jsontext.Value, error) {
	if newest := u.newest(kind); version > newest {
		problem := fmt.Sprintf("is version %d of %s; this journald reads versions up to %d: "+
			"a newer one has written it, upgrade to read it", version, kind, newest)
		return nil, &FieldError{Field: "type", Problem: problem}
	}

	for n, step := range u(kind)[version-1:] {
		next, err := step(data)
		if err != nil {
			return nil, &FieldError{
				Field:   "data",
				Problem: fmt.Sprintf("is not what version %d of %s has: %v", version+n, kind, err),
			}
		}
		data = next
	}
	return data, nil
}
