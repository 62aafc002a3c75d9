//go:build servers

package clients_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"encoding/json/v2"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/candidate"
	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/testenv"
	"github.com/leadership-journal/journald/internal/testenv/wait"
	"github.com/leadership-journal/journald/journal"
)

// replica is a process of the candidate a, with at most one term.
type replica struct {
	t    *testing.T
	line *line
	log  *testenv.LogBuffer

	win          func() // takes the lock
	lose         func() // returns when it knows that another has taken the lock
	confirmAgain func() // does nothing if the client has no such call
	kill         func()
}

type clientKind struct {
	name          string
	start         func(*scene, *replica)
	lock          func(*scene) (component string, l lock)
	sendsNoGrants bool
	hasCursor     bool // by which journald ignores a late request
}

func clients(t *testing.T) []clientKind {
	worker := filepath.Join(t.TempDir(), "worker")
	output, err := exec.Command("go", "-C", "../../../kube", "build", "-buildvcs=false", "-ldflags=-s", "-o", worker,
		"-modfile", "newest.mod", "./internal/cmd/worker").CombinedOutput()
	require.NoError(t, err, "%s", output)
	return []clientKind{
		{name: "Java", lock: newLease, start: startJava},
		{name: "Go", lock: newLease, start: startGo},
		{name: "kube", lock: newLease, start: func(s *scene, r *replica) { startKube(s, r, worker) }},
		{name: "run", lock: newLease, start: startRun},
		{name: "request", lock: newLease, start: startRequests, hasCursor: true},
		{name: "agent", lock: newLease, start: startAgent, sendsNoGrants: true},
	}
}

func (s *scene) newReplica(name string) *replica {
	r := &replica{t: s.t, line: newLine(s, name), log: &testenv.LogBuffer{}, confirmAgain: func() {}, kill: func() {}}
	s.t.Cleanup(func() {
		if r.kill(); s.t.Failed() {
			s.t.Logf("a replica said:\n%s", r.log)
		}
	})
	return r
}

func (s *scene) start() *replica {
	r := s.newReplica("a")
	s.client(s, r)
	return r
}

func (s *scene) join() *replica {
	r := s.start()
	s.awaitJoined(true)
	return r
}

func (s *scene) lead(r *replica) *replica {
	s.t.Helper()
	r.win()
	s.await("confirmed a")
	s.awaitShown("a")
	return r
}

// runManaged returns when journald has elected a candidate that belongs in a managed group.
func (s *scene) runManaged(name string) *os.Process {
	s.t.Helper()
	p := s.newReplica(name).execute(s.runCommand("--name", name))
	s.await("confirmed " + name)
	return p
}

func (s *scene) runCommand(flags ...string) *exec.Cmd {
	return program.Command(s.t.Context(), append([]string{"run", s.group + "/" + s.election, "--listen", "127.0.0.1:0"}, flags...)...)
}

func (r *replica) says(text string) {
	r.t.Helper()
	slowly.Until(r.t, "the client says "+text, func() bool { return r.log.Contains(text) })
}

func (r *replica) execute(cmd *exec.Cmd) *os.Process {
	cmd.Env, cmd.Stderr = []string{"POD_NAME=a", "JOURNALD_SERVER=" + r.line.URL, "TMPDIR=" + r.t.TempDir()}, r.log
	testenv.Leash(cmd)
	require.NoError(r.t, cmd.Start())
	r.kill = sync.OnceFunc(func() {
		_ = cmd.Process.Kill() // it may have ended
		_ = cmd.Wait()
	})
	return cmd.Process
}

// embed runs a client in this process. Its line is cut before it ends, so that journald sees a death.
func (r *replica) embed(run func(context.Context)) {
	ctx, cancel := context.WithCancel(r.t.Context())
	var running sync.WaitGroup
	running.Go(func() { run(ctx) })
	r.kill = func() {
		r.line.isCut.Store(true)
		cancel()
		running.Wait()
	}
}

func startJava(s *scene, r *replica) {
	h, session := startHost(s.t, r.line.URL, s.group, "a", "components="+s.election), uuid.NewString()
	r.log, r.kill = &h.output, h.kill
	r.confirmAgain = func() { h.call("confirmed", s.election, session, "a") }
	r.lose = func() { h.call("revoked", s.election, session, "lost") }
	r.win = func() {
		h.call("won", s.election, session, fmt.Sprint(s.lock.take("a").Revision))
		r.confirmAgain()
	}
}

