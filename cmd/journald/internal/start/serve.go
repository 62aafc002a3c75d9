package start

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/cmd/journald/internal/laststart"
	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/lib/redact"
	"github.com/leadership-journal/journald/internal/lib/shell"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/internal/node"
)

func newServe(p *cli.Process) *cobra.Command {
	var file string
	c := &cobra.Command{
		Use:   "serve",
		Short: "Run the server: journal, projector and HTTP API",
		Long: "Run the server: journal, projector and HTTP API. By default the journal is in\n" +
			"./data, on a NATS server in this process, and the API listens on 127.0.0.1:8086.\n" +
			"Without --config it reads the file of the data directory's last start, if any.\n\n" +
			"SIGHUP and POST /-/reload read the configuration again. SIGTERM stops the server,\n" +
			"and the exit code is 0.",
		Example: "  journald serve\n  journald serve --observe kubernetes\n" +
			"  journald serve --config journald.yaml\n" +
			"  journald serve --data /var/lib/leader-journald --nats-listen 127.0.0.1:4222",
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			return serve(c.Context(), p, p.ConfigSources(c, file))
		},
	}
	cli.AddConfigFlags(c, &file)
	return c
}

// reopenWait is the pause before a journald that has lost its connection for good starts again.
const reopenWait = time.Second

// serve runs a journald, and starts it again within this process if it has joined a
// cluster, or the NATS client has closed its connection.
func serve(ctx context.Context, p *cli.Process, sources config.Sources) error {
	for awaitsNATS := false; ; {
		sources, effective, err := laststart.Load(ctx, p, sources)
		if err != nil {
			return err
		}
		hasRun, err := runServer(ctx, p, sources, effective)
		// What has closed the connection, such as a low max_payload, may also prevent the next start.
		awaitsNATS = errors.Is(err, natsconn.ErrClosed) || (awaitsNATS && !hasRun && !effective.NATS.Embedded)
		switch {
		case errors.Is(err, node.ErrJoinsCluster):
		case awaitsNATS && ctx.Err() == nil:
			p.NewLogger(effective.Log, new(slog.LevelVar)).ErrorContext(ctx, "journald starts again", "error", err)
			if !sleep.For(ctx, reopenWait) {
				return nil
			}
		default:
			return p.LogFailure(ctx, effective.Log, err)
		}
	}
}

// runServer runs a journald until ctx ends or one of its parts fails.
func runServer(ctx context.Context, p *cli.Process, sources config.Sources, effective *config.Effective) (hasRun bool, _ error) {
	c := node.Config{Settings: effective, Sources: sources, Level: new(slog.LevelVar), Reloads: p.Hangups, SealInterval: p.SealInterval}
	c.Logger = p.NewLogger(effective.Log, c.Level)
	c.WithoutFile = sources.File == ""
	c.Version, c.Revision = p.Version, p.Revision
	notes := laststart.NotesOf(p, effective)
	c.MayHavePredecessor = notes.MayHavePredecessor
	c.Ready = func(n *node.Node) {
		if err := errors.Join(notes.Write(n.Address(), sources), laststart.NoteConfigFile(sources, effective)); err != nil {
			c.Logger.WarnContext(ctx, "a slip at the next start may go unnoticed", "error", err)
		}
		printWelcome(ctx, p, n, effective, c.Logger)
	}
	if p.IsMain {
		c.Environment = p.Env
	}
	n, err := node.Open(ctx, c)
	if err != nil {
		return false, err
	}
	return true, n.Wait()
}

// printWelcome prints the address, and some commands to try. A log in JSON gets
// only the addresses, as a record.
func printWelcome(ctx context.Context, p *cli.Process, n *node.Node, c *config.Effective, logger *slog.Logger) {
	url := "http://" + n.Address()
	if c.TLS.Cert != "" {
		url = "https://" + n.Address()
	}
	natsURL := redact.Servers(n.Log.ClientURL())
	if c.Log.Format == "json" {
		logger.InfoContext(ctx, "listening", "url", url, "nats", natsURL)
		return
	}

	command, location := exampleCommand(n, c, url), "on other NATS servers"
	if c.NATS.Embedded {
		location = "in " + c.Data
	}
	fmt.Fprintf(p.Err, "journald listens on %s, with the journal %s.\n", url, location)
	fmt.Fprintln(p.Err, "Try this in another terminal:")

	// Records are never deleted, so a journal of real elections gets no examples.
	if len(c.Groups) == 0 && len(c.Observe.Sources) == 0 {
		fmt.Fprintf(p.Err, "  %[1]s publish grant demo/web candidate=web-1 session=S1 lock.kind=lease lock.revision=1\n"+
			"  %[1]s publish confirm demo/web candidate=web-1 session=S1 address=http://web-1:8080\n", command)
	}
	fmt.Fprintf(p.Err, "  %s get leaders\n", command)
	if tokens := c.Auth.Tokens; tokens != "" {
		fmt.Fprintf(p.Err, "For a name in auth.rules, `%s token create NAME --file %s > NAME.token` makes the token.\n",
			pathWord(os.Args[0]), pathWord(tokens))
	}
	if natsURL != "" {
		fmt.Fprintf(p.Err, "NATS clients: %s\n", natsURL)
	}
}

// exampleCommand returns the program with the flags that reach this server at url.
// The server's own certificate serves as the CA.
func exampleCommand(n *node.Node, c *config.Effective, url string) string {
	command, certificate := pathWord(os.Args[0]), n.Certificate()
	if certificate != nil {
		url = "https://" + AddressInCertificate(n.Address(), certificate.Leaf)
	}
	if url != "http://127.0.0.1:8086" {
		command += " --server " + shell.Word(url)
	}
	if certificate != nil {
		command += " --ca-file " + pathWord(c.TLS.Cert)
	}

	switch {
	case c.Auth.Tokens == "" && c.TLS.ClientCA != "":
		command += " --cert-file NAME.crt --key-file NAME.key"
	case c.HasIdentities():
		command += " --token-file NAME.token"
	}
	return command
}

// AddressInCertificate replaces the host of an address by a name of the
// certificate, unless the certificate is valid for it.
func AddressInCertificate(address string, certificate *x509.Certificate) string {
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

// pathWord returns a path as a word of a command. Slashes need no quotes, and Windows accepts them.
func pathWord(path string) string { return shell.Word(filepath.ToSlash(path)) }
