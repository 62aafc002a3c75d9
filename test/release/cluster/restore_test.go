//go:build release

package cluster_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv/docpage"
)

// testRestore loses all volumes, and follows docs/operations/backup.md. The archive is a directory that the nodes share.
func testRestore(t *testing.T) {
	commands := docpage.Blocks(t, root+"docs/operations/backup.md", "")
	require.Len(t, commands, 2)
	restore, _, follows := strings.Cut(commands[0], "kubectl logs --follow")
	require.True(t, follows)

	for _, replicas := range []int{1, 3} {
		i := installation{newShell(t), "leader-journald"}
		inNamespace := func(script string) {
			i.Run("set -e\n" + strings.ReplaceAll(script, "kubectl ", "kubectl -n "+i.name+" "))
		}
		archive := fmt.Sprint("/run/cluster/archive-", replicas)
		i.Run("install -d -o 65532 " + archive + " && kubectl create namespace " + i.name)
		i.Write("values.yaml", fmt.Sprintf(`
replicas: %d
config: {insecure: true, archive: {location: /archive}, retention: {keep: 720h}}
extraVolumes: [{name: archive, hostPath: {path: %s}}]
extraVolumeMounts: [{name: archive, mountPath: /archive}]`, replicas, archive))
		i.Run("helm install " + i.name + " " + packagedChart + " -n " + i.name + " -f values.yaml")
		i.awaitRollout()
		i.Run(i.journald("0", "publish grant demo/web candidate=web-1 session=1"))
		i.Await("journald get leaders demo --file "+archive, "demo/web … web-1 …")

		i.kubectl("delete pvc --all --wait=false")
		i.kubectl("delete pod -l app.kubernetes.io/name=leader-journald")
		logs := "kubectl -n " + i.name + " logs " + i.name + "-0"
		i.Await(logs, "…journald restore…")

		inNamespace(restore)
		i.Await(logs, "Restored…")
		inNamespace(commands[1])
		i.awaitRollout()
		i.awaitLeader("web-1")
		i.Run(i.journald("0", "publish grant demo/cart candidate=cart-1 session=2"))
		i.Run(i.journald("0", "verify"))
		i.Run("helm uninstall " + i.name + " -n " + i.name + " && kubectl delete namespace " + i.name)
	}
}
