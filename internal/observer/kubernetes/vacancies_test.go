package kubernetes_test

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/words"
)

// apply writes an object from YAML.
func (s scene) apply(resource, name, format string, args ...any) {
	var object any
	require.NoError(s, yaml.Unmarshal(fmt.Appendf(nil, format, args...), &object))
	s.put(resource, name, func(metav1.ObjectMeta) any { return object })
}

func (s scene) remove(name string) { s.change(func() { delete(s.newest, name) }) }

func (s scene) scale(replicas int) { s.apply("deployments", "web", "spec: {replicas: %d}", replicas) }

func (s scene) release(lease string) { s.write(lease, heldBy("", time.Now(), time.Now())) }

const ofDeployment = "metadata: {name: web-1, uid: u, namespace: default, labels: {pod-template-hash: x}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-x}]}\n"

// deploy lets the pod web-1 of the Deployment web lead for a minute.
func (s scene) deploy() (stop func()) {
	s.scale(1)
	s.apply("pods", "web-1", ofDeployment)
	stop = s.start()
	s.hold(s.T, "web-1_id", 0)
	return stop
}

// settle requires the state of the Lease "lock" after a minute.
func (s scene) settle(want string) {
	s.Helper()
	s.wait(time.Minute)
	s.requireState("leases/lock", want)
}

// See rule Workload.
func TestKindsOfWorkloads(t *testing.T) {
	const wanted, notKnown = "vacant: released, wanted", "vacant: released"
	for _, c := range []struct{ kind, object, want string }{
		{"StatefulSet", "spec: {replicas: 1}", wanted},
		{"StatefulSet", "spec: {replicas: 0}", "ended"},
		{"StatefulSet", "{spec: {replicas: 1}, metadata: {deletionTimestamp: '2000-01-01T00:00:00Z'}}", "ended"},
		{"DaemonSet", "{}", wanted},
		{"DaemonSet", "status: {desiredNumberScheduled: 0}", "ended"},
		{"DaemonSet", "status: {desiredNumberScheduled: 0, numberMisscheduled: 1}", wanted},
		{"DaemonSet", "{metadata: {generation: 1}, status: {desiredNumberScheduled: 0}}", wanted},
		{"Job", "{metadata: {ownerReferences: [{apiVersion: batch/v1, kind: CronJob, name: paused}]}, status: {conditions: [{type: Failed, status: 'True'}]}}", "ended"},
		{"Job", "{metadata: {ownerReferences: [{apiVersion: batch/v1, kind: CronJob, name: daily}]}, status: {conditions: [{type: Failed, status: 'True'}]}}", wanted},
		{"Job", "metadata: {ownerReferences: [{apiVersion: batch/v1, kind: CronJob, name: paused}]}", wanted},
		{"Job", "status: {conditions: [{type: Failed, status: 'True'}]}", wanted},
		{"Job", "status: {conditions: [{type: Complete, status: 'True'}]}", "ended"},
		{"Job", "spec: {suspend: true}", "ended"},
		{"ReplicaSet", "{spec: {replicas: 0}, metadata: {ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web}]}}", wanted},
		{"ReplicaSet", "{spec: {replicas: 0}, metadata: {ownerReferences: [{kind: Rollout, name: web}]}}", notKnown},
		{"Node", "{}", notKnown},
		{"StatefulSet, apiVersion: apps.kruise.io/v1beta1", "spec: {replicas: 0}", notKnown},
		{"Job, apiVersion: batch.volcano.sh/v1alpha1", "spec: {suspend: true}", notKnown},
	} {
		play(t, c.kind+" "+c.object, func(s scene) {
			s.scale(1)
			s.apply("cronjobs", "paused", "spec: {suspend: true}")
			s.apply("cronjobs", "daily", "{}")
			s.apply("workloads", "db", "%s", c.object)
			owner := c.kind
			if !strings.Contains(owner, "apiVersion") {
				owner += ", apiVersion: " + cmp.Or(map[string]string{"Job": "batch/v1", "Node": "v1"}[c.kind], "apps/v1")
			}
			s.apply("pods", "db-0", "metadata: {name: db-0, namespace: default, ownerReferences: [{kind: %s, name: db}]}", owner)
			s.start()
			s.hold(s.T, "db-0", 0)
			s.remove("db-0")
			s.release("lock")
			s.settle(c.want)
		})
	}
}

func TestWorkloadChanges(t *testing.T) {
	play(t, "during an outage", func(s scene) {
		s.deploy()
		s.wait(5 * time.Second)
		s.settle("vacant: lapsed, wanted")
		s.scale(0)
		s.settle("ended")
		s.scale(1)
		s.settle("vacant: lapsed, wanted")
		require.Equal(s, []string{"gap 1m0s", "gap 50s"}, periods(s.T, s.j))
	})
	play(t, "while journald is away", func(s scene) {
		s.deploy()()
		s.remove("web-1")
		s.remove("web")
		s.wait(time.Hour)
		stop := s.start()
		s.settle("ended")
		stop()
		s.scale(1)
		s.wait(2 * time.Hour)
		s.start()
		s.settle("vacant: lapsed, wanted")
		require.Equal(s, []string{"unobserved 1h0m10s", "unobserved 2h0m0s", "gap 1m0s"}, periods(s.T, s.j))
	})
	play(t, "after forget", func(s scene) {
		s.deploy()
		s.settle("vacant: lapsed, wanted")
		s.j.Append(journal.Event{
			ID: "1", Source: "operator/alice", Group: "default", Component: "leases/lock",
			Data: &journal.Withdraw{Actor: "alice", Reason: "it elects no more", Ends: true},
		})
		for replicas := range 2 {
			s.scale(replicas)
			s.settle("ended")
		}
	})
	play(t, "after a holder from elsewhere", func(s scene) {
		s.deploy()
		s.scale(0)
		s.hold(s.T, "laptop", 0)
		s.settle("vacant: lapsed")
	})
	play(t, "for a service that also reports", func(s scene) {
		report := func(data journal.Data) {
			s.j.Append(journal.Event{ID: data.Kind(), Source: "candidate/web-1", Group: "default", Component: "leases/lock", Data: data})
		}
		report(&journal.Grant{Candidate: "web-1", Session: "s"})
		report(&journal.Confirm{Candidate: "web-1", Session: "s", Address: "web-1", Attempt: 1})
		stop := s.deploy()
		report(&journal.Revoke{Session: "s", Reason: "shutdown"})
		s.release("lock")
		s.remove("web-1")
		s.settle("vacant: released, wanted")
		stop()
		s.start()
		s.remove("web")
		s.settle("ended")
		require.Equal(s, []string{"grant web-1", "revoke "}, s.j.Terms())
	})
}

