package config_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/lib/utf8text"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

func file(t *testing.T, text string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "journald.yaml")
	require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	return name
}

// validateServers accepts every list without the host nowhere.
func validateServers(all []string) error {
	if slices.Contains(all, "nowhere") {
		return errors.New("nowhere is no server")
	}
	return nil
}

// validateTarget accepts the kinds of targets that these tests use.
func validateTarget(_ string, spec journal.Target) error {
	if spec.Kind != "k8s/configmap" && spec.Kind != "k8s/election" {
		return errors.New(spec.Kind + " is no kind")
	}
	return nil
}

func load(t *testing.T, text string) (*config.Effective, error) {
	t.Helper()
	return config.Load(config.Sources{File: file(t, text), Target: validateTarget, ZooKeeper: validateServers})
}

func origins(e *config.Effective) map[string]config.Value {
	all := map[string]config.Value{}
	for _, v := range e.Values() {
		all[v.Key] = v
	}
	return all
}

func TestEmptyConfiguration(t *testing.T) {
	e, err := config.Load(config.Sources{Target: validateTarget, ZooKeeper: validateServers})
	require.NoError(t, err)
	require.Equal(t, "127.0.0.1:8086", e.Listen)
	require.True(t, e.NATS.Embedded)
	require.Equal(t, policy.Default(), e.Defaults.Policy)
	require.True(t, strings.HasSuffix(e.Instance, "-8086"), e.Instance)
	require.Equal(t, "default", origins(e)["listen"].Origin)
	for _, text := range []string{"", "# nothing\n", "groups:\n", "nats:\n"} {
		_, err := load(t, text)
		require.NoError(t, err, text)
	}
}

func TestPrecedence(t *testing.T) {
	name := file(t, "listen: 127.0.0.1:1\ndata: /file\nnats:\n  maxBytes: 1GiB\n  maxStore: 2GiB\n")
	e, err := config.Load(config.Sources{
		File: name, Target: validateTarget, ZooKeeper: validateServers,
		Env: []string{
			"JOURNALD_LISTEN=127.0.0.1:2", "JOURNALD_NATS_MAX_BYTES=1GB", "JOURNALD_SERVICE_HOST=10.0.0.1", "PATH=/bin",
			"JOURNALD_DEFAULTS_POLICY_HEALTH_FAILURE_THRESHOLD=7", "JOURNALD_DEFAULTS_POLICY_ON_ERASE=alert", "JOURNALD_LOG_LEVEL=debug",
		},
		Flags: map[string]config.Flag{"listen": {Name: "listen", Value: "127.0.0.1:3"}, "kubernetes.context": {Name: "context", Value: "kind"}},
	})
	require.NoError(t, err)
	all := origins(e)
	for key, want := range map[string][2]string{
		"listen":                  {"127.0.0.1:3", "flag --listen"},
		"data":                    {"/file", "file journald.yaml:2"},
		"nats.maxBytes":           {"1GB", "environment JOURNALD_NATS_MAX_BYTES"},
		"nats.maxStore":           {"2GiB", "file journald.yaml:5"},
		"kubernetes.context":      {"kind", "flag --context"},
		"kubernetes.kubeconfig":   {"", "default"},
		"defaults.policy.onErase": {"alert", "environment JOURNALD_DEFAULTS_POLICY_ON_ERASE"},
		"defaults.policy.health.failureThreshold": {"7", "environment JOURNALD_DEFAULTS_POLICY_HEALTH_FAILURE_THRESHOLD"},
	} {
		require.Equal(t, want, [2]string{all[key].Value, all[key].Origin}, key)
	}
	require.Equal(t, 7, e.Settings().Defaults.Health.FailureThreshold)
}

