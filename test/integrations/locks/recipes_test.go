//go:build interop && unix

package locks_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv"
	"github.com/leadership-journal/journald/internal/testenv/wait"
)

func TestRecipesFollowATransferAndAKill(t *testing.T) {
	t.Parallel()
	for recipe, serve := range map[string]func(*scene) *store{
		"Advisory": (*scene).postgres, "AdvisoryWithTxid": (*scene).postgres, "Row": (*scene).postgres, "Redis": (*scene).redis,
	} {
		t.Run(recipe, func(t *testing.T) {
			s := newScene(t)
			_, b := s.pair(serve(s), recipe, "")
			s.command(0, "transfer", "shop/web", "--to", "b", "--reason", "update")
			s.await("b")
			b.kill()
			s.await("a")
			require.Equal(t, "a b a", s.history())
		})
	}
}

func TestRaftMovesOnceToItsHealthyMember(t *testing.T) {
	s := newScene(t)
	member := filepath.Join(s.dir, "member")
	output, err := exec.Command("go", "-C", "cmd/raft", "build", "-buildvcs=false", "-o", member, ".").CombinedOutput()
	require.NoError(t, err, "%s", output)
	addresses := testenv.FreeAddresses(t, 3)
	for _, name := range []string{"a", "b", "c"} {
		cmd := exec.Command(member, append([]string{name, s.write(name+".fault", "")}, addresses...)...)
		s.start(s.as(name, cmd), syscall.SIGKILL)
	}
	s.await("a")
	s.write("b.fault", "disk full")
	s.write("a.fault", "disk full")
	slowly.Until(t, "the leader changes", func() bool { return s.history() != "a" })
	s.await("c")
	require.Equal(t, "a c", s.history())

	s.write("b.fault", "")
	s.awaitHealthy("b")
	s.command(0, "transfer", "shop/web", "--to", "b", "--reason", "update")
	s.await("b")
	require.Equal(t, "a c b", s.history())
}

func TestPythonExampleAbandonsItsWaitingRequest(t *testing.T) {
	s := newScene(t)
	type report struct {
		body string
		err  func() error
	}
	waiting := make(chan report, 64)
	mute := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if body, err := io.ReadAll(r.Body); err == nil {
			waiting <- report{string(body), r.Context().Err}
			<-r.Context().Done()
		}
	}))
	t.Cleanup(mute.Close)
	s.url = mute.URL
	db := s.redis()
	db.run("redis-cli -s redis set lock other")
	s.replica("a", db, "Redis", "")
	first := wait.Receive(t, "the standby reports", waiting)
	db.run("redis-cli -s redis del lock")
	require.Contains(t, wait.Receive(t, "the winner reports", waiting).body, `"serial": 2, "session"`)
	require.NoError(t, first.err(), "it has waited for the timeout")
}
