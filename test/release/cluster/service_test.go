//go:build release

package cluster_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv/docpage"
)

// testService sends requests through kube-proxy to the leader of a real operator.
func testService(t *testing.T) {
	const page = root + "docs/guides/targets.md"
	i := installation{newShell(t), "journald"}
	i.Follow(docpage.Read(t, page, "Turn it on"))
	i.awaitRollout()
	stop := i.Start("kubectl -n journald port-forward service/journald 8086")

	i.Link(root + "bin/cluster/operator")
	i.Run(`sed "s,REGISTRY,${IMAGE%/*},; s,PROGRAM,$(realpath operator)," test/release/cluster/testdata/operator.yaml | kubectl apply -f -`)
	const rollout = "kubectl -n shop rollout status --timeout 5m deployment/billing"
	i.Run(rollout)
	i.Run("kubectl -n shop run client --image ${IMAGE%/*}/busybox:1")
	i.Follow(docpage.Read(t, page, "Annotate a Service"))

	// Ten answers in a row are from the holder of the Lease.
	const holder = "kubectl -n shop get lease billing -o jsonpath={.spec.holderIdentity} | cut -d_ -f1"
	awaitTraffic := func() string {
		i.Await(`answers=$(kubectl -n shop exec client -- /bin/busybox sh -c `+
			`'for n in 0 1 2 3 4 5 6 7 8 9; do /bin/busybox timeout 2 /bin/busybox wget -qO- billing || echo none; done' | uniq); `+
			`echo "$answers"; test -n "$answers" -a "$answers" = "$(`+holder+`)"`, "")
		return i.Run(holder)
	}
	first := awaitTraffic()
	i.Await("journald transfer shop/leases/billing --reason test", "")
	second := awaitTraffic()
	require.NotEqual(t, first, second)

	i.Run("kubectl -n shop rollout restart deployment/billing && " + rollout)
	i.Await("kubectl -n shop get pods -l app=billing -o name | wc -l", "2")
	require.NotContains(t, []string{first, second}, awaitTraffic())
	i.Await("journald diff shop", "")
	t.Log(i.Run("journald history shop/leases/billing && journald get events shop && kubectl -n shop describe service billing"))

	i.Run("kubectl -n shop delete service billing")
	i.Await("kubectl -n shop get endpointslices -o name | wc -l", "0")
	i.requireNoCrash(t)
	stop()
	i.Run("helm uninstall journald -n journald && kubectl delete namespace shop journald")
}
