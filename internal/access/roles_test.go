package access_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/access"
)

func TestPatternsThatNeverMatch(t *testing.T) {
	valid := access.Rule{
		Role: "observer", Groups: []string{"*", "shop.eu", "team-a-*", "_*"}, Components: []string{"*", "leases/a:b", "job-*"},
		To: []string{
			"*", "token:web-*", "certificate:Carol Smith", "certificate:spiffe://shop/*", "oidc-group:cn=sre,dc=example",
			"kubernetes:*", "kubernetes:team-*", "kubernetes:flink/*", "kubernetes:flink/jm.1",
		},
	}
	require.NoError(t, valid.Validate())

	for _, pattern := range []string{"shop/web", "a, b", "", "_", "shop/*", "shop "} {
		r := valid
		r.Groups = []string{"bank", pattern}
		require.ErrorContains(t, r.Validate(), "can never match", pattern)
	}
	for _, pattern := range []string{"web, db", "", "web?"} {
		r := valid
		r.Components = []string{pattern}
		require.ErrorContains(t, r.Validate(), "can never match", pattern)
	}
	for _, pattern := range []string{
		"kubernetes:ns:sa", "kubernetes:flink", "kubernetes:Flink/jm", "kubernetes:flink/", "token:a b", "token: a", "oidc:a, oidc:b",
	} {
		r := valid
		r.To = []string{pattern}
		require.ErrorContains(t, r.Validate(), "can never match", pattern)
		require.ErrorContains(t, (&access.Limit{To: r.To}).Validate(), "can never match", pattern)
	}
}
