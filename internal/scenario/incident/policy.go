package incident

import (
	"encoding/json"
	"reflect"

	"github.com/leadership-journal/journald/policy"
)

// nonDefaultPolicy returns the settings in which p differs from the default
// policy, such as {lease: {duration: 30s}}. A scenario applies its policy on
// top of the default, so a generated file needs to list only these.
func nonDefaultPolicy(p policy.Policy) map[string]any {
	return changedSettings(policyAsMap(p), policyAsMap(policy.Default()))
}

// policyAsMap returns p as nested maps with the keys of its JSON form. The
// result is empty if p can't be encoded.
func policyAsMap(p policy.Policy) map[string]any {
	// A scenario has no identities, so nobody could approve an order in it.
	p.Approvals = policy.Approvals{}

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

// changedSettings returns the values in tree that are missing or different in
// base. Nested maps are compared key by key, and all other values as a whole.
func changedSettings(tree, base map[string]any) map[string]any {
	changed := map[string]any{}
	for key, value := range tree {
		subtree, isMap := value.(map[string]any)
		baseSubtree, baseIsMap := base[key].(map[string]any)
		switch {
		case isMap && baseIsMap:
			if nested := changedSettings(subtree, baseSubtree); len(nested) > 0 {
				changed[key] = nested
			}
		case !reflect.DeepEqual(value, base[key]):
			changed[key] = value
		}
	}
	return changed
}