func startGo(s *scene, r *replica) {
	logger := slog.New(slog.NewTextHandler(r.log, nil))
	connection, err := client.Open(s.t.Context(), client.Options{Server: r.line.URL, Group: s.group, Instance: "a", Logger: logger})
	require.NoError(s.t, err)
	wins, ended := make(chan *journal.Lock, 1), make(chan *candidate.Term, 1)
	held, lose := context.WithCancel(s.t.Context())
	config := candidate.Config{
		Client: connection, Name: "a", Address: "a", Components: []string{s.election}, StopWithin: time.Second, Logger: logger,
		Elector: func(ctx context.Context, _ string, lead func(context.Context, candidate.Leadership) error) error {
			select {
			case lock := <-wins:
				defer context.AfterFunc(ctx, lose)()
				return lead(held, candidate.Leadership{Lock: lock, Follows: journal.AnySession})
			case <-ctx.Done():
				return nil
			}
		},
	}
	r.embed(func(ctx context.Context) {
		err := candidate.Run(ctx, config, candidate.Callbacks{OnGranted: func(ctx context.Context, t *candidate.Term) error {
			<-ctx.Done()
			ended <- t
			return nil
		}})
		fmt.Fprintln(r.log, err, connection.Close())
	})

	var term *candidate.Term
	r.win = func() { wins <- s.lock.take("a") }
	r.confirmAgain = func() { require.Error(s.t, term.Confirm(s.t.Context(), "late", nil)) }
	r.lose = func() {
		lose()
		term = wait.Receive(s.t, "the work ends", ended)
	}
}

func startKube(s *scene, r *replica, worker string) {
	r.execute(exec.Command(worker, "-namespace", s.group, "-name", lockName, "-lease", "15s", "-kubeconfig", s.kubeconfig))
	r.win, r.lose = s.lock.release, func() { r.says("Stopped leading") }
}

func startRun(s *scene, r *replica) {
	r.execute(s.runCommand("--lease", lockName, "--kubeconfig", s.kubeconfig))
	r.win, r.lose = s.lock.release, func() { r.says("stopped leading") }
}

// startAgent stands beside a service that reports its term once.
func startAgent(s *scene, r *replica) {
	r.execute(program.Command(s.t.Context(), "agent", "--config", s.agentFile(r.line.URL, "hooks: {onYield: {command: [/bin/true]}}")))
	r.win = func() { s.report("a", s.lock.take("a"), time.Now()) }
}

func (s *scene) agentFile(server, more string) string {
	return s.file(fmt.Sprintf("{server: %q, group: %s, candidate: a, address: a, components: [%s], probe: {off: true}, %s}", server, s.group, s.election, more))
}

// startRequests is the loop of docs/guides/report-a-lock.md.
func startRequests(s *scene, r *replica) {
	var lock atomic.Pointer[journal.Lock]
	r.win, r.lose = func() { lock.Store(s.lock.take("a")) }, func() { lock.Store(nil) }
	ask := func(ctx context.Context, request *api.LockReport) (answer api.LockResult, err error) {
		text, err := json.Marshal(request)
		if err == nil {
			text, err = s.http.Do(ctx, http.MethodPost, r.line.URL+s.path()+"/lock", text)
		}
		if err == nil {
			err = json.Unmarshal(text, &answer)
		}
		return answer, err
	}
	r.embed(func(ctx context.Context) {
		request := api.LockReport{Candidate: "a", Incarnation: uuid.NewString(), Address: "a"}
		for pause := time.Duration(0); sleep.For(ctx, pause); {
			if request.Lock, request.Session = lock.Load(), ""; request.Lock != nil {
				request.Session = fmt.Sprint("s", request.Lock.Revision)
			}
			answer, err := ask(ctx, &request)
			if pause = time.Second; err != nil {
				fmt.Fprintln(r.log, err)
				continue
			}
			fmt.Fprint(r.log, answer.Reason, answer.Warning)
			request.Cursor, pause = answer.Cursor, time.Duration(answer.AskAgainInMs)*time.Millisecond
		}
	})
}
