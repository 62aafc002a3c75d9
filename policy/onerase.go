package policy

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"

	"encoding/json/v2"
)

// OnErase sets journald's reaction when a system such as Flink erases its
// published leader but keeps its election lock. Clients then can't find the
// leader, and no other process can take over. The action is [Alert] or
// [Reelect]. Older journals and files may have [Restore], which acts as Alert.
//
// In a file it is either one action for all components, or a map from component
// patterns (as in path.Match) to actions, where "*" sets the default:
//
//	onErase: reelect
//	onErase: {"*": alert, "rest*": reelect}
//
// Components named job-* always get Alert, because Flink removes the entry of a
// job that has ended.
type OnErase struct {
	Default  string            // action for components that match no pattern
	Patterns map[string]string // actions by component pattern
}

// For returns the action for a component. If several patterns match, the
// longest one counts. Among patterns of equal length, it is the alphabetically
// first one.
func (o OnErase) For(component string) string {
	if IsTemporary(component) {
		return Alert
	}

	action, longest := o.Default, -1
	for _, pattern := range slices.Sorted(maps.Keys(o.Patterns)) {
		ok, err := path.Match(pattern, component)
		if err == nil && ok && len(pattern) > longest {
			action, longest = o.Patterns[pattern], len(pattern)
		}
	}
	return action
}

// IsTemporary reports whether a component may end while its system keeps
// running. Flink's jobs do.
func IsTemporary(component string) bool {
	ok, _ := path.Match("job-*", component) // no error is possible: the pattern is valid
	return ok
}

func (o OnErase) validate() error {
	errs := []error{validateAction("onErase", o.Default)}
	for _, pattern := range slices.Sorted(maps.Keys(o.Patterns)) {
		if _, err := path.Match(pattern, ""); err != nil {
			errs = append(errs, fmt.Errorf("onErase: pattern %q: %w", pattern, err))
		}
		errs = append(errs, validateAction("onErase."+pattern, o.Patterns[pattern]))
	}
	return errors.Join(errs...)
}

// validateAction checks an action. It accepts Restore, but does not recommend
// it in the error.
func validateAction(field, action string) error {
	if action == Restore {
		return nil
	}
	return validateValue(field, action, Alert, Reelect)
}

// MarshalJSON writes one string if there are no patterns, else a map.
func (o OnErase) MarshalJSON() ([]byte, error) {
	if len(o.Patterns) == 0 {
		return json.Marshal(o.Default)
	}
	actions := maps.Clone(o.Patterns)
	actions["*"] = o.Default
	return json.Marshal(actions, json.Deterministic(true))
}

// UnmarshalJSON reads a string or a map.
func (o *OnErase) UnmarshalJSON(text []byte) error {
	// A map without "*" gets the same default as in [Default].
	*o = OnErase{Default: Restore}
	if bytes.HasPrefix(bytes.TrimSpace(text), []byte{'"'}) {
		return json.Unmarshal(text, &o.Default)
	}

	if err := json.Unmarshal(text, &o.Patterns); err != nil {
		return fmt.Errorf("onErase is %q, %q or a map from component patterns to these: %w",
			Alert, Reelect, err)
	}
	if action, ok := o.Patterns["*"]; ok {
		o.Default = action
		delete(o.Patterns, "*")
	}
	if len(o.Patterns) == 0 {
		o.Patterns = nil
	}
	return nil
}
