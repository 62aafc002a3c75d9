//go:build release

package cluster_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// testCauses ends the leader of real schedulers in each way. journald has only the rights
// that it prints. The last fault also ends the controllers of the cluster.
func testCauses(t *testing.T) {
	const election = "causes/leases/kube-scheduler"
	s := newShell(t)
	s.Run(`kubectl create namespace causes && kubectl -n causes create serviceaccount journald
		journald observe rights --service-account causes/journald | kubectl apply -f -
		sed "s|^users:.*|users: [{name: test, user: {token: $(kubectl -n causes create token journald)}}]|" $KUBECONFIG >observer
		sed "s,PROGRAM,$(command -v kube-scheduler)," test/release/cluster/testdata/scheduler.yaml | kubectl -n causes apply -f -`)
	s.Start("journald serve --observe kubernetes --kubeconfig observer")

	const frozen = "$(pidof kube-apiserver)"
	for _, c := range []struct{ cause, fault, says string }{
		{"rollout", "kubectl -n causes rollout restart deployment", "…: its pod was replaced in a rollout of Deployment scheduler"},
		{"crash", "kubectl -n causes exec POD -- /bin/busybox kill -QUIT 1 || true", "stopped renewing: its container crashed with exit code 2"},
		{"eviction", "kubectl drain NODE --delete-emptydir-data --pod-selector app=scheduler && kubectl uncordon NODE", "…: its pod was evicted"},
		{"deletion", "kubectl -n causes delete pod POD", "…: its pod was deleted"},
		{"oom-kill", "kubectl -n causes exec POD -- /bin/busybox cp /dev/zero /memory/full || true", "stopped renewing: its container was OOMKilled"},
		{"node-not-ready", "ip link set NODE down", "stopped renewing: its node NODE was not ready"},
		{"api-outage", "kill -STOP " + frozen + "; sleep 30; kill -CONT " + frozen, "…: the API server was unavailable"},
	} {
		s.Run("kubectl -n causes rollout status --timeout 5m deployment")
		s.Await("kubectl -n causes get pods --no-headers | grep -c 'Running\\|Terminating'", "2")
		const holder = "$(kubectl -n causes get lease kube-scheduler -o jsonpath={.spec.holderIdentity})"
		s.Await(`id=`+holder+` && kubectl -n causes get pod "${id%_*}" && journald get leaders -o wide | grep "confirmed.*$id"`, "")
		id := s.Run("printf %s " + holder)
		pod, _, _ := strings.Cut(id, "_")
		names := strings.NewReplacer("POD", pod, "NODE", s.Run("kubectl -n causes get pod -o jsonpath={.spec.nodeName} "+pod))

		s.Run(names.Replace(c.fault))
		s.Await("journald history -o wide "+election, "… "+id+" … "+names.Replace(c.says)+" …")
		s.Await("journald report "+election, "… "+c.cause+" (…")
		s.Run(names.Replace("ip link set NODE up && kubectl wait --timeout 3m --for condition=Ready node/NODE"))
		s.Await("journald why "+election, "… (node node-…) has led since …")
		t.Log(s.Run("journald why " + election))
	}
	s.Await("journald report", "One incident affected 3 elections: the outage of the API server at …")
	require.Contains(t, s.Run("journald why "+scheduler+" -o jsonpath={.cause.name}"), "api-outage")
	s.Run("journald verify")
}
