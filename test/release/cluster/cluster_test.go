//go:build release

// Package cluster_test follows docs/operations/deploy-on-kubernetes.md on a cluster of three nodes,
// with the image and the manifests of a release. `make test-cluster` runs it.
//
// The nodes don't enforce a NetworkPolicy. With cgroup v2 the script isolate enables all controllers in the machine's root cgroup, but
// the kubelets were tested with cgroup v1 only.
package cluster_test

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv/docpage"
)

const (
	root      = "../../../"
	guide     = root + "docs/operations/deploy-on-kubernetes.md"
	scheduler = "kube-system/leases/kube-scheduler"
)

// newShell returns the shell of the cluster's administrator. The network is the
// test's own, so journald has its default port.
func newShell(t *testing.T) *docpage.Shell {
	s := docpage.NewShell(t, os.Getenv("JOURNALD_PROGRAM"))
	s.Env = append(s.Env,
		"JOURNALD_LISTEN=127.0.0.1:8086", "JOURNALD_SERVER=http://127.0.0.1:8086",
		"KUBECONFIG=/run/cluster/kubeconfig", "SSL_CERT_FILE=/run/cluster/crt",
		"IMAGE="+os.Getenv("IMAGE"), "VERSION="+os.Getenv("VERSION"), "JOURNALD_ISOLATED="+os.Getenv("JOURNALD_ISOLATED"))
	for _, dir := range []string{"deploy", "test", "bin/cluster/dist"} {
		s.Link(root + dir)
	}
	t.Cleanup(func() {
		if t.Failed() {
			logState(t)
		}
	})
	return s
}

func logState(t *testing.T) {
	output, err := exec.Command("bash", "-c", `tail -n 5 /run/cluster/*.log
		export KUBECONFIG=/run/cluster/kubeconfig
		kubectl get pods,events --all-namespaces
		for namespace in leader-journald journald growing-journald leaders; do
			kubectl logs -n $namespace -l app.kubernetes.io/name=leader-journald --prefix --tail 30
		done`).CombinedOutput()
	t.Logf("state of the cluster (error: %v):\n%s", err, output)
}

func TestCluster(t *testing.T) {
	s := newShell(t)
	s.Run("bash test/release/cluster/testdata/cluster.sh")
	s.StandIns["make image"] = func(string) {} // make has run it, with a network
	s.Follow(docpage.Read(t, root+"docs/operations/install.md", "Image"))
	s.Run("kubectl apply -f test/integrations/deploy/testdata/monitoring.yaml")
	s.Await("kubectl run client --image $IMAGE:$VERSION", "")

	t.Run("observer", testObserver)
	t.Run("one replica", testOneReplica)
	t.Run("three replicas", testThreeReplicas)
	t.Run("service", testService)
	t.Run("programs", testPrograms)
	t.Run("episodes", testEpisodes)
	t.Run("slips", testSlips)
	t.Run("helm", testHelm)
	t.Run("growth", testGrowth)
	t.Run("restore", testRestore)
	t.Run("identities", testIdentities)
	t.Run("causes", testCauses)
}

func testObserver(t *testing.T) {
	s := newShell(t)
	s.Follow(docpage.Read(t, root+"docs/guides/observe.md", "Kubernetes"))
	require.Equal(t, "kube-system/leases/kube-controller-manager\n"+scheduler+"\n",
		s.Run(`journald get leaders | awk 'NR > 1 {print $1}'`), "heartbeats of nodes are no elections")

	first := holder(s)
	s.Run("kill -KILL $(cat /run/cluster/scheduler.pid)")
	s.Await("journald history -o wide "+scheduler, "… "+first+" … stopped renewing…")
	s.Await("journald get leaders -o wide | grep -v "+first, scheduler+" confirmed …")
	s.Await("journald why "+scheduler, "… has led since …")
	s.Await("journald replay --gaps || test $? = 1", scheduler+": no leader for … in 1 gap.")
}

