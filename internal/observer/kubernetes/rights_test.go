package kubernetes_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"

	"github.com/leadership-journal/journald/internal/observer/kubernetes"
)

func TestClusterRights(t *testing.T) {
	text, err := (&kubernetes.Selection{}).Rights("")
	require.NoError(t, err)
	role := &rbacv1.ClusterRole{}
	require.NoError(t, yaml.UnmarshalStrict(text, role))
	require.Equal(t, "ClusterRole", role.Kind)
	for _, rule := range role.Rules {
		require.Subset(t, []string{"get", "list", "watch"}, rule.Verbs)
	}
	_, err = (&kubernetes.Selection{}).Rights("journald")
	require.ErrorContains(t, err, "NAMESPACE/NAME")
}
