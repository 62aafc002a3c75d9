package setup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/lib/redact"
	"github.com/leadership-journal/journald/internal/lib/retry"
	"github.com/leadership-journal/journald/internal/lib/upgrade"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// runningJournal is what a server tells anybody about its journal. A field is 0 if the server does not tell it.
type runningJournal struct {
	copies      int // those that are away count too
	viewVersion int // it rises with the version of the rules that the journal follows
}

// hasOldRules compares the view with an empty one that follows the oldest rules by which this program decides.
func (j *runningJournal) hasOldRules() bool {
	oldest := view.New()
	oldest.Apply(&journal.Record{Sequence: 1, Event: journal.Event{
		Source: journal.RoleProjector.Source("oldest"), Group: "_", Data: &journal.Takeover{Rules: upgrade.Oldest},
	}})
	return j.viewVersion != 0 && j.viewVersion < view.HashVersion(oldest.Hash())
}

// checkRunningJournal refuses a journal that this program must not join, and fewer replicas than it has copies.
// If no server answers it only warns, because the configuration may be the repair.
func checkRunningJournal(ctx context.Context, warnings io.Writer, remote *cli.Remote, nats *config.NATS) error {
	servers, err := cli.SplitServers(remote.Server)
	if err != nil {
		return err
	}
	isEmbedded := nats.URL == ""
	running, err := awaitJournal(ctx, servers, remote.Timeout, isEmbedded)
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case running.hasOldRules():
		return conflict("the running journal follows older rules than those of %s. This version would change them at once, without "+
			"waiting for the other instances and with no way back: first upgrade all instances to %[1]s, and run %s",
			upgrade.Needs(upgrade.Oldest), upgrade.Command)
	case isEmbedded && nats.Replicas < running.copies:
		return conflict("replicas can't be lowered from %d to %d, since a cluster can't shrink: "+
			"keep %[1]d, or export the journal and import it into a new installation", running.copies, nats.Replicas)
	case err == nil:
		return nil
	}

	if running.viewVersion == 0 {
		fmt.Fprintln(warnings, "Warning: this version is not compared with the rules of the running journal.")
	}
	if isEmbedded && running.copies == 0 {
		fmt.Fprintln(warnings, "Warning: nats.replicas is not compared with the running journal.")
	}
	fmt.Fprintln(warnings, err)
	return nil
}

func conflict(format string, args ...any) error {
	return &cli.ExitError{Code: cli.ExitConflict, Err: fmt.Errorf(format, args...)}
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
			if known.hasOldRules() || known.copies != 0 || !needsCopies {
				return known, nil
			}
			failures[i] = fmt.Errorf("%s does not tell the number of copies", redact.URLs(server))
		}
	}
	return known, errors.Join(errors.Join(failures...), context.Cause(ctx))
}

// currentView matches the checks of a server whose view has caught up. Every release prints these two lines.
var currentView = regexp.MustCompile(`(?ms)^\[\+\] fold: .*\n\[\+\] view: sequence [1-9]\d*, viewHash (\S+)`)

// read adds what a server tells, and fails unless that includes the version of its view.
// The hook has no identity, so /v1/status is closed to it.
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
	match := currentView.FindSubmatch(checks)
	if match == nil {
		return fmt.Errorf("%s answers %s, without a current view", request.URL.Redacted(), response.Status)
	}
	j.viewVersion = view.HashVersion(string(match[1]))
	return nil
}
