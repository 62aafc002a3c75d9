// Package policykeys changes a policy in one key at a time. It finds the keys by reflection, so that a test covers a new key
// without being told.
package policykeys

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/policy"
)

// Key is a key of the policy, with policies that differ from a base and from each other only there.
type Key struct {
	Name     string // such as lease.lockDelay
	Policies []policy.Policy
}

// All returns each key of a base, which is the default policy with a managed election and any durations.
// It fails the test for a key whose values it can't make up.
func All(tb testing.TB, base policy.Policy) []Key {
	tb.Helper()
	return keysBelow(tb, base, "", reflect.TypeOf(base), nil)
}

func keysBelow(tb testing.TB, base policy.Policy, prefix string, parent reflect.Type, path []int) (keys []Key) {
	tb.Helper()
	for i := range parent.NumField() {
		field, index := parent.Field(i), slices.Concat(path, []int{i})
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if name == "" {
			name = strings.ToLower(field.Name)
		}
		if field.Type.Kind() == reflect.Struct {
			keys = append(keys, keysBelow(tb, base, prefix+name+".", field.Type, index)...)
		} else {
			keys = append(keys, keyAt(tb, base, prefix+name, index))
		}
	}
	return keys
}

func keyAt(tb testing.TB, base policy.Policy, name string, index []int) Key {
	tb.Helper()
	key := Key{Name: name}
	for _, value := range otherValues(name, reflect.ValueOf(base).FieldByIndex(index).Interface()) {
		changed := base
		reflect.ValueOf(&changed).Elem().FieldByIndex(index).Set(reflect.ValueOf(value))
		require.NoError(tb, changed.Validate())
		require.NotEqual(tb, base, changed, name)
		key.Policies = append(key.Policies, changed)
	}
	require.NotEmpty(tb, key.Policies, "policykeys.otherValues needs values for the key %s", name)
	return key
}

func otherValues(key string, present any) []any {
	switch v := present.(type) {
	case int:
		return []any{v + 1}
	case policy.Duration:
		return []any{v + policy.Duration(100*time.Millisecond)}
	}
	return map[string][]any{
		"election":            {policy.External},
		"authority":           {policy.Backend},
		"onRevoke":            {policy.Clear},
		"health.silentLeader": {policy.Yield},
		"onErase.default":     {policy.Alert},
		"onErase.patterns":    {map[string]string{"job-*": policy.Alert}},
		"handover":            {policy.Order, policy.Lock},
		"balance":             {policy.None, policy.Even},
		"approvals.orders":    {[]string{"pause"}},
		"optional":            {policy.Optional("preview-*"), policy.Optional("*")},
	}[key]
}
