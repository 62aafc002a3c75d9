//go:build servers

package deploy_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv/docpage"
)

const guide = root + "docs/operations/deploy-on-kubernetes.md"

func (c *cluster) defineMonitoring() {
	c.apply("default", "monitoring.yaml")
	c.Await("kubectl get servicemonitors,prometheusrules", "")
}

func TestManifestAndKustomize(t *testing.T) {
	const name = "leader-journald"
	c := newCluster(t)
	c.apply("kube-system", "scheduler.yaml")
	c.defineMonitoring()
	c.Run("mkdir dist && cp deploy/kubernetes/observer/journald.yaml dist/leader-journald-observer.yaml")
	if strings.Contains(c.Run("kubectl version --client"), "v1.20.") { // that of Debian 12
		c.Replace = []string{"resources:\n  - deploy", "bases:\n  - deploy"}
	}
	steps := docpage.Read(t, guide, "One manifest", "Kustomize")
	c.Follow(steps[:1])
	c.rollOut(name, name)
	c.reportRunning(name, name)
	c.useForwardedPort()
	c.Follow(steps[1:])

	require.Equal(t, "YOUR-IMAGE:YOUR-VERSION", c.statefulSet(name, name).Spec.Template.Spec.Containers[0].Image)
	c.Run("kubectl apply -k deploy/kubernetes/tls-monitoring")
	objects := c.Run("kubectl get -o yaml -n " + name + " pdb,networkpolicy,servicemonitor,prometheusrule " + name)
	require.Contains(t, objects, "alert: NoLeader")
	require.Contains(t, c.Run("kubectl get configmap -o yaml -l grafana_dashboard -n "+name), `"panels"`)

	c.Run("kubectl apply -k deploy/kubernetes/tls-cluster")
	require.EqualValues(t, 3, *c.statefulSet(name, name).Spec.Replicas)
}

func TestHelm(t *testing.T) {
	c := newCluster(t)
	c.defineMonitoring()
	c.Follow(docpage.Read(t, guide, "Helm"))
	require.Equal(t, "team/journald:1.2.3", c.statefulSet("journald", "journald").Spec.Template.Spec.Containers[0].Image)
	c.rollOut("journald", "journald")
	c.Replace = []string{"[reports]", "[billing]"}
	c.Follow(docpage.Read(t, root+"docs/guides/lead-from-code.md", "Start an agent"))
	c.Await("kubectl get lease shop-billing", "shop-billing host-1 …")
	c.Await("journald get leaders shop --server http://127.0.0.1:8088", "shop/billing confirmed host-1 …")

	const validate = "journald config validate --timeout 2s --server "
	c.Await("! "+validate+"https://127.0.0.1:8086,http://127.0.0.1:8086", "…replicas can't be lowered from 3 to 1…")
	require.Contains(t, c.Run(validate+"http://127.0.0.1:8099 2>&1"), "not compared with the running journal")

	c.reportRunning("journald", "journald")
	_, err := c.Try("helm upgrade journald -n journald --set replicas=1,config.insecure=true " + chart)
	require.ErrorContains(t, err, "replicas can't be lowered")
}

func TestHelmWithIdentities(t *testing.T) {
	c := newCluster(t)
	c.Write("tls.crt", string(c.config.CertData)) // self-signed, for loopback
	c.Write("tls.key", string(c.config.KeyData))
	c.Write("ca.crt", string(c.config.CertData))
	c.apply("kube-system", "scheduler.yaml")
	c.Follow(docpage.Read(t, guide, "TLS and identities"))
	c.rollOut("leaders", "journald")

	c.Run("kubectl create serviceaccount billing")
	c.Write("pod.token", c.token("default", "billing", "leader-journald"))
	const client = "journald --server https://127.0.0.1:8086 --ca-file ca.crt "
	c.Await(client+"--token-file pod.token publish join shop candidate=billing incarnation=1 components=billing --wait stored", "")
	c.Await(client+"--token-file admin.token get candidates shop", "…billing…")
	c.Await("curl -s --cacert ca.crt https://127.0.0.1:8086/v1/groups", `…"status":401…`)

	// The guide's certificate has no IP address.
	require.Contains(t, c.Run("helm get notes journald -n leaders"), "https://localhost:8086")
	c.reportRunning("leaders", "journald")
	c.useForwardedPort()
	c.Follow(docpage.Read(t, guide, "A port-forward with TLS"))
}

// The tests of a release build and copy the jars.
func TestPluginGuides(t *testing.T) {
	c := newCluster(t)
	c.apply("default", "druid.yaml")
	c.Run("mkdir -p java/druid/target && touch journald-flink.jar java/druid/target/journald-druid-0.9.0-SNAPSHOT.jar")
	for _, page := range []string{"flink", "druid"} {
		for _, step := range docpage.Read(t, root+"docs/guides/"+page+".md", "Install") {
			if strings.HasPrefix(step.Command, "kubectl") {
				c.Run(step.Command)
			}
		}
	}
	volume := c.statefulSet("default", "druid-overlord").Spec.Template.Spec.Volumes[0]
	c.Run("kubectl get configmap journald-flink " + volume.ConfigMap.Name)
}

func TestObserveGuide(t *testing.T) {
	c := newCluster(t)
	c.apply("kube-system", "scheduler.yaml")
	c.Follow(docpage.Read(t, root+"docs/guides/observe.md", "Kubernetes", "Rights in Kubernetes"))
	c.Await("journald why kube-system/leases/kube-scheduler", "node-1 has led since …")
	c.Await("kubectl auth can-i watch leases --as system:serviceaccount:monitoring:journald", "yes")
}
