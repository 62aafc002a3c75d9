//go:build chaos

// Command worker is a service for TestTruth. It takes part in an election until
// SIGTERM, and works while it leads.
//
// Its work is to print a line ten times a second. The line has the time, the
// time at which this leadership began, the name of the worker, and the name by
// which journald should know it. These times are true, also with a skewed clock.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordination "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"

	"github.com/leadership-journal/journald/candidate"
	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/journal"
)

const workEvery = 100 * time.Millisecond

type worker struct {
	name, group, component                 string
	server, tokenFile, kubeconfig, program string
	lease, skew                            time.Duration
}

func main() {
	var w worker
	kind := flag.String("kind", "", "lease (client-go), reporter (the same, and reports), managed (package candidate), "+
		"agent, run, command (under run) or kube")
	flag.StringVar(&w.name, "name", "", "name of the worker")
	flag.StringVar(&w.group, "group", "", "group, and namespace of the Lease")
	flag.StringVar(&w.component, "component", "", "managed component, or name of the Lease")
	flag.StringVar(&w.server, "server", "", "URL of journald")
	flag.StringVar(&w.tokenFile, "token-file", "", "file with the token for journald")
	flag.StringVar(&w.kubeconfig, "kubeconfig", "", "file with the access to Kubernetes")
	flag.StringVar(&w.program, "program", "", "journald, for the agent")
	flag.DurationVar(&w.lease, "lease", 0, "duration of the Lease")
	flag.DurationVar(&w.skew, "skew", 0, "error of the times in locks and reports")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	var err error
	switch *kind {
	case "lease":
		for ctx.Err() == nil && err == nil {
			err = w.elect(ctx, w.name, func(ctx context.Context, _ candidate.Leadership) error { return w.work(ctx) })
		}
	case "reporter":
		// As in most controllers, the identity in the lock is not the name of the service.
		identity := fmt.Sprint(w.name, "_", os.Getpid())
		err = w.report(ctx, "leases/"+w.component,
			func(ctx context.Context, _ string, lead func(context.Context, candidate.Leadership) error) error {
				return w.elect(ctx, identity, lead)
			})
	case "managed":
		err = w.report(ctx, w.component, nil)
	case "agent":
		err = w.followAgent(ctx)
	case "run":
		err = w.supervise(ctx, w.program, "run", w.group+"/"+w.component, "--name", w.name, "--", os.Args[0], "-kind", "command", "-name", w.name)
	case "command":
		err = w.work(ctx)
	case "kube":
		err = w.supervise(ctx, os.Args[0]+"-kube",
			"-namespace", w.group, "-name", w.component, "-kubeconfig", w.kubeconfig, "-lease", w.lease.String())
	default:
		err = fmt.Errorf("there is no kind %q", *kind)
	}
	stop()
	if err != nil {
		log.Fatal(w.name, ": ", err)
	}
}

func (w *worker) work(ctx context.Context) error {
	for began := time.Now().UnixNano(); ctx.Err() == nil; {
		fmt.Println(time.Now().UnixNano(), began, w.name, w.name)
		if os.Rename(w.name+".spawn", w.name+".daemon") == nil {
			if err := w.startDaemon(ctx, began); err != nil {
				return err
			}
		}
		if os.Remove(w.name+".crash") == nil { // the test asks for that
			os.Exit(crashCode)
		}
		select {
		case <-ctx.Done():
		case <-time.After(workEvery):
		}
	}
	return nil
}

// startDaemon leaves a process that does the same work for as long as a file exists.
func (w *worker) startDaemon(ctx context.Context, began int64) error {
	const script = `trap '' TERM; while [ -e $0.daemon ]; do echo $(date +%s%N) $1 $0 daemon; sleep 0.1; done`
	daemon := exec.CommandContext(ctx, "setsid", "--fork", "sh", "-c", script, w.name, strconv.FormatInt(began, 10))
	daemon.Stdout = os.Stdout
	return daemon.Run()
}

// elect runs client-go's elector for one leadership. It releases the Lease when
// lead has returned.
func (w *worker) elect(ctx context.Context, identity string, lead func(context.Context, candidate.Leadership) error) error {
	config, err := clientcmd.BuildConfigFromFlags("", w.kubeconfig)
	if err != nil {
		return err
	}
	config.Timeout = min(w.lease/4, 2*time.Second) // client-go works on while it tries to release a lost Lease, which must not expire
	leases, err := coordination.NewForConfig(config)
	if err != nil {
		return err
	}

	electing, end := context.WithCancel(context.WithoutCancel(ctx))
	defer end()
	won := make(chan context.Context, 1)
	elector, err := leaderelection.NewLeaderElector(leaderelection.LeaderElectionConfig{
		Lock: skewedLock{skew: w.skew, Interface: &resourcelock.LeaseLock{
			LeaseMeta:  metav1.ObjectMeta{Namespace: w.group, Name: w.component},
			Client:     leases,
			LockConfig: resourcelock.ResourceLockConfig{Identity: identity},
		}},
		LeaseDuration: w.lease, RenewDeadline: w.lease / 2, RetryPeriod: w.lease / 8, ReleaseOnCancel: true,
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: func(leading context.Context) { won <- leading },
			OnStoppedLeading: func() {},
		},
	})
	if err != nil {
		return err
	}
	var running sync.WaitGroup
	running.Go(func() { elector.Run(electing) })
	defer running.Wait()
	defer end()

	select {
	case <-ctx.Done():
		return nil
	case leading := <-won:
		leading, stop := context.WithCancel(leading)
		defer stop()
		defer context.AfterFunc(ctx, stop)()
		var leadership candidate.Leadership
		if identity != w.name {
			leadership.Lock = w.lock(leading, leases)
		}
		return lead(leading, leadership)
	}
}

