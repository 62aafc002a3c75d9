package kubernetes

import (
	"bytes"
	"fmt"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"
)

// roleName is the name of the roles and their bindings.
const roleName = "journald-observer"

// Rights returns the roles that a source needs, as YAML for kubectl apply: a
// ClusterRole, or a Role in each selected namespace. If the service account
// (namespace/name) is not empty, they are bound to it.
func (s *Selection) Rights(serviceAccount string) ([]byte, error) {
	namespaces := s.Namespaces
	if len(namespaces) == 0 {
		namespaces = []string{""}
	}
	account, err := parseServiceAccount(serviceAccount)
	if err != nil {
		return nil, err
	}

	var documents [][]byte
	for _, namespace := range namespaces {
		for _, o := range roleManifests(namespace, account) {
			text, err := yaml.Marshal(o)
			if err != nil {
				return nil, fmt.Errorf("encode a role: %w", err)
			}
			documents = append(documents, text)
		}
	}
	return bytes.Join(documents, []byte("---\n")), nil
}

// parseServiceAccount parses "namespace/name". It returns nil for an empty
// text.
func parseServiceAccount(text string) (*rbacv1.Subject, error) {
	if text == "" {
		return nil, nil
	}
	namespace, name, ok := strings.Cut(text, "/")
	if !ok || namespace == "" || name == "" {
		return nil, fmt.Errorf("the service account %q is not NAMESPACE/NAME", text)
	}
	return &rbacv1.Subject{Kind: rbacv1.ServiceAccountKind, Namespace: namespace, Name: name}, nil
}

// rbacRules grants read access to the kinds of objects that can hold a lock. The other
// rules are optional: they supply the addresses of leaders and the causes of failovers,
// and tell whether a successor is wanted.
func rbacRules(isClusterWide bool) []rbacv1.PolicyRule {
	read, core := []string{"get", "list", "watch"}, []string{coreAPIGroup().Group}
	rules := []rbacv1.PolicyRule{
		{APIGroups: []string{coordinationAPIGroup().Group}, Resources: []string{"leases"}, Verbs: read},
		{APIGroups: core, Resources: []string{"configmaps", "endpoints"}, Verbs: read},
		{APIGroups: core, Resources: []string{"pods"}, Verbs: read},
		{APIGroups: []string{"apps"}, Resources: []string{"replicasets", "deployments", "statefulsets", "daemonsets"}, Verbs: []string{"get"}},
		{APIGroups: []string{"batch"}, Resources: []string{"jobs", "cronjobs"}, Verbs: []string{"get"}},
	}
	if isClusterWide {
		rules = append(rules, rbacv1.PolicyRule{APIGroups: core, Resources: []string{"nodes"}, Verbs: []string{"get"}})
	}
	return rules
}

// manifest holds the printed fields of a role or a role binding.
type manifest struct {
	APIVersion string              `json:"apiVersion"`
	Kind       string              `json:"kind"`
	Metadata   manifestMeta        `json:"metadata"`
	Rules      []rbacv1.PolicyRule `json:"rules,omitempty"`
	RoleRef    *rbacv1.RoleRef     `json:"roleRef,omitempty"`
	Subjects   []rbacv1.Subject    `json:"subjects,omitempty"`
}

type manifestMeta struct {
	Name      string `json:"name"`
	Namespace string `json:"namespace,omitempty"`
}

// roleManifests returns a Role for a namespace, or a ClusterRole if the
// namespace is empty. Unless account is nil, a binding to it follows.
func roleManifests(namespace string, account *rbacv1.Subject) []manifest {
	kind := "Role"
	if namespace == "" {
		kind = "ClusterRole"
	}
	version := rbacv1.SchemeGroupVersion.String()
	meta := manifestMeta{Name: roleName, Namespace: namespace}

	all := []manifest{{APIVersion: version, Kind: kind, Metadata: meta, Rules: rbacRules(namespace == "")}}
	if account != nil {
		all = append(all, manifest{
			APIVersion: version,
			Kind:       kind + "Binding",
			Metadata:   meta,
			Subjects:   []rbacv1.Subject{*account},
			RoleRef:    &rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: kind, Name: roleName},
		})
	}
	return all
}
