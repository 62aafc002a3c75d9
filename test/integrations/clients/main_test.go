//go:build servers

// Package clients_test is the conformance suite of the clients. It runs one table of cases
// with each of them on a real journald, and tests the Java client under further faults.
//
// A case is judged by the log of the client's worker, by the leaders that the target has shown, and by what an operator sees at the end.
// The gate runs the parts campaign and report of the table, and `make test-servers` also the part order. To play one case:
//
//	go test -tags servers -run 'TestTable/campaign/an_outage/Node' ./test/integrations/clients
//
// A new case is a row of cases in table_test.go. A new client is a clientKind in replica_test.go. For the parts campaign and report it
// needs a worker, a small program whose arguments and output worker_test.go describes.
package clients_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/test/testenv/journald"
	"github.com/leadership-journal/journald/test/testenv/kubeenv"
)

const (
	sources     = "../../../java/client/src/main/java"
	stepTimeout = 60 * time.Second // an idle machine needs a second
)

var (
	program journald.Program
	kube    kubeenv.SharedKubernetes
	classes string // directory of the compiled Java programs
)

func TestMain(m *testing.M) { os.Exit(run(m)) }

func run(m *testing.M) int {
	if len(os.Args) > 1 && os.Args[1] == asGoWorker {
		fmt.Fprintln(os.Stderr, "the candidate has ended:", runGoWorker(os.Args[2], os.Args[3], os.Args[4]))
		return 0
	}
	dir, err := os.MkdirTemp("", "javaclient-")
	if err == nil {
		defer func() { _ = os.RemoveAll(dir) }()
		classes, err = dir, compile(dir)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return program.Run(withKubernetes{m})
}

type withKubernetes struct{ *testing.M }

func (m withKubernetes) Run() int { return kube.Run(m.M) }

// compile compiles the client and the programs that use it into dir.
func compile(dir string) error {
	args := []string{"--release", "8", "-Xlint:-options", "-d", dir, "java/Host.java", "java/Worker.java"}
	err := filepath.WalkDir(sources, func(path string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(path, ".java") {
			args = append(args, path)
		}
		return err
	})
	if err != nil {
		return err
	}
	output, err := exec.CommandContext(context.Background(), "javac", args...).CombinedOutput()
	if errors.Is(err, exec.ErrNotFound) {
		return errors.New("there is no javac; install JDK 25")
	}
	if err != nil {
		return fmt.Errorf("compiling the client: %w\n%s", err, output)
	}
	return nil
}

// host is a Java program that embeds the client, driven through its stdin.
type host struct {
	t      *testing.T
	cmd    *exec.Cmd
	in     io.WriteCloser
	lines  chan string // closed when the program exits
	unread []string    // lines received but not yet matched
}

// start runs a host as a candidate of the group flink. Options follow as
// name=value.
func start(t *testing.T, servers, candidate string, options ...string) *host {
	t.Helper()
	args := append([]string{"-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", classes,
		"Host", servers, "flink", candidate}, options...)
	h := &host{t: t, lines: make(chan string, 10_000)}
	h.cmd = exec.CommandContext(context.WithoutCancel(t.Context()), "java", args...)
	h.cmd.Stderr = os.Stderr
	var err error
	h.in, err = h.cmd.StdinPipe()
	require.NoError(t, err)
	out, err := h.cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, h.cmd.Start())
	go func() {
		for lines := bufio.NewScanner(out); lines.Scan(); {
			h.lines <- lines.Text()
		}
		close(h.lines)
	}()
	t.Cleanup(h.kill)
	h.await("started")
	return h
}

// kill sends SIGKILL and waits for the program to exit.
func (h *host) kill() {
	_ = h.cmd.Process.Kill() // it may be gone
	for range h.lines {      // drain until exit
	}
	_ = h.cmd.Wait()
}

// call invokes a method of the client, and returns how long it took.
func (h *host) call(words ...string) time.Duration {
	h.t.Helper()
	_, err := fmt.Fprintln(h.in, strings.Join(words, "\t"))
	require.NoError(h.t, err)
	done := h.await("done\t" + words[0])
	took, err := time.ParseDuration(done[strings.LastIndex(done, "\t")+1:] + "ms")
	require.NoError(h.t, err)
	return took
}

// await consumes the next line with the prefix. Other lines remain unread.
func (h *host) await(prefix string) string {
	h.t.Helper()
	if line, ok := h.find(prefix); ok {
		return line
	}
	for timeout := time.After(stepTimeout); ; {
		select {
		case line, ok := <-h.lines:
			require.True(h.t, ok, "the program exited before printing %q", prefix)
			h.unread = append(h.unread, line)
			if strings.HasPrefix(line, prefix) {
				h.unread = h.unread[:len(h.unread)-1]
				return line
			}
		case <-timeout:
			require.Fail(h.t, "the program never printed "+prefix, "unread output: %q", h.unread)
		}
	}
}

func (h *host) find(prefix string) (line string, ok bool) {
	for i, line := range h.unread {
		if strings.HasPrefix(line, prefix) {
			h.unread = append(h.unread[:i:i], h.unread[i+1:]...)
			return line, true
		}
	}
	return "", false
}

// requireNoLogs fails the test if there is an unread log message.
func (h *host) requireNoLogs() {
	h.t.Helper()
	for _, level := range []string{"info", "warn"} {
		line, ok := h.find(level)
		require.False(h.t, ok, line)
	}
}

// events returns the candidates' records, each as "kind component verdict".
func events(t *testing.T, url string) (all []string) {
	t.Helper()
	client := journald.NewClient()
	for cursor := ""; ; {
		var page api.Records
		require.NoError(t, client.Get(t.Context(), url+"/v1/events?group=flink"+cursor, &page))
		for i := range page.Records {
			r := &page.Records[i]
			if strings.Contains(string(r.Event), `"source":"candidate/`) {
				all = append(all,
					fmt.Sprintf("%s %s %s", r.Kind, strings.Split(r.Subject, ".")[2], r.Verdict))
			}
		}
		if page.Next == "" {
			return all
		}
		cursor = "&cursor=" + page.Next
	}
}

// awaitLeader waits until a component's leader satisfies the condition.
func awaitLeader(t *testing.T, url, component string, condition func(*api.Leader) bool) (leader api.Leader) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), stepTimeout)
	defer cancel()
	err := watch(ctx, url+"/v1/groups/flink/components/"+component+"/leader/watch", func(l api.Leader) bool {
		leader = l
		return condition(&l)
	})
	require.NoError(t, err, "the leader of %s stays %+v", component, leader)
	return leader
}
