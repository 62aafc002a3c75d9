package access

import "slices"

// Of returns the rules that apply to an identity.
func (all Rules) Of(id *Identity) Rules {
	var own Rules
	for i := range all {
		if slices.ContainsFunc(all[i].To, id.has) {
			own = append(own, all[i])
		}
	}
	return own
}
