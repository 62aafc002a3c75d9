//go:build servers

package clients_test

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/wire/protocol"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/test/testenv"
)

// replica is a process of a candidate.
type replica struct {
	t        testing.TB
	name     string
	line     *line
	servers  string // its JOURNALD_SERVER
	log      *testenv.LogBuffer
	process  *os.Process
	hasEnded atomic.Bool
	work     *workLog     // if it is a worker
	tell     func(...any) // gives a worker a command

	win          func() // takes the lock
	lose         func() // returns when it knows that another has taken the lock
	confirmAgain func() // does nothing if the client has no such call
	kill         func()
}

type clientKind struct {
	name     string
	start    func(*scene, *replica) // with a lock of its own
	campaign func(*scene, *replica) // nil if it can't
	follower worker                 // likewise
	lock     func(*scene) (component string, l lock)

	isWorker      bool // it prints its steps
	hasNoEpochs   bool
	leadsOnce     bool // its process ends with its term
	sendsNoGrants bool
	hasCursor     bool // by which journald ignores a late request
}

func (k clientKind) plays(p part) bool {
	switch p {
	case campaign:
		return k.campaign != nil
	case report:
		return k.isWorker
	default:
		return true
	}
}

// workers returns the clients that have a [worker].
func workers(tb testing.TB) []clientKind {
	inGo := goCommand(tb)
	sdk := func(name string, w worker) clientKind {
		return clientKind{name: name, lock: newLease, isWorker: true, start: w.report, campaign: w.campaign, follower: w, hasCursor: true}
	}
	return []clientKind{
		{name: "Go", lock: newLease, isWorker: true, start: inGo.report, campaign: inGo.campaign},
		{name: "Java", lock: newLease, isWorker: true, start: javaCommand().report},
		sdk("Python", pythonCommand(tb, "worker.py")),
		sdk("asyncio", pythonCommand(tb, "worker_aio.py")),
		sdk("Node", worker{"node", "workers/worker.mjs"}),
	}
}

func kubeKind(tb testing.TB) clientKind {
	path := kubeProgram(tb)
	return clientKind{
		name: "kube", lock: newLease, isWorker: true, hasNoEpochs: true, leadsOnce: true,
		start: func(s *scene, r *replica) { startKube(s, r, path) },
	}
}

func clients(t *testing.T) []clientKind {
	return append(workers(t), kubeKind(t),
		clientKind{name: "run", lock: newLease, start: startRun},
		clientKind{name: "request", lock: newLease, start: startRequests, hasCursor: true},
		clientKind{name: "agent", lock: newLease, start: startAgent, sendsNoGrants: true},
	)
}

func (s *scene) newReplica(name string) *replica { return s.replicaOn(newLine(s, name), name) }

func (s *scene) replicaOn(l *line, name string) *replica {
	r := &replica{t: s.t, name: name, line: l, servers: l.URL, log: &testenv.LogBuffer{}, confirmAgain: func() {}, kill: func() {}}
	s.t.Cleanup(func() {
		if r.kill(); s.t.Failed() {
			s.t.Logf("%s said:\n%s", name, r.log)
		}
	})
	return r
}

// withTwoInstances returns the replica a, before its start. It can reach only the first of its servers, until hang freezes that.
func (s *scene) withTwoInstances() (a *replica, hang func()) {
	a = s.newReplica("a")
	first, second := testenv.NewTCPProxy(s.t, a.line.Listener.Addr().String()), testenv.NewTCPProxy(s.t, a.line.Listener.Addr().String())
	second.Cut()
	a.servers = "http://" + first.Addr() + ",http://" + second.Addr()
	return a, func() {
		second.Resume()
		first.Freeze()
	}
}

func (s *scene) start() *replica {
	r := s.newReplica("a")
	s.client.start(s, r)
	return r
}

func (s *scene) join() *replica { return s.joinAs("a") }

func (s *scene) joinAs(name string) *replica { return s.enter(s.newReplica(name), s.client.start) }

func (s *scene) enter(r *replica, start func(*scene, *replica)) *replica {
	s.t.Helper()
	start(s, r)
	slowly.Until(s.t, r.name+" has joined", func() bool { return s.standingOf(r.name).Joined })
	return r
}

// elect returns the candidate a of a managed group when it works.
func (s *scene) elect() *replica {
	a := s.enter(s.newReplica("a"), s.client.campaign)
	s.awaitLeader(a)
	s.awaitShown("a")
	return a
}

func (s *scene) standBy() *replica { return s.enter(s.newReplica("b"), s.client.campaign) }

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
	cmd.Env, cmd.Stderr = []string{"POD_NAME=" + r.name, "JOURNALD_SERVER=" + r.servers, "TMPDIR=" + r.t.TempDir()}, r.log
	testenv.Leash(cmd)
	require.NoError(r.t, cmd.Start())
	r.process = cmd.Process
	var running sync.WaitGroup
	running.Go(func() {
		_ = cmd.Wait() // the cases judge by what it has printed
		r.hasEnded.Store(true)
	})
	r.kill = func() {
		_ = cmd.Process.Kill() // it may have ended
		running.Wait()
	}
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

func startKube(s *scene, r *replica, path string) {
	r.employ(s, exec.Command(path, "-namespace", s.group, "-name", lockName, "-lease", "15s", "-kubeconfig", s.kubeconfig))
	r.lose = r.stops
	r.win = func() {
		if !strings.HasPrefix(s.lock.(leaseLock).holder(), r.name+"_") { // it takes a free Lease by itself
			s.lock.release()
		}
		r.works()
	}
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
	ask := func(ctx context.Context, request *protocol.LockReport) (answer protocol.LockResult, err error) {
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
		request := protocol.LockReport{Candidate: "a", Incarnation: uuid.NewString(), Address: "a"}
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
