// Package journaldtest runs a whole journald inside a test, as net/http/httptest
// runs an HTTP server:
//
//	func TestBilling(t *testing.T) {
//		server := journaldtest.NewServer(t, "groups: [{name: shop, policy: {election: managed}}]")
//		// Give server.URL or server.NATSURL to the code under test.
//	}
//
// It is the server of "journald serve", with its journal, projector and API, and
// needs nothing installed. Servers share nothing, so tests may run in parallel.
package journaldtest

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/leadership-journal/journald/internal/backends"
	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/node"
)

const (
	freePort     = "127.0.0.1:0"
	maxStore     = 256 << 20
	startTimeout = time.Minute
)

// Server is a running journald.
type Server struct {
	URL     string // of the HTTP API, such as http://127.0.0.1:40123
	NATSURL string // for NATS clients, such as nats://127.0.0.1:40124

	stop func()
}

// NewServer starts a journald, and returns when it is active and has recorded
// the policies of its groups. It logs to the test's output, and stops with the
// test. If it can't start, the test fails.
//
// The configuration is the text of a configuration file, and may be empty. Free
// loopback ports and a temporary directory replace its listen, nats.listen and
// data, and JOURNALD_ variables are ignored. Its targets are real: one in
// Kubernetes uses your own kubeconfig unless kubernetes.kubeconfig is set.
func NewServer(tb testing.TB, configuration string) *Server {
	tb.Helper()
	// The test's context ends before its cleanups, which may still need the server.
	n, err := open(context.WithoutCancel(tb.Context()), tb, configuration)
	if err != nil {
		tb.Fatalf("start journald: %v", err)
	}

	s := &Server{URL: "http://" + n.Address(), NATSURL: n.Log.ClientURL()}
	if n.Certificate() != nil {
		s.URL = "https://" + n.Address()
	}
	s.stop = sync.OnceFunc(func() {
		if err := n.Close(); err != nil {
			tb.Errorf("journald has failed: %v", err)
		}
	})
	tb.Cleanup(s.Close)

	ctx, cancel := context.WithTimeout(tb.Context(), startTimeout)
	defer cancel()
	if err := n.WaitUntilActive(ctx); err != nil {
		tb.Fatalf("start journald: %v; see its log", err)
	}
	return s
}

// Close stops the server before the test ends, for example to test an outage.
func (s *Server) Close() { s.stop() }

func open(ctx context.Context, tb testing.TB, configuration string) (*node.Node, error) {
	settings, err := load(tb.TempDir(), configuration)
	if err != nil {
		return nil, err
	}
	settings.NATS.AssumeSync = !settings.NATS.Embedded // a test's journal need not outlast a power failure
	var level slog.Level
	if err := level.UnmarshalText([]byte(settings.Log.Level)); err != nil {
		return nil, fmt.Errorf("log.level: %w", err)
	}
	logger := slog.New(slog.NewTextHandler(tb.Output(), &slog.HandlerOptions{Level: level}))
	return node.Open(ctx, node.Config{Settings: settings, Logger: logger})
}

func load(dir, configuration string) (*config.Effective, error) {
	file := filepath.Join(dir, "journald.yaml")
	if err := os.WriteFile(file, []byte(configuration), 0o600); err != nil {
		return nil, fmt.Errorf("write the configuration: %w", err)
	}
	settings, err := config.Load(backends.WithChecks(config.Sources{File: file, Flags: map[string]config.Flag{
		"listen": {Name: "listen", Value: freePort},
		"data":   {Name: "data", Value: filepath.Join(dir, "data")},
	}}))
	if err != nil {
		return nil, fmt.Errorf("invalid configuration: %w", err)
	}
	if nats := &settings.NATS; nats.Embedded {
		nats.Listen = freePort
		if nats.MaxStore == 0 && nats.MaxBytes == 0 {
			nats.MaxStore = maxStore
		}
	}
	return settings, nil
}
