package agent

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/leadership-journal/journald/internal/lib/httpprobe"
	"github.com/leadership-journal/journald/internal/lib/network"
	"github.com/leadership-journal/journald/internal/lib/program"
	"github.com/leadership-journal/journald/journal"
)

// programRole is what a program says about itself.
type programRole string

const (
	roleUnknown programRole = "not known"
	roleLeader  programRole = "leader"
	roleStandby programRole = "standby"
	roleDown    programRole = "down"
)

// roleAnswer is the outcome of one question.
type roleAnswer struct {
	role programRole
	text string        // what a leader has printed or sent
	lock *journal.Lock // with the revision in that text, or nil
	err  error         // why the program is down, or its role not known
	why  string        // the answer that makes it a standby, for the log

	hangs bool // the question has timed out
}

// roleProbe asks a program whether it leads. docs/guides/report-a-role.md has the meaning of each outcome.
type roleProbe struct {
	ask              func(context.Context) roleAnswer
	revision         *regexp.Regexp // may be nil
	period, deadline time.Duration
}

// run asks once. A yes that lacks its revision is no answer, since the journal could not order it among the others.
func (p *roleProbe) run(ctx context.Context) roleAnswer {
	ctx, cancel := context.WithTimeout(ctx, p.deadline)
	defer cancel()
	a := p.ask(ctx)
	if ctx.Err() != nil { // on Windows a killed program exits with 1
		return roleAnswer{role: roleUnknown, hangs: true, err: fmt.Errorf("it has not answered within %s", p.deadline)}
	}
	if a.role != roleLeader || p.revision == nil {
		return a
	}
	if match := p.revision.FindStringSubmatch(a.text); match != nil {
		if revision, err := strconv.ParseUint(match[1], 10, 64); err == nil {
			a.lock = &journal.Lock{Kind: journal.RoleLock, Revision: revision}
			return a
		}
	}
	return roleAnswer{role: roleUnknown, err: errors.New("it says that it leads, but role.revision finds no number in its answer")}
}

// The exit codes of a command that says no.
const (
	exitStandby = 1
	exitDown    = 2
)

func askCommand(p program.Program) func(context.Context) roleAnswer {
	return func(ctx context.Context) roleAnswer {
		text, err := p.Output(ctx)
		switch exit, hasExited := errors.AsType[*exec.ExitError](err); {
		case err == nil:
			return roleAnswer{role: roleLeader, text: text}
		case hasExited && exit.ExitCode() == exitStandby:
			return roleAnswer{role: roleStandby, why: err.Error()}
		case hasExited && exit.ExitCode() == exitDown:
			return roleAnswer{role: roleDown, err: err}
		}
		return roleAnswer{role: roleUnknown, err: err}
	}
}

// askServer takes any other status than the expected one for a standby's, since programs
// use 404, 429, 503 and a redirect to the leader for that. Only those of a failed request say nothing.
func askServer(client *httpprobe.Client, s *Settings) func(context.Context) roleAnswer {
	failures := []int{
		http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden, http.StatusRequestTimeout,
		http.StatusInternalServerError, http.StatusBadGateway, http.StatusGatewayTimeout,
	}
	return func(ctx context.Context) roleAnswer {
		switch response, err := client.Ask(ctx, s.Method, s.URL); {
		case isRefused(err):
			return roleAnswer{role: roleDown, err: err}
		case err != nil:
			return roleAnswer{role: roleUnknown, err: err}
		case response.Has(s.Status) && strings.Contains(response.Body, s.Contains):
			return roleAnswer{role: roleLeader, text: response.Body}
		case response.Has(s.Status) && response.IsCut:
			return roleAnswer{role: roleUnknown, err: fmt.Errorf("the answer of %s is too long to be searched", response.Host)}
		case slices.Contains(failures, response.Code):
			return roleAnswer{role: roleUnknown, err: fmt.Errorf("%s answers %s", response.Host, response.Status)}
		case response.Detour != "":
			return roleAnswer{role: roleUnknown, err: fmt.Errorf("%s redirects to %s; set role.settings.url to the page that has the answer",
				response.Host, response.Detour)}
		case response.Has(s.Status):
			return roleAnswer{role: roleStandby, why: fmt.Sprintf("the answer of %s does not contain %q", response.Host, s.Contains)}
		default:
			return roleAnswer{role: roleStandby, why: response.Host + " answers " + response.Status}
		}
	}
}

// askPort is for a program that listens only while it leads.
func askPort(address string) func(context.Context) roleAnswer {
	return func(ctx context.Context) roleAnswer {
		conn, err := network.Via(new(net.Dialer)).DialContext(ctx, "tcp", address)
		if err == nil {
			err = conn.Close()
		}
		switch {
		case err == nil:
			return roleAnswer{role: roleLeader}
		case isRefused(err):
			return roleAnswer{role: roleStandby, why: err.Error()}
		}
		return roleAnswer{role: roleUnknown, err: err}
	}
}

func isRefused(err error) bool {
	const onWindows = syscall.Errno(10061) // WSAECONNREFUSED
	return errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, onWindows)
}