func TestGroupsInheritDefaults(t *testing.T) {
	e, err := load(t, `
groups:
  - name: flink
    policy: {onRevoke: clear, health: {period: 5s}, onErase: {"*": restore, "job-*": alert}, authority: backend}
    targets:
      - {name: cm, kind: k8s/configmap, layout: flink, namespace: ns, object: o, guarded: true}
  - {name: quiet}
defaults:
  policy: {confirmWithin: 7s}
`)
	require.NoError(t, err)
	s := e.Settings()
	flink := s.Groups["flink"]
	require.Equal(t, policy.Clear, flink.Policy.OnRevoke)
	require.Equal(t, policy.Duration(7*time.Second), flink.Policy.ConfirmWithin)
	require.Equal(t, policy.Duration(5*time.Second), flink.Policy.Health.Period)
	require.Equal(t, policy.Default().Health.Window, flink.Policy.Health.Window)
	require.Equal(t, policy.OnErase{Default: policy.Restore, Patterns: map[string]string{"job-*": policy.Alert}}, flink.Policy.OnErase)
	require.Equal(t, "o", flink.Targets[0].Object)
	require.Equal(t, s.Defaults, s.Groups["quiet"].Policy)
	all := origins(e)
	require.Equal(t, "file journald.yaml:4", all["groups[0].policy.onRevoke"].Origin)
	require.Equal(t, "file journald.yaml:9 (defaults.policy)", all["groups[0].policy.confirmWithin"].Origin)
	require.Equal(t, "default", all["groups[0].policy.flapping"].Origin)
}

