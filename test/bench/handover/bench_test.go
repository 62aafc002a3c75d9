//go:build servers

package handover_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/test/testenv/kubeenv"
)

// numLeases is the number of leases in each election. More would mostly measure
// CPU contention: 80 client-go electors that poll every 300 ms use half of two
// cores.
const numLeases = 10

// Each round has one crash, one release, and several yields and transfers.
const (
	rounds = 4
	orders = 3
)

// holdDownWait exceeds the hold-down of a leader that has yielded.
const holdDownWait = 2 * time.Second

// BenchmarkHandover measures the time until a watcher of the API server sees
// the next leader after a crash, a release, a transfer, or the health record
// that causes a yield. client-go has neither of the last two, so its release is their baseline.
//
// The journald and client-go elections run side by side throughout, so that
// both see the same load.
func BenchmarkHandover(b *testing.B) {
	for _, t := range []timing{
		{15 * time.Second, 10 * time.Second, 2 * time.Second},
		{3 * time.Second, 2 * time.Second, 300 * time.Millisecond},
	} {
		b.Run(fmt.Sprintf("lease=%s", t.duration), func(b *testing.B) {
			for range b.N {
				newHarness(b, t).measure()
			}
		})
	}
}

// harness holds the servers and settings that both elections share.
type harness struct {
	*testing.B
	timing timing
	random *rand.Rand
	config *rest.Config
	client kubernetes.Interface
	server string // journald
}

// election is one implementation under test, with two contenders per lease.
type election struct {
	*harness
	leaseWatcher *leaseWatcher
	join         func(index int, name string) contender
	contenders   []map[string]contender // by lease index and name
}

func newHarness(b *testing.B, t timing) *harness {
	config := kube.Config(b)
	config.QPS, config.Burst = 1000, 1000
	return &harness{
		B:      b,
		timing: t,
		random: rand.New(rand.NewPCG(1, 1)),
		config: config,
		client: kubernetes.NewForConfigOrDie(config),
	}
}

// measure times each kind of handover, with client-go as the baseline.
func (h *harness) measure() {
	namespace, baselineNamespace := kubeenv.Namespace(h, h.config), kubeenv.Namespace(h, h.config)
	h.server = h.serve(namespace)
	ours := h.startElection(namespace, func(n int, name string) contender {
		return h.startCandidate(groupName(n), name)
	})
	baseline := h.startElection(baselineNamespace, func(n int, name string) contender {
		return h.startElector(baselineNamespace, groupName(n), name)
	})
	times := map[string][]time.Duration{}
	add := func(name string, more []time.Duration) { times[name] = append(times[name], more...) }
	for range rounds {
		for range orders {
			add("yield", ours.sequentially(ours.yield))
			<-time.After(holdDownWait)
			add("transfer", ours.sequentially(ours.transfer))
			<-time.After(holdDownWait)
		}
		add("release", ours.releases())
		add("client-go-release", baseline.releases())
		h.refill(ours, baseline)
		add("crash", ours.crashes())
		add("client-go-crash", baseline.crashes())
		h.refill(ours, baseline)
	}
	for name, peer := range map[string]string{"yield": "release", "transfer": "release", "release": "release", "crash": "crash"} {
		h.metrics(name, times[name])
		h.ReportMetric(quantile(times[name], 0.5).Seconds()/quantile(times["client-go-"+peer], 0.5).Seconds(), name+"-x-of-client-go")
	}
	h.metrics("client-go-release", times["client-go-release"])
	h.metrics("client-go-crash", times["client-go-crash"])
}

// startElection starts two contenders per lease and waits for the leaders.
func (h *harness) startElection(namespace string, join func(int, string) contender) *election {
	e := &election{harness: h, leaseWatcher: watchLeases(h.B, h.client, namespace), join: join}
	for n := range numLeases {
		e.contenders = append(e.contenders, map[string]contender{})
		e.addContender(n)
		e.addContender(n)
	}
	for n := range numLeases {
		e.leader(n)
	}
	return e
}

// serve starts a journald with one group per lease, and returns its URL.
func (h *harness) serve(namespace string) string {
	var text strings.Builder
	fmt.Fprintf(&text, "kubernetes: {kubeconfig: %q}\ngroups:\n", kubeenv.Kubeconfig(h, h.config))
	for n := range numLeases {
		fmt.Fprintf(&text,
			"  - name: %[1]s\n    policy: {election: managed, lease: {duration: %[2]s, renewEvery: %[3]s, releaseWithin: %[2]s}, "+
				"health: {holdDown: 1s, maxYields: 100}, flapping: 100}\n"+
				"    targets: [{name: lease, kind: k8s/lease, namespace: %[4]s, object: %[1]s, components: [leader]}]\n",
			groupName(n), h.timing.duration, h.timing.retry, namespace)
	}
	file := filepath.Join(h.TempDir(), "journald.yaml")
	require.NoError(h, os.WriteFile(file, []byte(text.String()), 0o600))
	return bin.Start(h, "--config", file, "--data", h.TempDir()).URL()
}

// sequentially calls f for each lease in turn and collects the results.
func (h *harness) sequentially(f func(n int) time.Duration) (times []time.Duration) {
	for n := range numLeases {
		// vary the phase relative to the renewals
		<-time.After(time.Duration(h.random.Int64N(int64(h.timing.retry / 4))))
		times = append(times, f(n))
	}
	return times
}

