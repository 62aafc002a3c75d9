package setup

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/retry"
)

// checkReplicas refuses fewer replicas than the running journal has copies. If no server
// tells their number it only warns, because the configuration may be the repair.
func checkReplicas(ctx context.Context, warnings io.Writer, remote *cli.Remote, replicas int) error {
	copies, err := awaitCopies(ctx, strings.Split(remote.Server, ","), remote.Timeout)
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err != nil:
		fmt.Fprintf(warnings, "Warning: nats.replicas is not compared with the running journal:\n%v\n", err)
	case replicas < copies:
		return fmt.Errorf("replicas can't be lowered from %d to %d, since a cluster can't shrink: "+
			"keep %[1]d, or export the journal and import it into a new installation", copies, replicas)
	}
	return nil
}

// awaitCopies asks until a server knows the number, which none does while the members elect a leader.
func awaitCopies(ctx context.Context, servers []string, timeout time.Duration) (int, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	// Like a kubelet's probe, the request has no credentials and accepts any certificate. The new
	// configuration need not have the CA of the running servers, and a forged answer can only refuse it.
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true} //nolint:gosec // see above
	client := &http.Client{Transport: transport, Timeout: timeout / time.Duration(len(servers)+1)}

	failures := make([]error, len(servers))
	for range retry.Backoff(ctx, 250*time.Millisecond, time.Second) {
		for i, server := range servers {
			copies, err := readCopies(ctx, client, strings.TrimSpace(server))
			if err == nil {
				return copies, nil
			}
			failures[i] = err
		}
	}
	return 0, errors.Join(errors.Join(failures...), context.Cause(ctx))
}

func readCopies(ctx context.Context, client *http.Client, server string) (int, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimRight(server, "/")+"/readyz", nil)
	if err != nil {
		return 0, err
	}
	response, err := client.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	copies, err := strconv.Atoi(response.Header.Get(api.CopiesHeader))
	if err != nil {
		return 0, fmt.Errorf("%s answers %s, without the number of copies", request.URL.Redacted(), response.Status)
	}
	return copies, nil
}
