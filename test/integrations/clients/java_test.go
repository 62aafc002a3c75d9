//go:build servers

package clients_test

import (
	"cmp"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/test/testenv"
	"github.com/leadership-journal/journald/test/testenv/journald"
	"github.com/leadership-journal/journald/test/testenv/wait"
)

// nonBlockingLimit bounds a call that must not wait for journald, with a margin
// for a busy machine.
const nonBlockingLimit = 5 * time.Second

func confirmedAt(address string) func(*api.Leader) bool {
	return func(l *api.Leader) bool { return l.State == "confirmed" && l.Leader.Address == address }
}

func vacant(l *api.Leader) bool { return l.State == "vacant" }

func TestWhatTheHostReports(t *testing.T) {
	t.Parallel()
	j := program.Start(t, "--data", t.TempDir())
	h := start(t, j.URL(), "jm-1", "components=rest")
	h.call("granted", "rest", "S1")
	h.call("retrying", "rest", "S1", "HTTP 403\x01")
	h.call("confirmed", "rest", "S1", "http://jm-1:8081")
	h.call("confirmed", "rest", "S1", "http://jm-1:8081") // Flink confirms twice
	h.call("ready", "rest", "S1", "true")
	h.call("confirmed", "job-1", "S1", "akka://job-1") // not a component of the join
	awaitLeader(t, j.URL(), "job-1", confirmedAt("akka://job-1"))
	h.call("ended", "job-1", "S1", "finished")
	h.call("confirmed", "rest", "S1", "http://jm-1:9999")
	awaitLeader(t, j.URL(), "rest", confirmedAt("http://jm-1:9999"))
	require.Equal(t, "vacant", awaitLeader(t, j.URL(), "job-1", vacant).State)
	h.call("revoked", "rest", "S1", "lost")
	awaitLeader(t, j.URL(), "rest", vacant)
	h.call("close")
	require.Equal(t, []string{
		"join _ applied", "grant rest applied", "retry rest applied", "confirm rest applied",
		"ready rest applied",
		"grant job-1 applied", "confirm job-1 applied", "withdraw job-1 applied",
		"revoke job-1 applied",
		"confirm rest applied", "revoke rest applied", "leave _ applied",
	}, events(t, j.URL()))
	h.requireNoLogs()
}

func TestHostAndEpoch(t *testing.T) {
	t.Parallel()
	j := program.Start(t, "--data", t.TempDir())
	labelsOf := func(candidate string) map[string]string {
		var page struct {
			Records []struct {
				Event struct {
					Data journal.Join `json:"data"`
				} `json:"event"`
			} `json:"records"`
		}
		require.NoError(t, journald.NewClient().Get(t.Context(), j.URL()+"/v1/events?kind=join", &page))
		join := page.Records[len(page.Records)-1].Event.Data
		require.Equal(t, candidate, join.Candidate)
		return join.Labels
	}

	fenced := start(t, j.URL(), "jm-1", "components=rest", "host=node-1", "epochs=")
	fenced.call("confirmed", "rest", "S1", "http://1")
	leader := awaitLeader(t, j.URL(), "rest", confirmedAt("http://1"))
	wait.Until(t, "the host has the epoch", func() bool {
		fenced.call("epoch", "rest", "S1")
		return fenced.await("epoch") == fmt.Sprint("epoch\t", leader.Epoch)
	})
	require.Equal(t, map[string]string{journal.HostLabel: "node-1", journal.TokenLabel: "true"}, labelsOf("jm-1"))

	plain := start(t, j.URL(), "jm-2", "components=web")
	plain.call("confirmed", "web", "S1", "http://2")
	awaitLeader(t, j.URL(), "web", confirmedAt("http://2"))
	plain.call("epoch", "web", "S1")
	require.Equal(t, "epoch\t0", plain.await("epoch"))
	require.Contains(t, plain.await("warn"), "lack epochs()")
	name, err := os.Hostname()
	require.NoError(t, err)
	// Without the second label it would page with LowEpoch after a leader that had epochs.
	labels := map[string]string{journal.HostLabel: cmp.Or(os.Getenv("NODE_NAME"), name), journal.TokenLabel: journal.NoToken}
	require.Equal(t, labels, labelsOf("jm-2"))
}

// journald is down when the host starts, and restarts several times. The host
// must never block, must log each change once, and must lose no event.
func TestJournaldComesAndGoes(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	j := program.Start(t, "--data", data)
	restart := func() *journald.Process {
		return program.Start(t, "--data", data, "--listen", strings.TrimPrefix(j.URL(), "http://"))
	}
	j.Kill()
	h := start(t, j.URL(), "jm-1", "components=rest", "heartbeat=100")
	require.Less(t, h.call("confirmed", "rest", "S1", "http://1"), nonBlockingLimit)
	require.Contains(t, h.await("warn"), "journald is unreachable")
	j2 := restart()
	awaitLeader(t, j.URL(), "rest", confirmedAt("http://1"))
	require.Contains(t, h.await("info"), "journald is reachable again")
	for _, session := range []string{"S2", "S3", "S4"} {
		j2.Kill()
		require.Less(t, h.call("revoked", "rest", "S1", "lost"), nonBlockingLimit)
		require.Less(t, h.call("confirmed", "rest", session, "http://"+session), nonBlockingLimit)
		h.await("warn")
		j2 = restart()
		awaitLeader(t, j.URL(), "rest", confirmedAt("http://"+session))
		h.await("info")
	}
	h.requireNoLogs()
}

