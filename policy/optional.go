package policy

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"encoding/json/v2"
)

// Optional names the components that may be without a leader while no candidate of theirs runs.
// It has patterns as in path.Match, separated by commas, so that policies stay comparable.
//
// A file has true, false, one pattern, or a list:
//
//	optional: true
//	optional: ["preview-*", nightly]
type Optional string

// allComponents also covers names with a slash, which path.Match would leave out.
const allComponents = "*"

// Covers reports whether a component is optional.
func (o Optional) Covers(component string) bool {
	return slices.ContainsFunc(o.patterns(), func(pattern string) bool {
		matches, err := path.Match(pattern, component)
		return pattern == allComponents || (matches && err == nil)
	})
}

// CoversParent reports whether a pattern that ends in * matches the part of a component's name before
// a slash, as preview-* does for preview-7/web. From version 10 of the rules on, such a component is optional too.
func (o Optional) CoversParent(component string) bool {
	return slices.ContainsFunc(o.patterns(), func(pattern string) bool {
		for i := range len(component) {
			if component[i] == '/' && strings.HasSuffix(pattern, "*") && Optional(pattern).Covers(component[:i]) {
				return true
			}
		}
		return false
	})
}

func (o Optional) patterns() []string {
	if o == "" {
		return nil
	}
	return strings.Split(string(o), ",")
}

func (o Optional) validate() error {
	var errs []error
	for _, pattern := range o.patterns() {
		if _, err := path.Match(pattern, ""); err != nil {
			errs = append(errs, fmt.Errorf("optional: pattern %q: %w", pattern, err))
		} else if pattern == "" || pattern != strings.TrimSpace(pattern) {
			errs = append(errs, fmt.Errorf("optional: pattern %q is empty, or begins or ends with a space", pattern))
		}
	}
	return errors.Join(errs...)
}

// MarshalJSON writes true for all components, false for none, and otherwise a list.
func (o Optional) MarshalJSON() ([]byte, error) {
	if o == "" || o == allComponents {
		return json.Marshal(o == allComponents)
	}
	return json.Marshal(o.patterns())
}

// UnmarshalJSON reads a boolean, a string or a list of strings.
func (o *Optional) UnmarshalJSON(text []byte) error {
	word := string(text)
	if word == "true" || word == "false" || json.Unmarshal(text, &word) == nil {
		return o.setWord(word)
	}
	var patterns []string
	if err := json.Unmarshal(text, &patterns); err != nil {
		return errors.New("optional is true, false, a pattern of components, or a list of patterns")
	}
	for _, pattern := range patterns {
		if pattern == "" || strings.Contains(pattern, ",") {
			return fmt.Errorf("the pattern %q is empty or has a comma; give each pattern its own place in the list", pattern)
		}
	}
	*o = Optional(strings.Join(patterns, ","))
	return nil
}

// setWord also reads booleans, since an environment variable has only text.
func (o *Optional) setWord(word string) error {
	switch strings.ToLower(word) {
	case "true":
		*o = allComponents
	case "false":
		*o = ""
	case "yes", "no", "on", "off":
		return fmt.Errorf("%q is ambiguous; write true or false, or [%[1]q] for a component of that name", word)
	default:
		*o = Optional(word)
	}
	return nil
}
