package config

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestGroupsOfServices(t *testing.T) {
	s := Services{Allow: []ServicesRule{{Namespace: "shop", Groups: []string{"flink-*", "jobs"}}}}
	for group, want := range map[string]bool{"shop": true, "flink-1": true, "jobs": true, "jobs-1": false, "bank": false} {
		require.Equal(t, want, s.Allows("shop", group), group)
	}
	require.False(t, s.Allows("bank", "jobs"))

	s.Namespaces = []string{"shop", ""}
	s.Allow = append(s.Allow, ServicesRule{Namespace: "*"}, ServicesRule{Namespace: "a", Groups: []string{"*-prod"}})
	c := &checker{e: &Effective{Config: Config{Services: s}}}
	c.services()
	var keys []string
	for _, p := range c.problems {
		keys = append(keys, p.Key)
	}
	require.Equal(t, []string{"services.namespaces", "services.allow[1].namespace", "services.allow[1].groups", "services.allow[2].groups"}, keys)
}
