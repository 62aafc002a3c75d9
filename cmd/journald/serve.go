package main

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/leadership-journal/journald/adapters/zk"
	"github.com/leadership-journal/journald/config"
	"github.com/leadership-journal/journald/internal/lib/redact"
	"github.com/leadership-journal/journald/server"
)

// configFlag is a command-line flag that overrides a key of the configuration.
type configFlag struct{ name, key, help string }

func configFlags() []configFlag {
	return []configFlag{
		{"listen", "listen", "host:port of the HTTP API"},
		{"data", "data", "directory of the embedded NATS server"},
		{"instance", "instance", "name of this instance, unique in its journal"},
		{"insecure", "insecure", "listen beyond loopback, without authentication"},
		{"nats-url", "nats.url", "URLs of NATS servers, instead of the embedded one"},
		{"nats-listen", "nats.listen", "host:port of the embedded NATS server, for clients"},
		{"kubeconfig", "kubernetes.kubeconfig", "kubeconfig file"},
		{"context", "kubernetes.context", "context of the kubeconfig"},
		{"zookeeper", "zookeeper.servers", "ZooKeeper servers, comma-separated; " +
			"the last one may end in a chroot"},
		{"observe", "observe.sources", "record the elections of a system: " +
			"kubernetes, etcd, consul, zookeeper or patroni; repeatable"},
		{"log-level", "log.level", "debug, info, warn or error"},
		{"log-format", "log.format", "text or json"},
	}
}

// addConfigFlags adds the flags of a command that reads the configuration.
func addConfigFlags(c *cobra.Command, file *string) {
	c.Flags().StringVar(file, "config", "", "configuration file (JOURNALD_CONFIG)")
	for _, f := range configFlags() {
		switch f.key {
		case "insecure":
			c.Flags().Bool(f.name, false, f.help)
		case "observe.sources":
			c.Flags().StringSlice(f.name, nil, f.help)
		default:
			c.Flags().String(f.name, "", f.help)
		}
	}
}

// configSources returns the file, variables and flags with the configuration of
// a command.
func (p *process) configSources(c *cobra.Command, file string) config.Sources {
	s := config.Sources{
		File:      firstNonEmpty(file, p.env("JOURNALD_CONFIG")),
		Env:       p.environ,
		Flags:     map[string]config.Flag{},
		Target:    checkTarget,
		Writes:    writtenObjects,
		ZooKeeper: zk.ValidateServers,
		Observe:   checkObserved,
	}

	for _, f := range configFlags() {
		c.Flags().Visit(func(flag *pflag.Flag) {
			if flag.Name == f.name {
				s.Flags[f.key] = config.Flag{Name: f.name, Value: flagText(flag.Value)}
			}
		})
	}
	return s
}

func (p *process) newServe() *cobra.Command {
	var file string
	c := &cobra.Command{
		Use:   "serve",
		Short: "Run the server: journal, projector and HTTP API",
		Long: "Run the server: journal, projector and HTTP API. By default the journal is in\n" +
			"./data, on a NATS server in this process, and the API listens on 127.0.0.1:8086.\n\n" +
			"SIGHUP and POST /-/reload read the configuration again. SIGTERM stops the server,\n" +
			"and the exit code is 0.",
		Example: "  journald serve\n  journald serve --observe kubernetes\n" +
			"  journald serve --config journald.yaml\n" +
			"  journald serve --data /var/lib/leader-journald --nats-listen 127.0.0.1:4222",
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			sources := p.configSources(c, file)
			for {
				effective, err := config.Load(sources)
				if err != nil {
					return fmt.Errorf("invalid configuration: %w", err)
				}
				if err = p.serve(c.Context(), sources, effective); !errors.Is(err, errJoinsCluster) {
					return p.logFailure(c.Context(), effective.Log, err)
				}
			}
		},
	}
	addConfigFlags(c, &file)
	return c
}

// stopTimeout is the maximum time for each step when the server stops.
const stopTimeout = 15 * time.Second

// serve runs a journald server until ctx ends or one of its parts fails.
//
// It listens before it opens the journal, which can take long while a NATS
// cluster forms. In the meantime a startup handler answers health probes, so
// that Kubernetes does not restart the process, and holds back other requests.
func (p *process) serve(
	ctx context.Context, sources config.Sources, effective *config.Effective,
) (err error) {
	level := new(slog.LevelVar)
	logger := p.newLogger(effective.Log, level)
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", effective.Listen)
	if err != nil {
		return listenError(effective.Listen, err)
	}

	logWarnings(ctx, logger, effective)
	n := &node{
		process:   p,
		logger:    logger,
		level:     level,
		sources:   sources,
		effective: effective,
		listener:  listener,

		credentials: map[string]func() error{},
	}
	defer func() { err = errors.Join(err, n.close(ctx)) }()

	if err := errors.Join(n.enableTLS(), n.openAuthenticators()); err != nil {
		return err
	}
	n.watchClientTLS()
	if n.startup, err = server.NewStartup(listener); err != nil {
		return err
	}
	if err := n.open(ctx); err != nil {
		return err
	}

	if err := n.startup.HandOver(n.server.Handler()); err != nil {
		return err
	}
	p.printWelcome(ctx, n)
	return n.run(ctx)
}