// All problems are reported at once, each with its line.
func TestProblems(t *testing.T) {
	for name, c := range map[string]struct {
		text string
		want []string
	}{
		"unknown keys": {"lisen: x\nnats:\n  lissten: y\nfoo: 1\n", []string{
			`journald.yaml:1: lisen: is not a known key; did you mean "listen"?`,
			`journald.yaml:3: nats.lissten: is not a known key; did you mean "listen"?`,
			`journald.yaml:4: foo: is not a known key`,
		}},
		"wrong types": {"listen: [a]\nnats: 7\ngroups: {}\ninsecure: maybe\nmetrics: {maxSeries: many}\ndata: 8086\n", []string{
			"journald.yaml:1: listen: is a list where a text", "journald.yaml:2: nats: is 7 where a map",
			"journald.yaml:3: groups: is a map where a list",
			`journald.yaml:4: insecure: is the text "maybe" where true or false`,
			`journald.yaml:5: metrics.maxSeries: is the text "many" where a whole number`,
			"journald.yaml:6: data: is 8086 where a text",
		}},
		"ranges": {"listen: nowhere\nlog: {level: loud, format: xml}\nnats: {replicas: 9}\ndefaults: {policy: {flapping: 0, confirmWithin: 0s}}\n", []string{
			"journald.yaml:1: listen", "journald.yaml:2: log.level", "journald.yaml:2: log.format", "journald.yaml:3: nats.replicas",
			"journald.yaml:4: defaults.policy.flapping", "journald.yaml:4: defaults.policy.confirmWithin",
		}},
		"durations and sizes": {"nats: {maxBytes: lots}\ndefaults: {policy: {confirmWithin: 30}}\n", []string{
			`journald.yaml:1: nats.maxBytes: "lots" is not a size`, `journald.yaml:2: defaults.policy.confirmWithin: "30" is not a duration`,
		}},
		"groups": {"groups:\n- name: a\n- name: a\n- name: b c\n- name: d\n  targets: [{name: t, kind: zk}, {name: t, kind: k8s/configmap, guarded: true}]\n", []string{
			`journald.yaml:3: groups[1].name: there are two groups named "a"`, `journald.yaml:4: groups[2].name: the group "b c"`,
			"journald.yaml:6: groups[3].targets[0]: zk is no kind", "groups[3].targets[1].name: \"t\" names two targets",
		}},
		"not in this version": {"partitions: 3\n", []string{"journald.yaml:1: partitions: is not in this version"}},
		"identities": {"auth:\n  tokens: t\n  rules:\n  - {role: root, to: [\"token:a\"]}\n  - {role: admin, to: [alice]}\nnats: {listen: \"127.0.0.1:4222\"}\n" +
			"tls: {cert: c}\n", []string{
			`journald.yaml:4: auth.rules[0]: role "root" is none of observer, candidate`, `journald.yaml:5: auth.rules[1]: to has "alice", which is not token:NAME`,
			"tls.key: goes together with tls.cert",
		}},
		"rules that say less than they give": {`auth:
  tokens: t
  rules:
  - {role: admin, to: ["token:a"], groups: []}
  - role: admin
    to: ["token:a"]
    groups:
  - {role: admin, to: ["token:a"], groups: ["*"], components: ~}
`, []string{"auth.rules[0]: groups is empty", "auth.rules[1]: groups is empty", "auth.rules[2]: components is empty"}},
		"nobody may do anything": {"auth: {tokens: t}\n", []string{"auth.rules: is empty, so nobody could do anything"}},
		"ZooKeeper": {"zookeeper:\n  servers: [nowhere]\n  sessionTimeout: 1ms\n  acl: closed\n  credentials: f\n", []string{
			"journald.yaml:2: zookeeper.servers: nowhere is no server", "journald.yaml:3: zookeeper.sessionTimeout: is not between",
			`journald.yaml:4: zookeeper.acl: "closed" is none of open, digest`, "journald.yaml:5: zookeeper.credentials: goes together with",
		}},
		"a digest of nobody": {"zookeeper: {acl: digest}\n", []string{"zookeeper.credentials: is missing"}},
		"NATS twice": {"nats: {embedded: true, url: nats://a:4222, credentials: f}\n",
			[]string{"nats.url: is set, and embedded is true", "nats.credentials: is for nats.url only"}},
		"NATS elsewhere": {"nats: {url: nats://a:4222, listen: 127.0.0.1:4222}\n", []string{"nats.maxBytes: is needed",
			"nats.listen: is for the embedded server only"}},
		"NATS nowhere":  {"nats: {url: 'nats://a:4222,foo bar', maxBytes: 1GiB}\n", []string{"nats.url: has a server that is not a URL"}},
		"a name of two": {"instance: a b\n", []string{"instance: has white space"}},
		"an umlaut":     {"instance: zürich-1\n", []string{"instance: must have at most 128 characters of printable ASCII"}},
		"a bad group":   {"observe: {etcd: {prefix: /, group: my shop}}\n", []string{`observe.etcd.group: the group "my shop" has a character`}},
		"no NATS":       {"nats: {embedded: false}\n", []string{"nats.url: is empty"}},
		"replicas":      {"nats: {replicas: 3}\n", []string{"nats.replicas: is more than 1"}},
		"cluster": {"nats: {replicas: 3, cluster: {listen: 127.0.0.1:6222}}\n", []string{"nats.cluster.name: is missing",
			"nats.cluster.routes: is missing"}},
		"beyond loopback": {"listen: 0.0.0.0:8086\nnats: {listen: ':4222'}\n", []string{
			"journald.yaml:1: listen: 0.0.0.0:8086 can be reached", "journald.yaml:2: nats.listen: :4222 can be reached"}},
		"said twice":   {"data: a\ndata: b\n", []string{"data"}},
		"no YAML":      {"a: [\n", []string{"is not YAML"}},
		"not a map":    {"- a\n", []string{"is a list where a map is wanted"}},
		"two of them":  {"data: a\n---\ndata: b\n", []string{"several documents"}},
		"alias of air": {"data: *nothing\n", []string{"journald.yaml:1: data"}},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := load(t, c.text)
			var problems config.Problems
			require.ErrorAs(t, err, &problems)
			require.GreaterOrEqual(t, len(problems), len(c.want), err)
			for _, want := range c.want {
				require.Contains(t, err.Error(), want)
			}
		})
	}
}

