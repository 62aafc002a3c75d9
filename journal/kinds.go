package journal

import (
	"slices"

	"github.com/leadership-journal/journald/policy"
)

// kindOfEvent is a row in the table of all kinds.
type kindOfEvent struct {
	name     string
	newData  func() Data // returns a value to decode the data into
	isPublic bool        // others than journald may publish it
}

func kindOf[T any, P interface {
	*T
	Data
}](isPublic bool) kindOfEvent {
	return kindOfEvent{name: P(new(T)).Kind(), newData: func() Data { return P(new(T)) }, isPublic: isPublic}
}

// kinds has all kinds of event.
var kinds = []kindOfEvent{ //nolint:gochecknoglobals // never changed, and read for each record
	// Reports by services and observers.
	kindOf[Join](true), kindOf[Leave](true), kindOf[Grant](true), kindOf[Revoke](true), kindOf[Confirm](true), kindOf[Ready](true),
	kindOf[Release](true), kindOf[Withdraw](true), kindOf[Retry](true), kindOf[Health](true), kindOf[Watch](true),

	// Orders by operators. The members that a policy omits keep their defaults.
	kindOf[Transfer](true), kindOf[Exclude](true), kindOf[Include](true), kindOf[Pause](true), kindOf[Resume](true),
	{name: "policy", newData: func() Data { return &Policy{Policy: policy.Default()} }, isPublic: true},
	kindOf[Reject](true), kindOf[Schedule](true), kindOf[Mute](true), kindOf[Unmute](true),

	// Records of journald itself.
	kindOf[Takeover](false), kindOf[Push](false), kindOf[Yield](false), kindOf[Hold](false), kindOf[Stale](false),
	kindOf[Alert](false), kindOf[Clear](false), kindOf[Forget](false), kindOf[Checkpoint](false), kindOf[Refusal](false),
	kindOf[Cut](false), kindOf[Restore](false),
}

// Kinds returns the names of all kinds of event: those of services, of operators, and of journald itself.
func Kinds() (names []string) {
	for _, k := range kinds {
		names = append(names, k.name)
	}
	return names
}

// PublicKinds returns the kinds that services, observers and operators publish.
// Only journald publishes the others.
func PublicKinds() []string {
	return slices.DeleteFunc(Kinds(), func(name string) bool { return !IsPublic(name) })
}

// IsPublic reports whether a kind is one of [PublicKinds].
func IsPublic(kind string) bool { return findKind(kind).isPublic }

// newData returns a new value to decode the data of the given kind into, or nil
// if there is no such kind.
func newData(kind string) Data {
	if k := findKind(kind); k.newData != nil {
		return k.newData()
	}
	return nil
}

func findKind(name string) kindOfEvent {
	for i := range kinds {
		if kinds[i].name == name {
			return kinds[i]
		}
	}
	return kindOfEvent{}
}