// lock returns the revision of the Lease for a report, or nil if it can't be read.
func (w *worker) lock(ctx context.Context, leases coordination.LeasesGetter) *journal.Lock {
	lease, err := leases.Leases(w.group).Get(ctx, w.component, metav1.GetOptions{})
	if err != nil {
		return nil
	}
	revision, err := strconv.ParseUint(lease.ResourceVersion, 10, 64)
	if err != nil {
		return nil
	}
	return &journal.Lock{Kind: "lease", Revision: revision}
}

// skewedLock shows the times of an elector as if its clock were wrong.
type skewedLock struct {
	resourcelock.Interface
	skew time.Duration
}

func shifted(r resourcelock.LeaderElectionRecord, by time.Duration) resourcelock.LeaderElectionRecord {
	r.AcquireTime.Time, r.RenewTime.Time = r.AcquireTime.Add(by), r.RenewTime.Add(by)
	return r
}

func (l skewedLock) Get(ctx context.Context) (*resourcelock.LeaderElectionRecord, []byte, error) {
	record, raw, err := l.Interface.Get(ctx)
	if err == nil {
		*record = shifted(*record, -l.skew)
	}
	return record, raw, err
}

func (l skewedLock) Create(ctx context.Context, r resourcelock.LeaderElectionRecord) error {
	return l.Interface.Create(ctx, shifted(r, l.skew))
}

func (l skewedLock) Update(ctx context.Context, r resourcelock.LeaderElectionRecord) error {
	return l.Interface.Update(ctx, shifted(r, l.skew))
}

// report runs a candidate. Without an elector journald elects.
func (w *worker) report(ctx context.Context, component string, elector candidate.Elector) error {
	logger := slog.New(slog.NewTextHandler(os.Stderr, nil)).With("worker", w.name)
	connection, err := client.Open(ctx, client.Options{Server: w.server, TokenFile: w.tokenFile, Group: w.group, Logger: logger})
	if err != nil {
		return err
	}
	defer connection.Close() //nolint:errcheck // the process ends
	return candidate.Run(ctx, candidate.Config{
		Client: skewedClient{connection, w.skew}, Name: w.name, Components: []string{component}, Address: w.name + ":80",
		Elector: elector, StopWithin: w.lease, Logger: logger,
	}, candidate.Callbacks{OnGranted: func(ctx context.Context, _ *candidate.Term) error { return w.work(ctx) }})
}

// skewedClient sends the events of a candidate as if its clock were wrong.
type skewedClient struct {
	client.Client
	skew time.Duration
}

func (c skewedClient) Append(ctx context.Context, events ...journal.Event) ([]client.Ack, error) {
	events = slices.Clone(events)
	for i := range events {
		events[i].Time = events[i].Time.Add(c.skew)
	}
	return c.Client.Append(ctx, events...)
}

// followAgent starts `journald agent`, and works as its hooks say.
func (w *worker) followAgent(ctx context.Context) error {
	var mu sync.Mutex
	var working sync.WaitGroup
	stop := func() {}
	hooks := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		stop()
		working.Wait()
		if r.URL.Path == "/granted" {
			leading, cancel := context.WithCancel(context.WithoutCancel(ctx))
			stop = cancel
			working.Go(func() { _ = w.work(leading) })
		}
	}))
	defer hooks.Close()

	file := w.name + ".yaml"
	config := fmt.Appendf(nil, `{server: %q, group: %s, candidate: %s, components: [%s], address: "%[3]s:80", election: managed,
  probe: {off: true}, stopWithin: %[5]s, hooks: {onGranted: {http: {url: "%[6]s/granted"}}, onRevoked: {http: {url: "%[6]s/revoked"}}},
  tokenFile: %[7]q}`,
		w.server, w.group, w.name, w.component, w.lease, hooks.URL, w.tokenFile)
	if err := os.WriteFile(file, config, 0o600); err != nil {
		return err
	}
	agent := exec.CommandContext(ctx, w.program, "agent", "--config", file)
	agent.Stderr = os.Stderr
	agent.Cancel = func() error { return agent.Process.Signal(syscall.SIGTERM) }
	return agent.Run()
}

// crashCode is the exit code of a command that was told to crash.
const crashCode = 42

// supervise starts a program again whenever it ends, as a kubelet does. After a crash the test does that.
func (w *worker) supervise(ctx context.Context, program string, args ...string) error {
	for ctx.Err() == nil {
		cmd := exec.CommandContext(ctx, program, args...)
		cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
		cmd.Env = []string{"JOURNALD_SERVER=" + w.server, "JOURNALD_TOKEN_FILE=" + w.tokenFile, "POD_NAME=" + w.name}
		cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
		if err := cmd.Run(); cmd.ProcessState == nil || cmd.ProcessState.ExitCode() == crashCode {
			return err
		}
		select {
		case <-ctx.Done():
		case <-time.After(workEvery):
		}
	}
	return nil
}