// A lease must outlast the election of a stream leader.
func TestShortestLease(t *testing.T) {
	const (
		elsewhere = "nats: {url: nats://a:4222, maxBytes: 1GB}\n"
		cluster   = "nats: {replicas: 3, cluster: {name: c, listen: 127.0.0.1:6222, routes: ['nats://b:6222']}}\n"
		short     = "lease: {duration: 9999ms, renewEvery: 1s, releaseWithin: 5s}"
		enough    = "lease: {duration: 10s, renewEvery: 3s, releaseWithin: 5s}"
	)
	group := func(election, lease string) string {
		return "groups:\n- name: a\n  policy: {election: " + election + ", " + lease + "}\n"
	}
	for _, good := range []string{
		group("managed", short), elsewhere + group("managed", enough), cluster + group("managed", enough), elsewhere + group("external", short),
		elsewhere + "defaults: {policy: {election: managed}}\n",
	} {
		_, err := load(t, good)
		require.NoError(t, err, good)
	}
	for _, where := range []string{elsewhere, cluster} {
		_, err := load(t, where+group("managed", short))
		require.ErrorContains(t, err, "journald.yaml:4: groups[0].policy.lease.duration: 9.999s is shorter than 10s, the minimum with a cluster")
		_, err = load(t, where+"defaults: {policy: {election: managed, "+short+"}}\n")
		require.ErrorContains(t, err, "journald.yaml:2: defaults.policy.lease.duration: 9.999s is shorter than 10s")
	}
	_, err := load(t, elsewhere+"defaults: {policy: {"+short+"}}\n"+group("managed", "flapping: 3"))
	require.ErrorContains(t, err, "groups[0].policy.lease.duration", "the group inherits the defaults")
}

func TestInsecure(t *testing.T) {
	_, err := load(t, "insecure: true\nlisten: 0.0.0.0:8086\nnats: {listen: ':4222'}\n")
	require.NoError(t, err)
}

func TestAnchors(t *testing.T) {
	e, err := load(t, "groups:\n- name: a\n  policy: &p {flapping: 9}\n- name: b\n  policy: *p\n")
	require.NoError(t, err)
	require.Equal(t, 9, e.Settings().Groups["b"].Policy.Flapping)
}

// Two targets that write to the same location would overwrite each other.
func TestTargetsMustNotShareALocation(t *testing.T) {
	sources := config.Sources{Target: validateTarget, ZooKeeper: validateServers, Writes: func(spec journal.Target) []string { return []string{spec.Object} }}
	sources.File = file(t, "groups:\n- {name: a, targets: [{name: t, kind: k8s/configmap, object: x}]}\n"+
		"- {name: b, targets: [{name: u, kind: k8s/configmap, object: y}, {name: v, kind: k8s/configmap, object: x}]}\n")
	_, err := config.Load(sources)
	require.ErrorContains(t, err, "groups[1].targets[1]: target v: it would write to x, as target t of group a does")
	require.NotContains(t, err.Error(), "target u")
}

func TestWrongVariablesAndFlags(t *testing.T) {
	_, err := config.Load(config.Sources{
		Target: validateTarget, ZooKeeper: validateServers, Env: []string{"JOURNALD_NATS_REPLICAS=x", "JOURNALD_INSECURE=perhaps"},
		Flags: map[string]config.Flag{"listen": {Name: "listen", Value: "x"}},
	})
	require.ErrorContains(t, err, `JOURNALD_NATS_REPLICAS: nats.replicas: is "x" where a whole number is wanted`)
	require.ErrorContains(t, err, `JOURNALD_INSECURE: insecure: is "perhaps"`)
	require.ErrorContains(t, err, "--listen: listen:")
}

func TestSecretsAreHidden(t *testing.T) {
	e, err := load(t, "nats: {url: 'nats://me:pa@ss@a:4222,b:4222,tok@c:1', maxBytes: 1GiB}\n")
	require.NoError(t, err)
	require.Equal(t, "nats://***@a:4222,***,***@c:1", origins(e)["nats.url"].Value)
	require.False(t, e.NATS.Embedded)
}

