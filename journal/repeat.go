package journal

import (
	"bytes"
	"fmt"
	"strconv"

	"encoding/json/v2"
)

// ErrIDReused means that a sender has used the id of an event for another event
// of the same group. It wraps [ErrInvalid].
var ErrIDReused = fmt.Errorf("%w: its id was used before", ErrInvalid)

// HasIDOf reports whether e has the source and id of an earlier event of its group
// and principal. An earlier event without a principal may be anybody's, since
// identities may have been turned on in between.
func (e *Event) HasIDOf(first *Event) bool {
	principal := first.Principal()
	return e.Group == first.Group && e.MessageID() == first.MessageID() && (principal == "" || principal == e.Principal())
}

// ScopedID is [Event.MessageID] with the event's group and principal. It begins
// with "|", which no MessageID does.
func (e *Event) ScopedID() string {
	return "|" + e.Group + "|" + strconv.Quote(e.Principal()) + "|" + e.MessageID()
}

// CheckRepeatOf returns an error that wraps [ErrIDReused] unless e says the same
// as the first event with its id. The time and the extensions may differ.
func (e *Event) CheckRepeatOf(first *Event) error {
	a, errA := json.Marshal(withoutClock(e.Data), json.Deterministic(true))
	b, errB := json.Marshal(withoutClock(first.Data), json.Deterministic(true))
	if errA == nil && errB == nil && bytes.Equal(a, b) && e.Subject() == first.Subject() {
		return nil
	}
	return fmt.Errorf("%w: leave the id out, or take a new one: %s has used %q for a %s of %s that says something else",
		ErrIDReused, e.Source, e.ID, first.Data.Kind(), first.cloudSubject())
}

// withoutClock removes a counter that is a time in milliseconds. That is the
// default of `journald publish`, so it differs when the command is repeated.
func withoutClock(data Data) Data {
	const earliestTime = 1e12
	if d, ok := data.(*Confirm); ok && d.Attempt >= earliestTime {
		d = new(*d)
		d.Attempt = earliestTime
		return d
	}
	if d, ok := data.(*Health); ok && d.Run >= earliestTime {
		d = new(*d)
		d.Run = earliestTime
		return d
	}
	return data
}
