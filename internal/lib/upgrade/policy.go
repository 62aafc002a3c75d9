package upgrade

import (
	"github.com/leadership-journal/journald/internal/lib/feature"
	"github.com/leadership-journal/journald/policy"
)

// PolicyUnder returns a policy without the settings that a version of the rules lacks.
// The program of that version would ignore them, and arrive at another state.
func PolicyUnder(rules int, p policy.Policy) policy.Policy {
	if !feature.WantedLeaders.In(rules) {
		p.Optional = ""
	}
	return p
}