func TestMissingFile(t *testing.T) {
	_, err := config.Load(config.Sources{File: "/none/journald.yaml", Target: validateTarget, ZooKeeper: validateServers})
	require.ErrorContains(t, err, "journald config example")
}

func TestKeysThatNeedARestart(t *testing.T) {
	before, err := load(t, "data: a\n")
	require.NoError(t, err)
	after, err := load(t, "data: b\nlog: {level: debug}\ngroups: [{name: g}]\ndefaults: {policy: {flapping: 9}}\n")
	require.NoError(t, err)
	require.Equal(t, []string{"data"}, after.RestartKeys(before))
	require.Empty(t, before.RestartKeys(before))
}

// The example is valid as it is, without a warning. Its comments show the
// default values, and it has every key.
func TestExample(t *testing.T) {
	e, err := config.Load(config.Sources{File: file(t, config.Example()), Target: func(string, journal.Target) error { return nil }, ZooKeeper: validateServers})
	require.NoError(t, err)
	require.Empty(t, e.Warnings())
	want := policy.Default()
	want.Authority = policy.Backend
	require.Equal(t, want, e.Settings().Groups["flink-prod"].Policy)
	plain, err := config.Load(config.Sources{Target: validateTarget, ZooKeeper: validateServers})
	require.NoError(t, err)
	for _, v := range plain.Values() {
		last := v.Key[strings.LastIndexByte(v.Key, '.')+1:]
		require.Contains(t, config.Example(), last+":", v.Key)
	}
}

func TestBytes(t *testing.T) {
	for text, want := range map[string]config.Bytes{"0": 0, "17": 17, "1KiB": 1024, "10GiB": 10 << 30, "5 MB": 5e6, "2TB": 2e12, "8B": 8} {
		var b config.Bytes
		require.NoError(t, b.UnmarshalText([]byte(text)))
		require.Equal(t, want, b)
		var again config.Bytes
		require.NoError(t, again.UnmarshalText([]byte(b.String())))
		require.Equal(t, b, again)
	}
	for _, text := range []string{"", "x", "-1", "1.5GiB", "9999999TiB", "GiB"} {
		var b config.Bytes
		require.Error(t, b.UnmarshalText([]byte(text)), text)
	}
}

// Both clusters have a restserver.
func TestFlinkClustersNeedTheirOwnGroups(t *testing.T) {
	group := func(a, b string) string {
		return "groups:\n- name: prod\n  policy: {authority: backend}\n  targets:\n" +
			"  - {name: a, kind: k8s/configmap, layout: flink, namespace: ns, object: a-cluster-config-map, guarded: true" + a + "}\n" +
			"  - {name: b, kind: k8s/configmap, layout: flink, namespace: ns, object: b-cluster-config-map, guarded: true" + b + "}\n"
	}
	_, err := load(t, group("", ""))
	require.ErrorContains(t, err, "journald.yaml:6: groups[0].targets[1]: target b is another Flink cluster than target a, and both have a restserver")
	_, err = load(t, group("", ", components: [dispatcher]"))
	require.ErrorContains(t, err, "both have dispatcher")
	_, err = load(t, group(", components: [restserver]", ", components: [dispatcher]"))
	require.NoError(t, err)
}

// Only one group may take the lock of an object.
func TestObjectIsGuardedByOneGroup(t *testing.T) {
	target := func(name string) string {
		return "  - {name: " + name + ", kind: k8s/configmap, layout: flink, namespace: ns, object: o, guarded: true}\n"
	}
	group := func(name, word string) string {
		return "- name: " + name + "\n  policy: {authority: backend, onErase: " + word + "}\n  targets:\n" + target("cm")
	}
	_, err := load(t, "groups:\n"+group("a", "reelect")+group("b", `{"*": alert, "rest*": reelect}`))
	require.ErrorContains(t, err, "journald.yaml:9: groups[1].targets[0]: target cm is guarded by group a too")
	_, err = load(t, "groups:\n"+group("a", "reelect")+group("b", "alert"))
	require.NoError(t, err)
	_, err = load(t, "groups:\n"+group("a", "reelect")+target("again"))
	require.ErrorContains(t, err, "target again is the same object as target cm, and both have a restserver")
}

