package server_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"

	"encoding/json/v2"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/server"
)

// fakeCluster has three members, of which one is away.
type fakeCluster struct{ isBehind atomic.Bool }

func (*fakeCluster) Members() map[string]bool {
	return map[string]bool{"test": true, "old": true, "lost": false}
}

func (*fakeCluster) UntilCutOff() context.Context { return context.Background() }

func (c *fakeCluster) CopiesError() error {
	if c.isBehind.Load() {
		return errors.New("the copy of KV_alive is behind")
	}
	return nil
}

func (*fakeCluster) RemoveMember(_ context.Context, name string) error {
	err, ok := map[string]error{
		"lost": nil,
		"old":  fmt.Errorf("%w: no majority would be left", api.ErrRemovalRefused),
		"test": context.DeadlineExceeded,
	}[name]
	if !ok {
		return api.ErrNoSuchMember
	}
	return err
}

// awaitStatus returns the first status for which a condition holds.
func (h *harness) awaitStatus(holds func(*api.Status) bool) (status api.Status) {
	h.tb.Helper()
	h.until("the status is as expected", func() bool {
		status = api.Status{}
		h.get("/v1/status", &status)
		return holds(&status)
	})
	return status
}

func TestStatus(t *testing.T) {
	t.Parallel()
	h := start(t, options{cluster: &fakeCluster{}, settings: settingsWith(cm())})
	h.release()
	h.appendAll(grantS1, confirmS1,
		`{"kind":"watch","group":"locks","target":"etcd","revision":0,"entry":null,"gap":true,"since":"2026-01-02T03:04:05Z"}`)
	status := h.awaitStatus(func(s *api.Status) bool {
		return s.Size != nil && s.Renewable == api.True && s.Streams[0].Reachable() == 1 &&
			s.Targets[0].Components["in-sync"] == 1
	})

	require.Equal(t, []api.Member{{Name: "lost"}, {Name: "old", Reachable: true}}, status.Members[:2])
	require.True(t, status.Members[2].Active)
	require.Equal(t, "in-sync", status.Targets[0].State)
	require.Equal(t, api.Interrupted, status.Observers[0].State)
	require.Positive(t, status.Size.MaxBytes)
	require.Equal(t, "members", status.Concerns[0].Name)

	var value any
	d := described(t, h)
	require.NoError(t, json.Unmarshal([]byte(h.do("GET", "/v1/status", "", "").body), &value))
	require.NoError(t, d.conforms(d.Components.Schemas["Status"], value, "status"))

	ready := h.do("GET", "/readyz?verbose", "", "")
	require.Equal(t, http.StatusOK, ready.status)
	require.Contains(t, ready.body, "[!] members: 2 of 3 reachable; start lost again")
	require.Contains(t, ready.body, "1 of 3 copies exist: set nats.replicas to 3")
	require.Subset(t, h.scrape(), map[string]float64{
		`journald_member_reachable{member="lost"}`:             0,
		`journald_member_active{member="test"}`:                1,
		`journald_member_info{member="test",version="v2"}`:     1,
		`journald_leases_renewable`:                            1,
		`journald_stream_has_leader{stream="LEADERSHIP"}`:      1,
		`journald_copies_wanted{stream="LEADERSHIP"}`:          3,
		`journald_copies_reachable{stream="LEADERSHIP"}`:       1,
		`journald_copy_lag{server="test",stream="LEADERSHIP"}`: 0,
	})
}

// A fault that all instances share must not take them out of a load balancer.
func TestCriticalFaultsLeaveTheInstanceReady(t *testing.T) {
	t.Parallel()
	h := start(t, options{full: true, cluster: &fakeCluster{}, size: func(context.Context) (server.JournalSize, error) {
		return server.JournalSize{Bytes: 99<<20 - 100, MaxBytes: 100 << 20}, nil
	}})
	h.awaitSample()
	h.awaitStatus(func(s *api.Status) bool { return s.Active == api.False })
	require.Equal(t, http.StatusInsufficientStorage, h.post(grantS1).status)

	ready := h.do("GET", "/readyz?verbose", "", "")
	require.Equal(t, http.StatusOK, ready.status)
	require.Regexp(t, `\[-\] log: .*: full, it refuses changes of leadership`, ready.body)
	require.Contains(t, ready.body, "[-] active: no instance is active since ")
}

func TestReadinessWaitsForTheLocalCopies(t *testing.T) {
	t.Parallel()
	cluster := &fakeCluster{}
	cluster.isBehind.Store(true)
	h := start(t, options{cluster: cluster})
	h.awaitSample()
	ready := h.do("GET", "/readyz?verbose", "", "")
	require.Equal(t, http.StatusServiceUnavailable, ready.status)
	require.Contains(t, ready.body, "[-] catch-up: the copy of KV_alive is behind")

	cluster.isBehind.Store(false)
	require.Equal(t, http.StatusOK, h.do("GET", "/readyz", "", "").status)
}

func TestRemoveMember(t *testing.T) {
	t.Parallel()
	h := start(t, options{cluster: &fakeCluster{}})
	require.Equal(t, answerOf(200, `{"removed":"lost"}`+"\n"), h.do("DELETE", "/v1/members/lost", "", "").short())
	for name, want := range map[string]string{
		"old":    "409 the removal is refused: no majority would be left",
		"nobody": "404 no such member",
		"test":   "503 context deadline exceeded; the member may or may not be removed",
	} {
		p := problemOf(t, h.do("DELETE", "/v1/members/"+name, "", ""))
		require.Contains(t, fmt.Sprint(p.Status, " ", p.Detail), want)
	}
}
