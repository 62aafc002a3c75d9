package policy

import (
	"path"
	"strings"
)

// Optional names the components that may be without a leader while no candidate of theirs runs.
// It has patterns such as "preview-*", separated by commas, so that policies stay comparable.
type Optional string

// Covers reports whether a component is optional.
func (o Optional) Covers(component string) bool {
	for pattern := range strings.SplitSeq(string(o), ",") {
		if matches, err := path.Match(pattern, component); matches && err == nil {
			return true
		}
	}
	return false
}
