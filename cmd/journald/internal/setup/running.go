package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/redact"
	"github.com/leadership-journal/journald/internal/lib/retry"
	"github.com/leadership-journal/journald/view"
)

// runningJournal is what /readyz tells anybody about a journal. A field is zero if no server has told it.
type runningJournal struct {
	server          string // the one that has told the rules
	rules           int    // the newest version that a takeover has stated
	copies          int    // those that are away count too
	bytes, maxBytes int64
}

// ownServer is the value of --server that stands for the configuration's own listen address.
const ownServer = "self"

// serversToAsk returns the URLs for a value of --server.
func serversToAsk(flag, listen string) ([]string, error) {
	if flag != ownServer {
		return cli.SplitServers(flag)
	}
	host, port, err := net.SplitHostPort(listen)
	if err != nil {
		return nil, fmt.Errorf("read the listen address: %w", err)
	}
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}
	address := net.JoinHostPort(host, port)
	return []string{"https://" + address, "http://" + address}, nil // the change may turn TLS on or off
}

// awaitJournal asks until the answers suffice, which they don't while a server catches up or the members elect a leader.
// With an error it returns what it has learned.
func awaitJournal(ctx context.Context, servers []string, timeout time.Duration, needsCopies bool) (known runningJournal, _ error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	// The new configuration need not have the CA of the running servers, and a forged answer can only refuse it.
	client := &http.Client{Transport: probeTransport(), Timeout: timeout / time.Duration(len(servers)+1)}

	failures := make([]error, len(servers))
	for range retry.Backoff(ctx, 250*time.Millisecond, time.Second) {
		for i, server := range servers {
			if failures[i] = known.read(ctx, client, server); failures[i] != nil {
				continue
			}
			if known.copies != 0 || !needsCopies || known.checkRules() != nil {
				return known, nil
			}
			failures[i] = fmt.Errorf("%s does not tell the number of copies", redact.URLs(server))
		}
	}
	return known, cmp.Or(errors.Join(failures...), context.Cause(ctx))
}

// Every release prints these lines of /readyz?verbose, and the next one reads them.
var (
	currentView = regexp.MustCompile(`(?ms)^\[\+\] fold: .*\n\[\+\] view: sequence [1-9]\d*, viewHash (\S+)`)
	journalSize = regexp.MustCompile(`(?m)^\[.\] log: newest record \d+, (\d{1,18}) of (\d{1,18}) bytes`)
)

// read adds what a server tells, and fails unless that includes the rules.
func (j *runningJournal) read(ctx context.Context, client *http.Client, server string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimRight(server, "/")+"/readyz?verbose", nil)
	if err != nil {
		return err
	}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if copies, err := strconv.Atoi(response.Header.Get(api.CopiesHeader)); err == nil {
		j.copies = copies
	}
	checks, err := io.ReadAll(io.LimitReader(response.Body, 1<<20))
	if err != nil {
		return fmt.Errorf("read the answer of %s: %w", request.URL.Redacted(), err)
	}
	if size := journalSize.FindSubmatch(checks); size != nil { // its numbers fit
		j.bytes, _ = strconv.ParseInt(string(size[1]), 10, 64)
		j.maxBytes, _ = strconv.ParseInt(string(size[2]), 10, 64)
	}
	hash := currentView.FindSubmatch(checks)
	switch {
	case hash != nil:
	case response.StatusCode/100 == 4:
		return fmt.Errorf("%s answers %s: check the path, and whether it needs https://", request.URL.Redacted(), response.Status)
	default:
		return fmt.Errorf("%s answers %s, and has not caught up with its journal", request.URL.Redacted(), response.Status)
	}
	j.server, j.rules = server, view.RulesOfHash(string(hash[1]))
	return nil
}
