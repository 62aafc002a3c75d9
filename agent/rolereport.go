package agent

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/health"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/errtext"
	"github.com/leadership-journal/journald/internal/lib/sleep"
)

// lockClient is a client of journald's HTTP API.
type lockClient interface {
	ReportLock(ctx context.Context, component string, report *api.LockReport) (*api.LockResult, error)
	Resign(ctx context.Context, component string, resignation *api.Resignation) error
}

// roleReporter asks a program for its role, and reports each answer on the route lock. It runs the
// loop of docs/guides/report-a-lock.md, and needs to abandon no request, since only the next answer can be news.
//
// It speaks for the program and not for itself. So it does not resign
// for a leader, and after its start it goes on with the incarnation and the session that the journal has.
type roleReporter struct {
	*Agent
	client    lockClient
	component string
	standing  atomic.Pointer[client.Standing]
	checks    roleChecks
	hooks     roleHooks

	report     api.LockReport // the last one, with the cursor for the next
	role       programRole
	lastRemark string // in the log
}

// reportRole is [Agent.Run] for a configuration with the key role.
func (a *Agent) reportRole(ctx context.Context) error {
	checks, err := health.New(a.opts.Checks...)
	if err != nil {
		return err
	}
	host, err := os.Hostname()
	if err != nil {
		return fmt.Errorf("read the name of the host: %w", err)
	}
	lock, isHTTP := a.opts.Client.(lockClient)
	if !isHTTP {
		return errors.New("role needs the client that client.Open returns for an HTTP URL")
	}
	r := &roleReporter{Agent: a, client: lock, component: a.opts.Components[0], hooks: roleHooks{Agent: a}}
	r.checks.byName = map[string]checkState{}
	r.report = api.LockReport{Candidate: a.opts.Name, Address: a.opts.Address, Host: cmp.Or(os.Getenv("NODE_NAME"), host)}

	var tasks sync.WaitGroup
	defer tasks.Wait()
	running, fail := context.WithCancelCause(ctx)
	defer r.hooks.stop()
	defer fail(nil)
	hasStanding := make(chan struct{})
	tasks.Go(func() { fail(r.followStanding(running, hasStanding)) })
	select {
	case <-hasStanding:
		tasks.Go(func() {
			checks.Run(running, func(run health.Result) { r.checks.add(run, &r.standing.Load().Policy.Health) })
		})
		r.resume()
		fail(r.loop(running))
	case <-running.Done():
	}
	if ctx.Err() == nil {
		return context.Cause(running)
	}
	r.resignIfStandby(context.WithoutCancel(ctx))
	return nil
}

// followStanding keeps the group's policy up to date, and closes first once it is known. A managed
// group does not end the agent, since its reports keep journald from electing beside the program.
func (r *roleReporter) followStanding(ctx context.Context, first chan<- struct{}) error {
	return r.opts.Client.Follow(ctx, r.opts.Name, func(s client.Standing) error {
		if r.standing.Swap(&s) == nil {
			close(first)
		}
		return nil
	})
}

// resume takes up the incarnation and the term that the last agent of this program has left. A
// mark in the incarnation tells that agent from one on another host that has the same name by mistake.
func (r *roleReporter) resume() {
	withoutCount := func(id string) string { id, _, _ = strings.Cut(id, "~"); return id } // journald numbers those that return
	s, mark := r.standing.Load(), fmt.Sprintf("%.6x-", sha256.Sum256([]byte(r.report.Host+" "+r.report.Address)))
	if !s.Joined || !strings.HasPrefix(s.Incarnation, mark) {
		r.report.Incarnation = mark + uuid.NewString()
		return
	}
	r.report.Incarnation = withoutCount(s.Incarnation)
	for _, t := range s.Terms {
		if t.Component == r.component && !t.Released {
			r.report.Session = withoutCount(t.Session)
		}
	}
}

