//go:build release

package cluster_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// testPrograms takes an operator and `journald run --lease` through a rollout, a crash and a drain of their node.
func testPrograms(t *testing.T) {
	i := installation{newShell(t), "journald"}
	i.Run("helm install journald dist/leader-journald-$VERSION.tgz -n journald --create-namespace --set config.insecure=true")
	i.awaitRollout()
	stop := i.Start("kubectl -n journald port-forward service/journald 8086")
	i.Link(root + "bin/cluster/operator")
	i.Run(`mkdir shared && cp -L operator $(type -P journald) shared && ` +
		`sed "s,REGISTRY,${IMAGE%/*},; s,SHARED,$PWD/shared," test/release/cluster/testdata/programs.yaml | kubectl apply -f -`)
	for _, name := range []string{"billing", "beat"} {
		program{i, name}.endure(t)
	}
	require.NotContains(t, i.Run("journald get events works"), "OverlappingTerms")
	i.Run("journald verify")
	stop()
	i.Run("helm uninstall journald -n journald && kubectl delete namespace works journald")
}

// program is a Deployment of two pods, with a Lease of the same name.
type program struct {
	installation
	app string
}

// settle waits until both pods take part, and journald names the holder of the Lease. It returns that pod.
func (p program) settle() string {
	p.Run("kubectl -n works rollout status --timeout 5m deployment/" + p.app)
	p.Await("kubectl -n works get pods -o name -l app="+p.app+" | wc -l", "2")
	p.Await("journald get candidates works | grep -c ' "+p.app+"-[^ ]* *yes'", "2")
	holder := "$(kubectl -n works get lease " + p.app + " -o jsonpath={.spec.holderIdentity} | cut -d_ -f1)"
	p.Await(`h=`+holder+`; journald get leaders works -o wide | grep "confirmed *${h:-nobody} "`, "")
	return p.Run("printf %s " + holder)
}

func (p program) endure(t *testing.T) {
	first := p.settle()
	p.Run("kubectl -n works rollout restart deployment/" + p.app)
	second := p.settle()
	require.NotEqual(t, first, second)

	// The first process of the container is killed from outside. Only this test's processes are in sight.
	log := "shared/" + p.app + ".log"
	p.Run(fmt.Sprintf(`for file in $(grep -lxz HOSTNAME=%s /proc/[0-9]*/environ 2>/dev/null); do dir=${file%%/*}; `+
		`if grep -qsP '^NSpid:.*\t1$' $dir/status; then kill -KILL ${dir##*/}; echo stop 0 killed >>%s; fi; done; grep killed %[2]s`, second, log))
	p.Await("tail -n 1 "+log, "start …")
	p.Await("journald history -o wide works/leases/"+p.app, "…as witnessed by the kernel…")
	third := p.settle()

	node := p.Run("kubectl -n works get pod -o jsonpath={.spec.nodeName} " + third)
	p.Await("journald drain --host "+node+" --reason test", "")
	p.Run("kubectl drain --pod-selector 'app in (billing,beat)' " + node)
	require.NotEqual(t, third, p.settle())
	p.Run("kubectl uncordon " + node + " && journald include --host " + node + " --reason test")

	// The work may still note its own stop while its container is being killed.
	steps := p.Run(`awk '$3 != 0 {printf "%s ", $3 == "killed" ? $3 : $1}' ` + log)
	require.Regexp(t, `^(start (stop|killed|stop killed|killed stop) ){3,}start $`, steps, "never two at once:\n%s", p.Run("cat "+log))
	t.Log(p.Run("journald history -o wide works/leases/" + p.app))
}