// logWarnings logs the settings that have no effect, or an unexpected one.
func logWarnings(ctx context.Context, logger *slog.Logger, effective *config.Effective) {
	for _, problem := range slices.Concat(effective.Refused(), effective.Warnings()) {
		logger.WarnContext(ctx, "a setting has no effect, or another one than expected",
			"from", problem.From, "key", problem.Key, "problem", problem.Text)
	}
}

// printWelcome prints the address, and some commands to try. A log in JSON gets
// only the addresses, as a record.
func (p *process) printWelcome(ctx context.Context, n *node) {
	url := "http://" + n.listener.Addr().String()
	if n.effective.TLS.Cert != "" {
		url = "https://" + n.listener.Addr().String()
	}
	natsURL := redact.Servers(n.log.ClientURL())
	if n.effective.Log.Format == "json" {
		n.logger.InfoContext(ctx, "listening", "url", url, "nats", natsURL)
		return
	}

	command := n.exampleCommand(url)
	fmt.Fprintf(p.err, "journald listens on %s, with the journal %s.\n", url, n.location())
	fmt.Fprintln(p.err, "Try this in another terminal:")

	// Records are never deleted, so a journal of real elections gets no examples.
	if len(n.effective.Groups) == 0 && len(n.effective.Observe.Sources) == 0 {
		fmt.Fprintf(p.err, "  %[1]s publish grant demo/web candidate=web-1 session=S1\n"+
			"  %[1]s publish confirm demo/web candidate=web-1 session=S1 address=http://web-1:8080\n", command)
	}
	fmt.Fprintf(p.err, "  %s get leaders\n", command)
	if tokens := n.effective.Auth.Tokens; tokens != "" {
		fmt.Fprintf(p.err, "For a name in auth.rules, `%s token create NAME --file %s > NAME.token` makes the token.\n",
			os.Args[0], shellWord(tokens))
	}
	if natsURL != "" {
		fmt.Fprintf(p.err, "NATS clients: %s\n", natsURL)
	}
}

// exampleCommand returns the program with the flags that reach this server at url.
// The server's own certificate serves as the CA.
func (n *node) exampleCommand(url string) string {
	c, command := n.effective, os.Args[0]
	if n.tls != nil {
		url = "https://" + addressInCertificate(n.listener.Addr().String(), n.tls.Certificate().Leaf)
	}
	if url != "http://127.0.0.1:8086" {
		command += " --server " + url
	}
	if n.tls != nil {
		command += " --ca-file " + shellWord(c.TLS.Cert)
	}

	switch {
	case c.Auth.Tokens == "" && c.TLS.ClientCA != "":
		command += " --cert-file NAME.crt --key-file NAME.key"
	case c.HasIdentities():
		command += " --token-file NAME.token"
	}
	return command
}

// addressInCertificate replaces the host of an address by a name of the
// certificate, unless the certificate is valid for it.
func addressInCertificate(address string, certificate *x509.Certificate) string {
	host, port, err := net.SplitHostPort(address)
	if err != nil || certificate == nil || certificate.VerifyHostname(host) == nil {
		return address
	}
	names := slices.DeleteFunc(slices.Clone(certificate.DNSNames), func(name string) bool { return strings.Contains(name, "*") })
	for _, ip := range certificate.IPAddresses {
		names = append(names, ip.String())
	}
	return net.JoinHostPort(cmp.Or(append(names, host)...), port)
}

// shellWord quotes a path if a shell would split or expand it.
func shellWord(path string) string {
	if !strings.ContainsAny(path, " \t'\"$&()*;<>?[]`|") {
		return path
	}
	return "'" + strings.ReplaceAll(path, "'", `'\''`) + "'"
}

// taskGroup runs goroutines that share their fate. Unlike in an errgroup, the
// context is canceled as soon as any task returns, even without an error, and
// the errors of all tasks are reported.
type taskGroup struct {
	ctx    context.Context
	cancel context.CancelCauseFunc
	tasks  sync.WaitGroup
	mu     sync.Mutex // guards errs while tasks are running
	errs   []error
}

func newTaskGroup(ctx context.Context) *taskGroup {
	g := &taskGroup{}
	g.ctx, g.cancel = context.WithCancelCause(ctx)
	return g
}

// start runs a task in a new goroutine. Its error is prefixed with failure.
func (g *taskGroup) start(failure string, run func(context.Context) error) {
	g.tasks.Go(func() {
		err := run(g.ctx)
		if err != nil {
			g.mu.Lock()
			g.errs = append(g.errs, fmt.Errorf("%s: %w", failure, err))
			g.mu.Unlock()
		}
		g.cancel(err)
	})
}

// stop stops all tasks and returns their errors.
func (g *taskGroup) stop() error {
	g.cancel(nil)
	return g.wait()
}

// wait waits for all tasks and returns their errors.
func (g *taskGroup) wait() error {
	g.tasks.Wait()
	g.cancel(nil)
	return errors.Join(g.errs...)
}

// listenError adds advice to the error of listening on address.
func listenError(address string, err error) error {
	const inUseOnWindows = syscall.Errno(10048) // WSAEADDRINUSE

	advice := "--listen sets another address"
	if errors.Is(err, syscall.EADDRINUSE) || errors.Is(err, inUseOnWindows) {
		advice = "is another journald running? " + advice
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = op.Err // without a second copy of the address
	}
	return usageError(fmt.Errorf("listen on %s: %w; %s", address, err, advice))
}