func holder(s *docpage.Shell) string {
	return s.Run("kubectl -n kube-system get lease kube-scheduler -o jsonpath={.spec.holderIdentity}")
}

// installation is a StatefulSet of journald and its Service. Both have the name
// of their namespace.
type installation struct {
	*docpage.Shell
	name string
}

func (i installation) kubectl(args string) string {
	return i.Run("kubectl -n " + i.name + " " + args)
}

func (i installation) awaitRollout() { i.kubectl("rollout status --timeout 5m statefulset/" + i.name) }

// journald returns a command that runs the program of the image in a replica.
func (i installation) journald(replica, args string) string {
	return "kubectl -n " + i.name + " exec " + i.name + "-" + replica + " -- journald " + args
}

// awaitLeader waits until a pod in another namespace reads a leader from the
// Service.
func (i installation) awaitLeader(candidate string) {
	url := "http://" + i.name + "." + i.name + ":8086"
	i.Await("kubectl exec client -- journald get leaders --server "+url, "demo/… "+candidate+" …")
}

func (i installation) requireNoCrash(t *testing.T) {
	restarts := i.kubectl("get pods -l app.kubernetes.io/name=leader-journald -o jsonpath={..restartCount}")
	require.Regexp(t, `^0( 0)*$`, restarts)
}

func testOneReplica(t *testing.T) {
	i := installation{newShell(t), "leader-journald"}
	i.Follow(docpage.Read(t, guide, "One manifest"))
	i.Run("journald publish grant demo/web candidate=web-1 session=1")

	// The journal and its signing key outlive the pod.
	i.kubectl("rollout restart statefulset")
	i.awaitRollout()
	i.Await(i.journald("0", "get leaders demo"), "demo/… web-1 …")
	i.Run("! kubectl exec client -- journald get leaders --timeout 3s --server http://leader-journald.leader-journald:8086")
	i.Run(i.journald("0", "verify"))
	i.requireNoCrash(t)

	i.Replace = []string{"YOUR-IMAGE", os.Getenv("IMAGE"), "YOUR-VERSION", os.Getenv("VERSION")}
	i.Follow(docpage.Read(t, guide, "Kustomize"))
	i.awaitRollout()
	i.Run("kubectl delete -k .")
}

func testThreeReplicas(t *testing.T) {
	i := installation{newShell(t), "leader-journald"}
	i.Run("kubectl create namespace " + i.name)
	i.Run("helm install " + i.name + " " + packagedChart + " -n " + i.name + " --set replicas=3,config.insecure=true")
	i.awaitRollout()
	i.Run(i.journald("0", "publish grant demo/web candidate=web-1 session=1"))

	// The budget allows the drain of one node, and the others keep the journal.
	node := func(replica string) string {
		return i.kubectl("get pod -o jsonpath={.spec.nodeName} " + i.name + "-" + replica)
	}
	const drain = "kubectl drain --delete-emptydir-data --pod-selector app.kubernetes.io/name "
	i.Run(drain + node("0"))
	_, err := i.Try(drain + node("1") + " --timeout 3s")
	require.ErrorContains(t, err, "disruption budget")
	i.Await(i.journald("1", "publish grant demo/cart candidate=cart-1 session=2"), "")
	i.awaitLeader("cart-1")

	i.Run("kubectl uncordon node-1 node-2 node-3")
	i.awaitRollout()
	i.Await(i.journald("0", "get leaders demo"), "demo/cart … cart-1 …\ndemo/web … web-1 …")
	i.Run(i.journald("0", "verify"))
	i.requireNoCrash(t)
	i.Run("helm uninstall " + i.name + " -n " + i.name + " && kubectl delete namespace " + i.name)
}

