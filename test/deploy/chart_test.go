package deploy_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"

	"github.com/leadership-journal/journald/internal/testenv/docpage"
)

const template = "helm template leader-journald " + chart + " -n leader-journald --kube-version 1.25.0 "

func TestGeneratedManifests(t *testing.T) {
	const header = "# Generated from " + chart + " by `make generate`. Do not edit.\n"
	const namespace = `apiVersion: v1
kind: Namespace
metadata:
  name: leader-journald
  labels:
    pod-security.kubernetes.io/enforce: restricted
`
	s := newShell(t)
	noise := regexp.MustCompile(`(?m)^(# Source: .*)?\n`) // differs between versions of Helm
	for base, text := range map[string]string{
		"single":     namespace + s.Run(template),
		"cluster":    namespace + s.Run(template+"--set replicas=3"),
		"monitoring": s.Run(template + "--set monitoring.enabled=true -s templates/monitoring.yaml"),
	} {
		docpage.CheckGeneratedFile(t, root+"deploy/kubernetes/"+base+"/journald.yaml", header+noise.ReplaceAllString(text, ""))
	}
}

func TestValues(t *testing.T) {
	s := newShell(t)
	s.Run("helm lint --strict " + chart)
	for values, name := range map[string]string{
		"replicas: 2":                                         "replicas",
		"storage: {sise: 1Gi}":                                "sise",
		"storage: {size: 10GB}":                               "size",
		`image: {repository: ""}`:                             "repository",
		"image: {repository: team/journald:1.2}":              "repository",
		"image: {repository: https://localhost/journald}":     "repository",
		"image: {tag: sha256:abc}":                            "tag",
		"secrets: [a, a]":                                     "secrets",
		"podAnnotations: {port: 8086}":                        "podAnnotations",
		"config:":                                             "config",
		"config: {observe: {sources: kubernetes}}":            "sources",
		"config: {groups: [{name: a, targets: [{name: b}]}]}": "kind",
	} {
		s.Write("values.yaml", values)
		_, err := s.Try(template + "-f values.yaml")
		require.ErrorContains(t, err, "schema", values)
		require.ErrorContains(t, err, name)
	}
	_, err := s.Try("helm template 1st " + chart)
	require.ErrorContains(t, err, "begin it with a letter")

	tag := "1.2@sha256:" + strings.Repeat("a", 64)
	s.Write("values.yaml", `replicas: 3
image: {repository: "localhost:5000/journald", tag: "`+tag+`"}
config: {tls: null, auth: null, nats: null, defaults: {policy: null}, groups: [{name: a}]}`)
	require.Contains(t, s.Run(template+"-f values.yaml"), " image: localhost:5000/journald:"+tag+"\n")

	policy := s.Run(template + "--set-json 'networkPolicy.clients=[]' -s templates/networkpolicy.yaml")
	require.NotContains(t, policy, "8086", "a rule without peers would admit all")
}

func TestValuesOfThePod(t *testing.T) {
	s := newShell(t)
	s.Write("values.yaml", `podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
securityContext: {runAsUser: 1000680000}
podLabels: {team: db, app.kubernetes.io/name: other}
extraEnv: [{name: HTTPS_PROXY, value: "http://proxy:3128"}]
serviceAccount: {name: leaders, annotations: {role: reader}}`)
	manifest := s.Run(template + "-f values.yaml")
	require.NotContains(t, manifest, "65532")
	require.Contains(t, manifest, "- kind: ServiceAccount\n    name: \"leaders\"\n")
	require.Regexp(t, `kind: ServiceAccount\nmetadata:\n  name: "leaders"\n( .*\n)+    role: reader\n`, manifest)

	var set appsv1.StatefulSet
	require.NoError(t, yaml.UnmarshalStrict([]byte(s.Run(template+"-f values.yaml -s templates/statefulset.yaml")), &set))
	pod := set.Spec.Template
	require.Equal(t, "db", pod.Labels["team"])
	require.Subset(t, pod.Labels, set.Spec.Selector.MatchLabels)
	require.Equal(t, "leaders", pod.Spec.ServiceAccountName)
	require.True(t, *pod.Spec.SecurityContext.RunAsNonRoot)
	container := pod.Spec.Containers[0]
	require.EqualValues(t, 1000680000, *container.SecurityContext.RunAsUser)
	require.True(t, *container.SecurityContext.ReadOnlyRootFilesystem)
	require.Equal(t, "HTTPS_PROXY", container.Env[1].Name)

	require.NotContains(t, s.Run(template+"-f values.yaml --set serviceAccount.create=false"), "\nkind: ServiceAccount")
}

// rules returns the rules of all roles in a manifest.
func rules(t *testing.T, manifest string) (all []string) {
	for document := range strings.SplitSeq(manifest, "---\n") {
		var role rbacv1.Role
		require.NoError(t, yaml.Unmarshal([]byte(document), &role))
		for _, r := range role.Rules {
			all = append(all, fmt.Sprint(role.Namespace, r.Resources, r.ResourceNames, r.Verbs))
		}
	}
	return all
}

func TestRulesFollowTheConfiguration(t *testing.T) {
	s := newShell(t)
	require.Equal(t, rules(t, s.Run("journald observe rights")), rules(t, s.Run(template)))

	s.Write("values.yaml", `config:
  observe: {sources: []}
  auth: {kubernetes: {audience: journald, verify: keys}}
  defaults: {policy: {handover: lock}}
  groups:
    - name: My_Shop
      targets:
        - {name: named, kind: k8s/lease, namespace: a, components: [Job/1]}
        - {name: any, kind: k8s/configmap, namespace: b, object: "x-{component}"}
        - {name: taken, kind: k8s/election, namespace: c, object: lock, observe: true}
        - {name: guarded, kind: k8s/configmap, namespace: c, object: flink, guarded: true}
        - {name: zk, kind: zk, path: /leaders}
    - name: other
      policy: {handover: order, onErase: {"rest*": reelect}}
      targets:
        - {name: observed, kind: k8s/election, layout: configmap, namespace: d, object: lock, observe: true}
        - {name: reelected, kind: k8s/configmap, namespace: d, object: flink, guarded: true}
`)
	require.Equal(t, []string{
		"a[leases] [my-shop-job-1] [get list watch update]",
		"a[leases] [] [create]",
		"b[configmaps] [] [get list watch update]",
		"b[configmaps] [] [create]",
		"c[leases] [lock] [get list watch update]",
		"c[configmaps] [flink] [get list watch]",
		"d[configmaps] [lock] [get list watch]",
		"d[configmaps] [flink] [get list watch update]",
	}, rules(t, s.Run(template+"-f values.yaml")))
}