func (r *roleReporter) loop(ctx context.Context) error {
	for {
		next := time.Now().Add(r.opts.role.period)
		answer := r.opts.role.run(ctx)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if r.logRole(&answer); r.prepareReport(&answer) {
			pause, err := r.send(ctx, time.Until(next))
			if err != nil {
				return err
			}
			if due := time.Now().Add(pause); due.Before(next) {
				next = due
			}
		}
		sleep.For(ctx, time.Until(next))
	}
}

func (r *roleReporter) logRole(a *roleAnswer) {
	switch {
	case a.role == r.role:
	case a.err != nil:
		r.logger.Warn("the program's role has changed", "role", a.role, "error", a.err)
	case a.role == roleStandby:
		r.logger.Info("the program's role has changed", "role", a.role, "because", a.why)
	default:
		r.logger.Info("the program's role has changed", "role", a.role)
	}
	r.role = a.role
}

// prepareReport returns false if there is nothing to vouch for.
func (r *roleReporter) prepareReport(a *roleAnswer) bool {
	report := &r.report
	switch {
	case a.role == roleUnknown && report.Session != "":
		return false // a report with the session would vouch for it, and one without would end its term
	case a.role == roleLeader:
		if report.Session == "" || (report.Lock != nil && report.Lock.Revision != a.lock.Revision) {
			report.Session = uuid.NewString()
		}
		report.Lock, report.Reason = a.lock, ""
	case report.Session != "":
		if report.Session, report.Lock = "", nil; a.role == roleStandby {
			report.Reason = "released"
		}
	}

	report.Unhealthy = r.checks.fault(a.role == roleLeader)
	if a.err != nil {
		report.Unhealthy = "its program gives no usable answer: " + errtext.Reason(a.err)
	}
	return true
}

// send sends the report and follows its orders. It returns the longest pause before the next, and an error if a retry is futile.
func (r *roleReporter) send(ctx context.Context, wait time.Duration) (pause time.Duration, _ error) {
	r.report.WaitMs = max(wait, 0).Milliseconds()
	r.report.Serial = max(r.report.Serial+1, uint64(time.Now().UnixMilli())) //nolint:gosec // it also rises from one agent to the next
	answer, err := r.client.ReportLock(ctx, r.component, &r.report)
	switch {
	case ctx.Err() != nil:
		return 0, context.Cause(ctx)
	case client.IsPermanent(err):
		return 0, err
	case err != nil:
		r.remark("journald has not taken the report, so it may show an outdated leader: " + err.Error())
		r.hooks.follow(ctx, r.component, &r.report, &api.LockResult{StepDown: r.hooks.isYielding(r.report.Session)})
		return time.Duration(r.standing.Load().Policy.Lease.RenewEvery), nil //nolint:nilerr // the next report is the retry
	case answer.Doubted:
		r.remark("another program also says that it leads: " + answer.Reason)
	default:
		r.remark(answer.Warning)
	}
	r.report.Cursor = answer.Cursor
	r.hooks.follow(ctx, r.component, &r.report, answer)
	return time.Duration(answer.AskAgainInMs) * time.Millisecond, nil
}

// remark logs a problem with a report, unless it is empty or the same as the last.
func (r *roleReporter) remark(problem string) {
	if problem != "" && problem != r.lastRemark {
		r.logger.Warn("the report of the role has a problem", "problem", problem)
	}
	r.lastRemark = problem
}

// resignIfStandby is called when the agent stops. Without it, a standby would be offered the lead until it has missed its reports.
func (r *roleReporter) resignIfStandby(ctx context.Context) {
	if r.report.Session != "" || r.report.Cursor == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, r.opts.StopWithin)
	defer cancel()
	if err := r.client.Resign(ctx, r.component, &api.Resignation{Candidate: r.opts.Name, Incarnation: r.report.Incarnation}); err != nil {
		r.logger.Warn("journald was not told that this standby has left", "error", err)
	}
}
