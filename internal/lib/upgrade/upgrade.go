// Package upgrade has what the server and the commands must agree on while a
// journal follows other rules than the program (rule RulesVersion).
package upgrade

import (
	"fmt"

	"github.com/leadership-journal/journald/internal/lib/feature"
)

// Command makes a journal follow the newest rules of its instances.
const Command = "`journald finish-upgrade`"

// Describe names a version of the rules for an operator, who knows only releases.
func Describe(rules int) string {
	if r := releaseOf(rules); r.version != "" {
		return "the rules of journald " + r.version
	}
	return fmt.Sprintf("version %d of the rules", rules)
}

// Needs returns the member of that name for a takeover with these rules.
func Needs(rules int) string {
	if !feature.NamedRelease.In(rules) {
		return ""
	}
	return releaseOf(rules).version
}

// Changes returns what an operator will notice when a journal goes from one version of the rules to another.
func Changes(from, to int) (changes []string) {
	for rules := from + 1; rules <= to; rules++ {
		changes = append(changes, releaseOf(rules).changes...)
	}
	return changes
}

// Unasked returns the newest rules that a program may state without an admin, in a journal that has reached a version.
func Unasked(reached, known int) int {
	if feature.HeldRules.In(reached) {
		return reached
	}
	return known
}
