//go:build faults

package operator_test

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

func (d *deployment) patchLease(patch string) {
	_, err := d.leases.Patch(d.t.Context(), "billing", types.MergePatchType, []byte(patch), metav1.PatchOptions{})
	require.NoError(d.t, err)
}

// killWithGuard leaves no witness, so the Lease has to expire.
func (r *replica) killWithGuard() {
	const script = `kill -STOP $0 && kill -KILL $(cat /proc/$0/task/*/children) $0`
	require.NoError(r.t, exec.Command("sh", "-c", script, strconv.Itoa(r.cmd.Process.Pid)).Run())
	<-r.ended
}

// The module kube and `journald run` have an elector each. The end of each case checks that no two have led at once.
func TestBothElectors(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		end       func(*deployment, *replica)
		meanwhile string // a patch, with a number that changes
		reason    string
		within    time.Duration
	}{
		"released": {end: func(_ *deployment, r *replica) { r.terminate() }, within: leaseDuration / 2},
		"killed and annotated": {
			end: func(_ *deployment, r *replica) { r.killWithGuard() }, meanwhile: `{"metadata": {"annotations": {"tool": "%d"}}}`, within: 2 * leaseDuration,
		},
		"killed and deleted": {end: func(d *deployment, r *replica) {
			r.killWithGuard()
			require.NoError(d.t, d.leases.Delete(d.t.Context(), "billing", metav1.DeleteOptions{}))
		}, reason: "may still work", within: 3 * leaseDuration},
		"emptied": {end: func(d *deployment, r *replica) {
			d.patchLease(`{"spec": {"holderIdentity": ""}}`)
			patiently.Until(d.t, "its work stops", func() bool { return r.out.Contains("stop") || r.log.Contains("was taken") })
			r.kill()
		}, reason: "emptied", within: 2 * leaseDuration},
	} {
		for _, flags := range []string{plain, underRun} {
			t.Run(name+"/"+flags, func(t *testing.T) {
				t.Parallel()
				d := newDeployment(t)
				leader, standby := d.start(flags).awaitLead(), d.start(flags)
				require.Contains(t, leader.log.String(), "missing", "the reason of its first wait")
				patiently.Until(t, "the standby says why it waits", func() bool { return standby.log.Contains("held by " + leader.name) })
				c.end(d, leader)
				ended := time.Now()
				slowly.Until(t, "the standby leads", func() bool {
					if c.meanwhile != "" {
						d.patchLease(fmt.Sprintf(c.meanwhile, time.Since(ended)/(2*time.Second)))
					}
					return standby.hasLed()
				})
				require.Less(t, standby.started().Sub(ended), c.within)
				require.Greater(t, standby.token(), leader.token())
				require.Contains(t, standby.log.String(), c.reason)
			})
		}
	}
}

func TestCallbackThatReturnsEarlyOrNever(t *testing.T) {
	forEach(t, 1, []string{plain + " -early", plain + " -stuck"}, func(t *testing.T, d *deployment, flags string) {
		leader, standby := d.start(flags).awaitLead(), d.start(plain)
		leader.terminate()
		leader.exitCode()
		require.Less(t, standby.awaitLead().started().Sub(leader.stopped()), leaseDuration*2/3)
		require.Contains(t, leader.log.String(), "OnStartedLeading")
		require.Contains(t, standby.log.String(), "may still be stopping")
	})
}

func TestReadinessOfTheLeaderAlone(t *testing.T) {
	t.Parallel()
	r := newReported(t, 1, true)
	leader, standby := r.awaitLeader(r.start("-ready-if-elected")), r.start("-ready-if-elected")
	r.await("get candidates "+r.namespace, standby.name)
	r.awaitRenewal()
	r.Run("drain", leader.name, "--reason", "test", "--timeout", "1m")
	r.awaitLeader(standby)
	require.NotContains(t, r.Run("get", "events", "-o", "json"), "not elected")
}

func TestSeveralLeasesInAPod(t *testing.T) {
	t.Parallel()
	r := newReported(t, 1, true)
	leader := r.awaitLeader(r.join(plain + " -second mail"))
	r.await("get leaders "+r.namespace, "leases/mail", "confirmed")
	standby := r.join(plain + " -second mail")
	r.Run("drain", leader.name, "--reason", "test", "--timeout", "1m")
	r.await("get leaders "+r.namespace, "leases/mail", "confirmed", standby.name)
	require.Zero(t, leader.exitCode())
	r.awaitLeader(standby)
	r.requireTrueHistory()
}

func TestSeveralProcessesInAPod(t *testing.T) {
	t.Parallel()
	r := newReported(t, 1, true)
	sidecars, tokens, env := *r.deployment, map[string][]string{}, r.env
	r.env = func(pod string) []string {
		tokens[pod] = env(pod)
		return tokens[pod]
	}
	sidecars.env = func(pod string) []string { return tokens[pod] }
	mail := &reported{&sidecars, r.Journal, r.namespace + "/leases/mail"}

	leader := r.awaitLeader(r.join(plain))
	sidecar := mail.start(plain + " -name mail")
	r.await("get leaders "+r.namespace, "leases/mail", "confirmed", leader.name+":lease:mail")
	standby := r.join(plain)
	mail.start(plain + " -name mail")
	r.await("get candidates "+r.namespace, standby.name+":lease:mail", "pass")

	r.Run("drain", leader.name, "--reason", "test", "--timeout", "1m")
	require.Zero(t, leader.exitCode())
	require.Zero(t, sidecar.exitCode())
	r.await("get leaders "+r.namespace, "leases/mail", "confirmed", standby.name)
	r.awaitLeader(standby)
	r.requireTrueHistory()
	mail.requireTrueHistory()
}

func TestManagerThatFails(t *testing.T) {
	t.Parallel()
	r := newReported(t, 1, true)
	leader := r.start("-crashes")
	r.await("get leaders "+r.namespace, "confirmed")
	r.awaitRenewal()
	require.NoError(t, os.WriteFile(leader.sick, nil, 0o600))
	require.Equal(t, 1, leader.exitCode())
	r.await("get events --kind alert", "NoLeader", "no such table")
	r.await("report -o csv", "failed")
}