// The error mentions the missing quotes.
func TestUnquotedStar(t *testing.T) {
	for _, text := range []string{"{*: alert}", "{rest: alert, *: alert}", "\n      *: alert"} {
		_, err := load(t, "groups:\n- name: a\n  policy:\n    onErase: "+text+"\n")
		require.ErrorContains(t, err, `needs quotes: "*"`, text)
	}
}

// Files may begin with a byte order mark, and be in UTF-16.
func TestFilesFromWindows(t *testing.T) {
	e, err := load(t, "\ufeffgroups:\r\n- name: a\r\n")
	require.NoError(t, err)
	require.Equal(t, "a", e.Groups[0].Name)
	text, err := utf8text.EncodeLike([]byte("\xff\xfe"), "\ufeffgroups:\r\n- name: b\r\n")
	require.NoError(t, err)
	e, err = load(t, text)
	require.NoError(t, err)
	require.Equal(t, "b", e.Groups[0].Name)
}

// Without check functions any target and any server is valid.
func TestSourcesWithoutChecks(t *testing.T) {
	name := file(t, "zookeeper: {servers: [nowhere]}\ngroups: [{name: a, targets: [{name: t, kind: k8s/lease}]}]\n")
	_, err := config.Load(config.Sources{File: name})
	require.NoError(t, err)
}

// Warnings are about settings without the expected effect.
func TestWarnings(t *testing.T) {
	target := "  targets: [{name: cm, kind: k8s/configmap, layout: flink, namespace: ns, object: o, guarded: true}]\n"
	e, err := load(t, "groups:\n- name: a\n  policy: {onErase: restore}\n"+target+"- name: b\n  policy: {authority: backend, onErase: reelect}\n"+target+
		"- name: c\n  policy: {authority: backend}\n"+target)
	require.NoError(t, err)
	warnings := e.Warnings()
	require.Len(t, warnings, 2, warnings)
	require.ErrorContains(t, warnings, "journald.yaml:3: groups[0].policy.onErase: restore acts as alert")
	require.ErrorContains(t, warnings, "journald.yaml:4: groups[0].targets[0].guarded: has no effect: target cm is only observed")
}

func TestHandoverWithoutLock(t *testing.T) {
	const lock = "  targets: [{name: l, kind: k8s/election, namespace: ns, object: o, components: [c], observe: true}]\n"
	for text, warns := range map[string]bool{
		"- name: a\n  policy: {handover: lock}\n":                           true,
		"- name: a\n  policy: {handover: lock}\n" + lock:                    false,
		"- name: a\n  policy: {handover: lock, election: managed}\n" + lock: true,
		"- name: a\n  policy: {handover: order}\n":                          false,
	} {
		e, err := load(t, "groups:\n"+text)
		require.NoError(t, err)
		if warns {
			require.ErrorContains(t, e.Warnings(), "journald.yaml:3: groups[0].policy.handover: has no effect")
			continue
		}
		require.Empty(t, e.Warnings())
	}
}

// Flink owns its ConfigMap.
func TestUnguardedFlinkObject(t *testing.T) {
	for more, want := range map[string]string{
		"":                "groups[0].targets[0]: target cm writes to the ConfigMap of a Flink cluster",
		", guarded: true": "",
		", observe: true": "",
	} {
		e, err := load(t, "groups:\n- name: a\n  policy: {authority: backend}\n  targets:\n"+
			"  - {name: cm, kind: k8s/configmap, layout: flink, namespace: ns, object: a-cluster-config-map"+more+"}\n"+
			"  - {name: own, kind: k8s/configmap, layout: flink, namespace: ns, object: leaders}\n")
		require.NoError(t, err)
		if want == "" {
			require.Empty(t, e.Warnings())
			continue
		}
		require.Len(t, e.Warnings(), 1)
		require.ErrorContains(t, e.Warnings(), want)
	}
}