// A frozen journald neither responds nor closes its connections.
func TestJournaldHangs(t *testing.T) {
	t.Parallel()
	j := program.Start(t, "--data", t.TempDir())
	h := start(t, j.URL(), "jm-1", "components=rest", "heartbeat=500")
	h.call("confirmed", "rest", "S1", "http://1")
	awaitLeader(t, j.URL(), "rest", confirmedAt("http://1"))
	j.Freeze()
	require.Less(t, h.call("confirmed", "rest", "S1", "http://2"), nonBlockingLimit)
	require.Contains(t, h.await("warn"), "journald is unreachable")
	j.Thaw()
	awaitLeader(t, j.URL(), "rest", confirmedAt("http://2"))
	h.await("info")
	j.Freeze()
	require.Less(t, h.call("close"), 2*time.Second+nonBlockingLimit)
	j.Thaw()
}

// A slow server must not block the host, and refused events must be retried.
func TestJournaldIsSlowAndRefuses(t *testing.T) {
	t.Parallel()
	j := program.Start(t, "--data", t.TempDir())
	upstream, err := url.Parse(j.URL())
	require.NoError(t, err)
	var refusals atomic.Int32
	forward := httputil.NewSingleHostReverseProxy(upstream)
	refusing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost && refusals.Add(1) <= 3 {
			http.Error(w, "the journal is full", http.StatusInsufficientStorage)
			return
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(func() { refusing.CloseClientConnections(); refusing.Close() })
	slow := testenv.NewTCPProxy(t, strings.TrimPrefix(refusing.URL, "http://"))
	slow.Delay(300*time.Millisecond, 300*time.Millisecond)
	h := start(t, "http://"+slow.Addr(), "jm-1", "components=rest")
	require.Less(t, h.call("confirmed", "rest", "S1", "http://1"), nonBlockingLimit)
	awaitLeader(t, j.URL(), "rest", confirmedAt("http://1"))
	require.Contains(t, h.await("warn"), "HTTP 507")
	h.await("info")
	require.Less(t, h.call("close"), 2*time.Second+nonBlockingLimit)
	awaitLeader(t, j.URL(), "rest", vacant)
	h.requireNoLogs()
}

// A full queue drops its oldest events. journald must still reach the final
// state.
func TestTheQueueIsFull(t *testing.T) {
	t.Parallel()
	j := program.Start(t, "--data", t.TempDir())
	proxy := testenv.NewTCPProxy(t, strings.TrimPrefix(j.URL(), "http://"))
	proxy.Cut()
	h := start(t, "http://"+proxy.Addr(), "jm-1", "components=rest,web", "queue=250")
	h.call("confirmed", "web", "S1", "http://web")
	require.Less(t, h.call("terms", "rest", "1000"), 1000*nonBlockingLimit/100)
	proxy.Resume()
	awaitLeader(t, j.URL(), "rest", confirmedAt("http://host/999"))
	awaitLeader(t, j.URL(), "web", confirmedAt("http://web"))
	require.Regexp(t, `^warn\t1[78]\d\d events for journald were dropped`, h.await("warn\t1"))
	h.call("dropped")
	require.Regexp(t, `^dropped\t1[78]\d\d$`, h.await("dropped"))
}

// The backup has an earlier process of the host's name. The restored journal
// grows past all that the host has seen before the host reaches it.
func TestJournalIsRestored(t *testing.T) {
	t.Parallel()
	j := program.Start(t, "--data", t.TempDir())
	earlier := start(t, j.URL(), "jm-1", "components=rest")
	earlier.call("confirmed", "rest", "S1", "http://1")
	awaitLeader(t, j.URL(), "rest", confirmedAt("http://1"))
	earlier.kill()
	backup, restored := filepath.Join(t.TempDir(), "backup.jsonl"), t.TempDir()
	run := func(args ...string) {
		output, err := program.Command(t.Context(), args...).CombinedOutput()
		require.NoError(t, err, "%s", output)
	}
	run("export", "--server", j.URL(), "-f", backup)
	run("import", backup, "--complete", "--data", restored)

	h := start(t, j.URL(), "jm-1", "components=rest", "heartbeat=100")
	h.call("confirmed", "rest", "S2", "http://2")
	awaitLeader(t, j.URL(), "rest", confirmedAt("http://2"))
	j.Kill()
	elsewhere := program.Start(t, "--data", restored)
	for n := range 50 {
		_, err := journald.NewClient().Do(t.Context(), http.MethodPost, elsewhere.URL()+"/v1/events",
			fmt.Appendf(nil, `{"kind":"grant","group":"other","component":"c","candidate":"a","session":"s%d"}`, n))
		require.NoError(t, err)
	}
	elsewhere.Terminate(stepTimeout)

	program.Start(t, "--data", restored, "--listen", strings.TrimPrefix(j.URL(), "http://"))
	awaitLeader(t, j.URL(), "rest", confirmedAt("http://2"))
	h.await("warn\tthe journal was restored")
}

// One elector covers all components, including a job that no candidate has
// joined for. A yield for that job must still reach its leader.
func TestALeaderYieldsAJob(t *testing.T) {
	t.Parallel()
	j := program.Start(t, "--data", t.TempDir())
	a := start(t, j.URL(), "a", "components=rest")
	a.call("confirmed", "rest", "S1", "http://a")
	a.call("confirmed", "job-1", "S1", "akka://a/job-1")
	awaitLeader(t, j.URL(), "job-1", confirmedAt("akka://a/job-1"))
	b := start(t, j.URL(), "b", "components=rest")
	b.call("health", "disk", "pass", "")
	orderTransfer(t, j.URL(), "job-1", "b")
	require.Equal(t, "yield\tjob-1\tS1\tb", a.await("yield"))
	a.call("revoked", "job-1", "S1", "yielded")
	a.call("revoked", "rest", "S1", "yielded")
	awaitLeader(t, j.URL(), "rest", vacant)
	_, early := a.find("contend")
	require.False(t, early)
	b.call("close")
	a.await("contend\tjob-1")
}

// orderTransfer transfers leadership to a candidate as soon as it is fit.
func orderTransfer(t *testing.T, url, component, to string) {
	t.Helper()
	client, body := journald.NewClient(), []byte(`{"to":"`+to+`","actor":"alice","reason":"maintenance"}`)
	wait.For{Every: 50 * time.Millisecond}.Until(t, to+" is fit", func() bool {
		var g api.Group
		err := client.Get(t.Context(), url+"/v1/groups/flink", &g)
		return err == nil && g.Candidates[to] != nil && g.Candidates[to].Rank == "pass"
	})
	wait.For{Every: 50 * time.Millisecond}.Until(t, to+" is fit for "+component, func() bool {
		_, err := client.Do(t.Context(), "POST",
			url+"/v1/groups/flink/components/"+component+"/transfer", body)
		return err == nil
	})
}

// A leader keeps its term and its orders when a standby joins under its name. Only after its death is the term ended.
func TestTermsOfAnEarlierHost(t *testing.T) {
	t.Parallel()
	j := program.Start(t, "--data", t.TempDir())
	h := start(t, j.URL(), "jm-1", "components=rest")
	h.call("confirmed", "rest", "S1", "http://1")
	awaitLeader(t, j.URL(), "rest", confirmedAt("http://1"))
	standby := start(t, j.URL(), "jm-1", "components=rest", "heartbeat=100")
	for _, namesake := range []*host{h, standby} {
		require.Contains(t, namesake.await("warn"), "another process reports to journald as jm-1 in group flink")
	}
	start(t, j.URL(), "jm-2", "components=rest").call("health", "disk", "pass", "")
	orderTransfer(t, j.URL(), "rest", "jm-2")
	require.Equal(t, "yield\trest\tS1\tjm-2", h.await("yield"))

	h.kill()
	start(t, j.URL(), "jm-1", "components=rest", "heartbeat=100")
	awaitLeader(t, j.URL(), "rest", vacant)
}

func TestATermThatWasRevokedByMistakeGoesOn(t *testing.T) {
	t.Parallel()
	j := program.Start(t, "--data", t.TempDir())
	first := start(t, j.URL(), "jm-1", "components=rest")
	second := start(t, j.URL(), "jm-2", "components=rest", "heartbeat=100")
	second.call("won", "rest", "S2", "7")
	second.call("confirmed", "rest", "S2", "http://2")
	awaitLeader(t, j.URL(), "rest", confirmedAt("http://2"))

	first.call("revoked", "rest", "S2", "lost")
	require.Contains(t, second.await("warn"), "journald has closed the term of rest, which goes on as S2~1")
	leader := awaitLeader(t, j.URL(), "rest", confirmedAt("http://2"))
	require.Equal(t, "S2~1", leader.Leader.Session)

	// The host still knows the term by its own session.
	first.call("health", "disk", "pass", "")
	orderTransfer(t, j.URL(), "rest", "jm-1")
	require.Equal(t, "yield\trest\tS2\tjm-1", second.await("yield"))
	second.call("revoked", "rest", "S2", "yielded")
	awaitLeader(t, j.URL(), "rest", vacant)
	second.requireNoLogs()
}