// concurrently calls f for all leases, staggered over two renewal periods.
func (h *harness) concurrently(f func(n int) time.Duration) []time.Duration {
	times := make([]time.Duration, numLeases)
	var all sync.WaitGroup
	for n := range numLeases {
		phase := time.Duration(h.random.Int64N(int64(2 * h.timing.retry)))
		all.Go(func() {
			<-time.After(phase)
			times[n] = f(n)
		})
	}
	all.Wait()
	return times
}

func (h *harness) metrics(name string, times []time.Duration) {
	h.ReportMetric(float64(quantile(times, 0.5).Microseconds())/1000, name+"-p50-ms")
	h.ReportMetric(float64(quantile(times, 0.99).Microseconds())/1000, name+"-p99-ms")
}

func (e *election) leader(n int) string {
	leader, _ := e.leaseWatcher.awaitNewHolder(e.Context(), e.B, groupName(n), "")
	return leader
}

// timeHandover calls end and returns the time until a new leader is seen.
func (e *election) timeHandover(n int, end func(leader string)) time.Duration {
	leader := e.leader(n)
	ctx, cancel := context.WithTimeout(e.Context(), 2*time.Minute)
	defer cancel()
	start := time.Now()
	end(leader)
	_, since := e.leaseWatcher.awaitNewHolder(ctx, e.B, groupName(n), leader)
	return since.Sub(start)
}

func (e *election) releases() []time.Duration {
	return e.sequentially(func(n int) time.Duration {
		return e.timeHandover(n, func(leader string) { e.contenders[n][leader].release() })
	})
}

func (e *election) crashes() []time.Duration {
	return e.concurrently(func(n int) time.Duration {
		return e.timeHandover(n, func(leader string) { e.contenders[n][leader].crash() })
	})
}

// transfer times a transfer ordered by an operator.
func (e *election) transfer(n int) time.Duration {
	return e.timeHandover(n, func(string) {
		e.publish(journal.Event{
			ID:        uuid.NewString(),
			Source:    "operator/alice",
			Group:     groupName(n),
			Component: "leader",
			Time:      time.Now().UTC(),
			Data:      &journal.Transfer{Order: journal.Order{Actor: "alice", Reason: "benchmark"}},
		})
	})
}

// yield fails the leader's health check, and times the handover from the record
// that caused the yield.
func (e *election) yield(n int) time.Duration {
	leader := e.leader(n)
	m := e.contenders[n][leader].(*member)
	m.unhealthy.Store(true)
	defer m.unhealthy.Store(false)
	ctx, cancel := context.WithTimeout(e.Context(), time.Minute)
	defer cancel()
	_, since := e.leaseWatcher.awaitNewHolder(ctx, e.B, groupName(n), leader)
	return since.Sub(e.yieldCauseTime(n))
}

// yieldCauseTime returns the time of the last record that the latest yield of
// lease n names as its cause.
func (h *harness) yieldCauseTime(n int) (at time.Time) {
	var yields, cause api.Records
	h.get("/v1/events?kind=yield&group="+groupName(n), &yields)
	require.NotEmpty(h, yields.Records)
	event, err := journal.Decode(yields.Records[len(yields.Records)-1].Event)
	require.NoError(h, err)
	causes := event.Data.(*journal.Yield).Cause
	last := causes[len(causes)-1]
	h.get(fmt.Sprintf("/v1/events?group=%s&from=seq:%d&to=seq:%d", groupName(n), last, last),
		&cause)
	require.Len(h, cause.Records, 1)
	require.Equal(h, "health", cause.Records[0].Kind)
	return cause.Records[0].Time
}

// refill replaces the lost contender of each lease, and waits for the load of
// the joins to subside.
func (h *harness) refill(elections ...*election) {
	for _, e := range elections {
		for n := range numLeases {
			e.addContender(n)
		}
	}
	<-time.After(5*time.Second + 2*h.timing.retry)
}

// addContender starts another contender for lease n.
func (e *election) addContender(n int) {
	name := fmt.Sprintf("%s-%d", groupName(n), len(e.contenders[n]))
	e.contenders[n][name] = e.join(n, name)
}

func (h *harness) get(path string, into any) {
	request, err := http.NewRequestWithContext(h.Context(), http.MethodGet, h.server+path, nil)
	require.NoError(h, err)
	response, err := http.DefaultClient.Do(request)
	require.NoError(h, err)
	defer response.Body.Close()
	require.Equal(h, http.StatusOK, response.StatusCode)
	require.NoError(h, json.NewDecoder(response.Body).Decode(into))
}

func (h *harness) publish(e journal.Event) {
	text, err := e.Encode()
	require.NoError(h, err)
	request, err := http.NewRequestWithContext(h.Context(), http.MethodPost,
		h.server+"/v1/events", bytes.NewReader(text))
	require.NoError(h, err)
	request.Header.Set("Content-Type", "application/cloudevents+json")
	response, err := http.DefaultClient.Do(request)
	require.NoError(h, err)
	defer response.Body.Close()
	require.Equal(h, http.StatusCreated, response.StatusCode)
}