// testHelm changes the configuration. The leader keeps its term while the pods
// restart.
func testHelm(t *testing.T) {
	i := installation{newShell(t), "journald"}
	steps := docpage.Read(t, guide, "Helm")
	i.Follow(steps)
	i.awaitRollout()

	i.Run("kubectl apply -f <(sed s,IMAGE,$IMAGE:$VERSION, test/release/cluster/testdata/agent.yaml)")
	i.Await("kubectl get lease shop-billing", "shop-billing host-1 …")
	const term = "kubectl get lease shop-billing -o 'jsonpath={.spec.holderIdentity} {.spec.acquireTime}'"
	before := i.Run(term)

	i.Run(steps[len(steps)-2].Command + " --set config.log.format=text")
	i.awaitRollout()
	require.Contains(t, i.kubectl("logs journald-0"), "journald listens on")
	require.Equal(t, before, i.Run(term))
	i.requireNoCrash(t)
	i.Run("kubectl delete pod agent && helm uninstall journald -n journald")
}

// testGrowth renders the chart as Argo CD does, without a look at the cluster.
func testGrowth(t *testing.T) {
	i := installation{newShell(t), "growing-journald"}
	i.Run("kubectl create namespace " + i.name)
	i.Write("values.yaml", "affinity: {nodeAffinity: {}}") // five pods share three nodes
	apply := func(replicas int) {
		i.Run(fmt.Sprintf("helm template %s deploy/helm/leader-journald -n %[1]s -f values.yaml "+
			"--set image.repository=$IMAGE,image.tag=$VERSION,config.insecure=true,replicas=%d | kubectl apply -f -", i.name, replicas))
		i.awaitRollout()
	}
	records := func(replica string) string { return i.Run(i.journald(replica, `export | grep '^{"sequence"'`)) }
	epochs := func(replica string) string {
		return i.Run(i.journald(replica, "history demo/web -o json | grep epoch"))
	}
	apply(1)

	for _, replicas := range []int{3, 5} {
		i.Run(i.journald("0", fmt.Sprintf("publish grant demo/web candidate=web-%d session=%[1]d", replicas)))
		recordsBefore, epochsBefore := records("0"), epochs("0")

		apply(replicas)
		newest := strconv.Itoa(replicas - 1)
		i.Await(i.journald(newest, "status"), fmt.Sprintf("LEADERSHIP %d of %[1]d …", replicas))
		require.True(t, strings.HasPrefix(records(newest), recordsBefore), "the records have changed")
		require.Equal(t, epochsBefore, epochs(newest))
		i.Run(i.journald(newest, "verify"))
		i.requireNoCrash(t)
	}
	i.Run("kubectl delete namespace --wait=false " + i.name)
}

func testIdentities(t *testing.T) {
	s := newShell(t)
	names := []string{
		"localhost", "journald.leaders",
		"journald-0.journald-peers", "journald-1.journald-peers", "journald-2.journald-peers",
	}
	s.Run("openssl req -x509 -nodes -keyout tls.key -out tls.crt -subj /CN=journald " +
		"-addext subjectAltName=DNS:" + strings.Join(names, ",DNS:") + " && cp tls.crt ca.crt")
	s.Follow(docpage.Read(t, guide, "TLS and identities"))
	s.Run("kubectl -n leaders rollout status --timeout 5m statefulset/journald")

	s.Run("kubectl create configmap authority --from-file ca.crt")
	s.Run("kubectl apply -f <(sed s,IMAGE,$IMAGE:$VERSION, test/release/cluster/testdata/join.yaml)")
	s.Run("kubectl wait --timeout 3m --for jsonpath={.status.phase}=Succeeded pod/join")

	s.Follow(docpage.Read(t, guide, "A port-forward with TLS"))
	const curl = "curl -s --cacert ca.crt https://localhost:8086/v1/events?group=shop"
	s.Await(curl, `…"status":401…`)
	s.Await(curl+" --oauth2-bearer $(cat admin.token)", "…kubernetes:default/default…")

	// The chart's hook has neither an identity nor the CA.
	_, err := s.Try("kubectl exec client -- journald config validate --server https://journald.leaders:8086")
	require.ErrorContains(t, err, "replicas can't be lowered from 3 to 1")
}
