package standing

import "slices"

// Changes is the difference between two states of a candidate. It has all members of the
// newer one, but only those terms that are new or have changed.
type Changes struct {
	Candidate
	Ended []string `json:"ended,omitempty"` // the components of the terms that are gone, sorted
}

// Diff returns the changes that lead from one state to another.
func Diff(from, to Candidate) Changes {
	changes, old := Changes{Candidate: to}, from.Terms
	changes.Terms = nil
	for _, t := range to.Terms {
		for ; len(old) > 0 && old[0].Component < t.Component; old = old[1:] {
			changes.Ended = append(changes.Ended, old[0].Component)
		}
		if len(old) == 0 || !old[0].equal(t) {
			changes.Terms = append(changes.Terms, t)
		}
		if len(old) > 0 && old[0].Component == t.Component {
			old = old[1:]
		}
	}
	for _, t := range old {
		changes.Ended = append(changes.Ended, t.Component)
	}
	return changes
}

// After returns the state that the changes lead to. It leaves from as it is.
func (c *Changes) After(from Candidate) Candidate {
	to, changed := c.Candidate, c.Terms
	to.Terms = make([]Term, 0, len(from.Terms)+len(changed))
	for _, t := range from.Terms {
		for ; len(changed) > 0 && changed[0].Component < t.Component; changed = changed[1:] {
			to.Terms = append(to.Terms, changed[0])
		}
		_, hasEnded := slices.BinarySearch(c.Ended, t.Component)
		if !hasEnded && (len(changed) == 0 || changed[0].Component != t.Component) {
			to.Terms = append(to.Terms, t)
		}
	}
	if to.Terms = append(to.Terms, changed...); len(to.Terms) == 0 {
		to.Terms = nil
	}
	return to
}

func (t Term) equal(other Term) bool {
	if t.Yield != nil && other.Yield != nil && *t.Yield == *other.Yield {
		t.Yield = other.Yield
	}
	return t == other
}
