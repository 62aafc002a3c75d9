package cli

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/lib/hung"
	"github.com/leadership-journal/journald/internal/lib/redact"
	"github.com/leadership-journal/journald/internal/lib/tokenfile"
)

// probeTimeout limits the wait for one server of a list.
const probeTimeout = 2 * time.Second

// chooseServer checks --server. Of a list it keeps the first server that is
// ready, or else the first that answers. All requests of a command go to that
// one, so its answers fit together, and no order is sent twice.
func (r *Remote) chooseServer(ctx context.Context) error {
	if r.servers == nil {
		var err error
		if r.servers, err = SplitServers(r.Server); err != nil {
			return err
		}
	}
	servers := r.servers
	r.Server = servers[0]
	if len(servers) == 1 {
		return nil
	}

	client, err := r.HTTPClient()
	if err != nil {
		return err
	}
	timeout := min(probeTimeout, r.Timeout/time.Duration(len(servers)+1))
	hasAnswer := false
	for _, server := range servers {
		switch status := Readiness(ctx, client, server, timeout); {
		case status == http.StatusOK:
			r.Server = server
			return nil
		case status != 0 && !hasAnswer:
			r.Server, hasAnswer = server, true
		}
	}
	return nil
}

// ChooseServerAgain makes the next request choose from the list again. No request
// may be under way.
func (r *Remote) ChooseServerAgain() { r.serverOnce = sync.Once{} }

// UnlessHung makes requests that only read. If their server hangs, it ends them, goes on to one of
// the list that answers, and returns [hung.ErrHung].
func (r *Remote) UnlessHung(ctx context.Context, read func(context.Context) error) error {
	if err := r.chooseServerOnce(ctx); err != nil {
		return err
	}
	client, err := r.HTTPClient()
	if err != nil {
		return err
	}
	list, answering := slices.Clone(r.servers), make(chan string, 1)
	servers := hung.Servers{
		Count:  len(list),
		Probe:  func(ctx context.Context, i int) bool { return Readiness(ctx, client, list[i], probeTimeout) != 0 },
		Prefer: func(i int) { answering <- list[i] },
	}
	guarded, _, stop := servers.Guard(ctx, slices.Index(list, r.Server))
	defer stop()
	err = read(guarded)
	if err == nil || !errors.Is(context.Cause(guarded), hung.ErrHung) {
		return err
	}
	r.Server = <-answering
	return hung.ErrHung
}

func (r *Remote) chooseServerOnce(ctx context.Context) error {
	r.serverOnce.Do(func() { r.serverErr = r.chooseServer(ctx) })
	return r.serverErr
}

// Readiness returns the status code of a server's /readyz, or 0 without an
// answer.
func Readiness(ctx context.Context, client *http.Client, server string, timeout time.Duration) int {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimRight(server, "/")+"/readyz", nil)
	if err != nil {
		return 0
	}
	response, err := client.Do(request)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	return response.StatusCode
}

// SplitServers returns the URLs in the value of --server, or a usage error.
func SplitServers(list string) ([]string, error) {
	servers := strings.Split(list, ",")
	for i := range servers {
		servers[i] = strings.TrimSpace(servers[i])
		if err := checkServer(servers[i]); err != nil {
			return nil, UsageError(err)
		}
	}
	return servers, nil
}

func checkServer(server string) error {
	base, err := url.Parse(server)
	if err != nil || base.Host == "" || base.Scheme != "http" && base.Scheme != "https" {
		return fmt.Errorf("--server %q is not a URL such as http://127.0.0.1:8086", redact.Servers(server))
	}
	if base.RawQuery != "" || base.Fragment != "" {
		return fmt.Errorf("--server %q has more than host, port and path; leave out what follows ? and #",
			redact.Servers(server))
	}
	return nil
}

// WithSchemes completes the servers of a list that are only HOST:PORT. They get https if a flag asks
// for TLS, or if a token would otherwise leave this host in the clear.
func (r *Remote) WithSchemes(list string) string {
	servers := strings.Split(list, ",")
	for i, server := range servers {
		server = strings.TrimSpace(server)
		host, port, err := net.SplitHostPort(server)
		if _, portErr := strconv.ParseUint(port, 10, 16); err != nil || portErr != nil || host == "" || strings.ContainsAny(host, "/@") {
			continue
		}
		hasToken := r.TokenFile != "" || tokenfile.Default() != ""
		isLocal := host == "localhost" || net.ParseIP(host).IsLoopback()
		if servers[i] = "http://" + server; r.CAFile+r.CertFile != "" || (hasToken && !isLocal) {
			servers[i] = "https://" + server
		}
	}
	return strings.Join(servers, ",")
}
