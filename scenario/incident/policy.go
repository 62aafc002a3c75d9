package incident

import (
	"encoding/json"
	"reflect"

	"github.com/leadership-journal/journald/policy"
)

// nonDefaultPolicy returns those values of a policy that are not the default in
// a scenario.
func nonDefaultPolicy(p policy.Policy) map[string]any {
	return difference(policyTree(p), policyTree(policy.Default()))
}

// policyTree returns a policy as nested maps.
func policyTree(p policy.Policy) map[string]any {
	p.Approvals = policy.Approvals{} // see omitUnapproved
	tree := map[string]any{}
	text, err := json.Marshal(p)
	if err == nil {
		err = json.Unmarshal(text, &tree)
	}
	if err != nil {
		return map[string]any{}
	}
	return tree
}

// difference returns the values in a that are missing or different in b.
func difference(a, b map[string]any) map[string]any {
	out := map[string]any{}
	for key, value := range a {
		mapA, isMapA := value.(map[string]any)
		mapB, isMapB := b[key].(map[string]any)
		switch {
		case isMapA && isMapB:
			if d := difference(mapA, mapB); len(d) > 0 {
				out[key] = d
			}
		case !reflect.DeepEqual(value, b[key]):
			out[key] = value
		}
	}
	return out
}