// Neither a missing right nor a proxy's 404 is a deletion, and neither is remembered.
func TestUnreadableWorkloadEndsNoElection(t *testing.T) {
	for _, status := range []int{http.StatusForbidden, http.StatusNotFound, http.StatusServiceUnavailable} {
		play(t, http.StatusText(status), func(s scene) {
			s.deploy()
			s.refuse("deployments", status)
			s.release("lock")
			s.settle("vacant: released")
			s.refuse("deployments", 0)
			s.settle("vacant: released, wanted")
		})
	}
	play(t, "a refusal after the workload has answered", func(s scene) {
		s.deploy()
		s.release("lock")
		s.settle("vacant: released, wanted")
		s.refuse("deployments", http.StatusForbidden)
		s.setNetwork(cut) // so that a new list shows the deletion
		s.remove("lock")
		s.scale(1)
		s.dropWatchCache()
		s.setNetwork(connected)
		s.wait(time.Minute)
		s.settle("vacant: released, wanted")
	})
	play(t, "a refused pod", func(s scene) {
		s.refuse("pods", http.StatusForbidden)
		s.deploy()
		s.refuse("pods", 0)
		s.hold(s.T, "web-1_next", 0)
		s.scale(0)
		s.release("lock")
		s.settle("ended")
	})
}

func TestExcludedDuringAnOutage(t *testing.T) {
	for _, pattern := range []string{"lo*", "leases/lock", "default/leases/lock"} {
		play(t, pattern, func(s scene) {
			stop := s.deploy()
			s.settle("vacant: lapsed, wanted")
			stop()
			s.selection.Exclude = []string{pattern}
			s.start()
			s.settle("ended")
		})
	}
}

func TestInitContainer(t *testing.T) {
	for name, c := range map[string]struct {
		restartPolicy string
		exitCode      int
		want          string
	}{
		"completes": {"Never", 0, "ended"}, "fails": {"Never", 1, "vacant: lapsed, wanted"}, "is a sidecar": {"Always", 0, "vacant: lapsed, wanted"},
	} {
		play(t, name, func(s scene) {
			const pod = ofDeployment + "spec: {initContainers: [{name: pre, restartPolicy: %s}]}\n"
			s.scale(1)
			s.apply("pods", "web-1", pod, c.restartPolicy)
			s.start()
			s.hold(s.T, "web-1", 0)
			s.apply("pods", "web-1", pod+"status: {initContainerStatuses: [{name: pre, state: {terminated: {exitCode: %d, finishedAt: %q}}}]}",
				c.restartPolicy, c.exitCode, words.Time(time.Now()))
			s.settle(c.want)
			s.remove("web-1")
			s.settle(c.want)
		})
	}
}

func TestOldLockAtTheFirstLook(t *testing.T) {
	play(t, "a leftover is no downtime", func(s scene) {
		old := time.Now().AddDate(0, 0, -7)
		s.write("lock", heldBy("web-1", old, old))
		s.write("released", heldBy("", old, old))
		s.start()
		s.settle("vacant: abandoned")
		require.Empty(s, periods(s.T, s.j))
	})
	play(t, "the holder's pod shows an outage", func(s scene) {
		old := time.Now().Add(-time.Hour)
		s.scale(1)
		s.apply("pods", "web-1", ofDeployment)
		s.write("lock", heldBy("web-1", old, old))
		s.start()
		s.settle("vacant: lapsed, wanted")
		require.Equal(s, []string{"gap 1h1m0s"}, periods(s.T, s.j))
	})
}

func TestRequestsForWorkloads(t *testing.T) {
	play(t, "of 500 Leases", func(s scene) {
		const leases = 500
		count := func() (n int) {
			s.wait(250 * time.Second)
			s.change(func() { n, s.reads = s.reads, 0 })
			return n
		}
		for i := range leases {
			pod := fmt.Sprint("pod-", i)
			s.apply("statefulsets", fmt.Sprint("set-", i), "spec: {replicas: 0}")
			s.apply("pods", pod, "metadata: {name: %s, namespace: default, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: set-%d}]}", pod, i)
			spec := heldBy(pod, time.Now(), time.Now())
			spec.LeaseDurationSeconds = new(int32(3600))
			s.write(fmt.Sprint("lock-", i), spec)
		}
		stop := s.start()
		require.Equal(s, leases, count(), "one for the pod of each new leader")
		stop()
		stop = s.start()
		require.Zero(s, count(), "after a restart")

		for i := range leases {
			s.release(fmt.Sprint("lock-", i))
		}
		s.wait(6 * time.Second)
		stop() // which ends the search for causes
		s.start()
		count()
		require.Equal(s, leases, count(), "two a second, while all are scaled to zero")
	})
}