func TestHomeDirectory(t *testing.T) {
	t.Setenv("HOME", "/home/op")
	e, err := load(t, "data: ~/journal\nkubernetes: {kubeconfig: ~/.kube/config}\nnats: {embedded: true}\n")
	require.NoError(t, err)
	require.Equal(t, "/home/op/journal", e.Data)
	require.Equal(t, "/home/op/.kube/config", e.Kubernetes.Kubeconfig)
}

// The YAML parser needs gigabytes for a file of 97 KB that only opens brackets.
func TestDeepNestingIsRefused(t *testing.T) {
	for _, prefix := range []string{"groups: ", "# don't\ngroups: ", "name: it's\ngroups: ", `a: "["` + "\ngroups: "} {
		_, err := load(t, prefix+strings.Repeat("[", 97_000))
		require.ErrorContains(t, err, "is nested more than 100 levels deep")
	}
	_, err := load(t, "groups:\n"+strings.Repeat("- ", 5000))
	require.ErrorContains(t, err, "journald.yaml:2: is nested more than 100 levels deep")
}

// TestObservedSystems requires that a system with settings is observed, even if
// it is not in the list.
func TestObservedSystems(t *testing.T) {
	e, err := load(t, "observe:\n  kubernetes:\n    namespaces: [a, b]\n    exclude: [\"test-*\"]\n")
	require.NoError(t, err)
	require.Equal(t, []string{"kubernetes"}, e.Observe.Sources)
	require.Equal(t, config.ObserveKubernetes{Namespaces: []string{"a", "b"}, Exclude: []string{"test-*"}}, e.Observe.Kubernetes)
	e, err = load(t, "observe: {sources: [kubernetes]}")
	require.NoError(t, err)
	require.Equal(t, []string{"kubernetes"}, e.Observe.Sources)
	_, err = load(t, "observe: {sources: [nomad]}")
	require.ErrorContains(t, err, `observe.sources: "nomad" is none of`)
}

func TestLeaseThatCannotOutlastAnElection(t *testing.T) {
	const (
		embedded = "nats: {replicas: 3, cluster: {name: c, listen: 127.0.0.1:6222, routes: ['nats://b:6222']}}\n"
		external = "nats: {replicas: 3, url: nats://a:4222, maxBytes: 1GB}\n"
	)
	warnings := func(nats, lease string) string {
		e, err := load(t, nats+"groups: [{name: a, policy: {election: managed, lease: {"+lease+"}}}]\n")
		require.NoError(t, err)
		if problems := e.Warnings(); len(problems) > 0 {
			return problems[0].Key + ": " + problems[0].Text
		}
		return ""
	}
	require.Empty(t, warnings("", "duration: 10s"))
	require.Empty(t, warnings(embedded, ""))
	require.Contains(t, warnings(embedded, "duration: 10s, renewEvery: 3s"), "lease.duration: 10s lets a leader outlast 4.9s")
	require.Contains(t, warnings(external, ""), "Set it to 20s or more")
	require.Empty(t, warnings(external, "duration: 20s"))
	require.Contains(t, warnings("nats: {replicas: 1, cluster: {name: c, listen: 127.0.0.1:6222, routes: ['nats://b:6222']}}\n", ""), "nats.replicas: is 1")
}

func TestOmittedElection(t *testing.T) {
	for text, want := range map[string]bool{
		"groups: [{name: g, policy: {lease: {lockDelay: 15s}}}]":          true,
		"groups: [{name: g, policy: {election: external}}]":               false,
		"{groups: [{name: g}], defaults: {policy: {election: external}}}": false,
	} {
		e, err := load(t, text)
		require.NoError(t, err)
		require.Equal(t, want, e.Settings().Groups["g"].OmitsElection, text)
	}
}
