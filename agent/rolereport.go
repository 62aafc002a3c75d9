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
	"github.com/leadership-journal/journald/internal/lib/errtext"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/participant"
	"github.com/leadership-journal/journald/internal/wire/protocol"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// lockClient is a client of journald's HTTP API.
type lockClient interface {
	ReportLock(ctx context.Context, component string, report *protocol.LockReport) (*protocol.LockResult, error)
	Resign(ctx context.Context, component string, resignation *protocol.Resignation) error
}

// roleReporter asks a program for its role once in each period, and reports the last answer on the route lock as often as journald
// wants. It runs the loop of docs/guides/report-a-lock.md, and needs to abandon no request, since only the next answer can be news.
//
// It speaks for the program and not for itself. So it does not resign
// for a leader, and after its start it goes on with the incarnation and the session that the journal has.
// An outage of the program is therefore not recorded if it lies between a kill of the agent and a restart within staleAfter.
type roleReporter struct {
	*Agent
	client    lockClient
	component string
	standing  atomic.Pointer[client.Standing] // nil before the first
	checks    *participant.Checks
	contact   *participant.Contact
	hooks     roleHooks
	expiry    orderExpiry

	report     protocol.LockReport // the last one, with the cursor for the next
	result     protocol.LockResult // journald's last answer about the report's session
	isJoined   bool                // the journal has had this incarnation
	role       programRole
	lastRemark string // in the log
}

// retryReportAfter is the longest pause after a report that has failed.
const retryReportAfter = time.Second

// reportRole is [Agent.Run] for a configuration with the key role.
func (a *Agent) reportRole(ctx context.Context) error {
	runner, err := health.New(a.opts.Checks...)
	if err != nil {
		return err
	}
	r, err := a.newRoleReporter()
	if err != nil {
		return err
	}

	var tasks sync.WaitGroup
	defer tasks.Wait()
	running, fail := context.WithCancelCause(ctx)
	defer r.hooks.stop()
	defer fail(nil)
	hasStanding := make(chan struct{})
	tasks.Go(func() { fail(r.followStanding(running, hasStanding)) })
	if r.awaitStanding(running, hasStanding) {
		tasks.Go(func() { runner.Run(running, func(run health.Result) { r.checks.Add(run) }) })
		r.resume()
		fail(r.loop(running))
	}
	if ctx.Err() == nil {
		return context.Cause(running)
	}
	r.askOnceMore(context.WithoutCancel(ctx))
	r.resignIfStandby(context.WithoutCancel(ctx))
	return nil
}

func (a *Agent) newRoleReporter() (*roleReporter, error) {
	host, err := os.Hostname()
	if err != nil {
		return nil, fmt.Errorf("read the name of the host: %w", err)
	}
	lock, isHTTP := a.opts.Client.(lockClient)
	if !isHTTP {
		return nil, errors.New("role needs the client that client.Open returns for an HTTP URL")
	}
	component, start := a.opts.Components[0], time.Now()
	return &roleReporter{
		Agent: a, client: lock, component: component,
		checks:  participant.NewChecks(a.opts.Checks, a.logger),
		contact: participant.NewContact(func() time.Duration { return time.Since(start) }),
		hooks:   roleHooks{Agent: a, component: component},
		report: protocol.LockReport{
			Candidate: a.opts.Name, Address: a.opts.Address, Host: cmp.Or(os.Getenv("NODE_NAME"), host), CannotYield: a.opts.OnYield == nil,
		},
	}, nil
}

// followStanding keeps the standing up to date, and closes first once there is one. A managed
// group does not end the agent, since its reports keep journald from electing beside the program.
func (r *roleReporter) followStanding(ctx context.Context, first chan<- struct{}) error {
	return participant.Follower{
		Apply: func(s client.Standing) error {
			r.checks.Follow(&s)
			if r.standing.Swap(&s) == nil {
				r.contact.Renew()
				close(first)
			}
			return nil
		},
		Forget: func(error) { // each report states all that the journal may lack
			if s := r.standing.Load(); s != nil {
				r.standing.Store(&client.Standing{Policy: s.Policy})
			}
		},
	}.Run(ctx, r.opts.Client, r.opts.Name, r.logger)
}

// awaitStanding returns false if ctx ends first. The last agent may have left the program out of
// the election. Without a standing the group's staleAfter is not known, so the default limits that.
func (r *roleReporter) awaitStanding(ctx context.Context, hasStanding <-chan struct{}) bool {
	for ordersEnd := time.After(r.contact.OrdersLast(time.Duration(policy.Default().Health.StaleAfter))); ; {
		select {
		case <-ordersEnd:
			r.hooks.letIn(ctx)
		case <-hasStanding:
			return true
		case <-ctx.Done():
			return false
		}
	}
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
	r.report.Incarnation, r.isJoined = withoutCount(s.Incarnation), true
	if t := r.openTerm(); t != nil {
		r.report.Session, r.hooks.mayBeOut = withoutCount(t.Session), true
	}
}

// openTerm returns the program's term in the journal, or nil.
func (r *roleReporter) openTerm() *client.Term {
	for _, t := range r.standing.Load().Terms {
		if t.Component == r.component && !t.Released {
			return &t
		}
	}
	return nil
}

func (r *roleReporter) loop(ctx context.Context) error {
	var answer roleAnswer
	for nextQuestion := time.Now(); ; {
		if !time.Now().Before(nextQuestion) || !r.mayRepeat(&answer) {
			nextQuestion = time.Now().Add(r.opts.role.period)
			answer = r.opts.role.run(ctx)
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		r.logRole(&answer)
		pause, err := r.passOn(ctx, &answer, time.Until(nextQuestion))
		if err != nil {
			return err
		}
		sleep.For(ctx, min(pause, time.Until(nextQuestion)))
	}
}

// mayRepeat reports whether the program's last answer may be sent again. If the journal has another leader or awaits
// a handover, an old yes could displace the successor or raise TwoHolders. If it has none, an old no could hide the successor.
func (r *roleReporter) mayRepeat(a *roleAnswer) bool {
	if a.role == roleLeader {
		return r.result.Epoch != 0 && !r.result.StepDown
	}
	return a.role != roleStandby || r.result.Cursor == "" || r.result.Leader != nil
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

// passOn tells journald the program's last answer and its health, and follows the
// orders. It returns the longest pause before the next report, and an error if a retry is futile.
func (r *roleReporter) passOn(ctx context.Context, a *roleAnswer, wait time.Duration) (pause time.Duration, _ error) {
	checks := r.prepareReport(a)
	// A new standby would pass for one without checks. One that returns would be offered the lead for the health that it once had.
	if r.report.Session == "" && r.report.Unchecked && (!r.isJoined || (checks.IsPending && r.openTerm() == nil)) {
		return checkAgainAfter, nil
	}
	return r.send(ctx, checks.Passes && !a.hangs, wait)
}

// prepareReport puts an answer of the program into the report, with the state of the checks, which it returns.
func (r *roleReporter) prepareReport(a *roleAnswer) participant.Summary {
	r.noteRole(a)
	report, leads := &r.report, r.report.Session != ""
	checks := r.checks.Summary(leads)
	switch report.Unhealthy, report.Unknown = checks.Fault, ""; {
	case a.err != nil && leads:
		report.Unknown = errtext.Reason(a.err)
	case a.role == roleDown:
		report.Unhealthy = "its program is down: " + errtext.Reason(a.err)
	case a.err != nil:
		report.Unhealthy = "its program gives no usable answer: " + errtext.Reason(a.err)
	}
	report.Unchecked = !checks.Passes && report.Unhealthy == ""
	return checks
}

// checkAgainAfter is the pause of a new standby that waits for its checks.
const checkAgainAfter = 100 * time.Millisecond

// noteRole begins or ends the report's session. A role that is not known does neither.
func (r *roleReporter) noteRole(a *roleAnswer) {
	switch report := &r.report; {
	case a.role == roleLeader:
		if report.Session == "" || (report.Lock != nil && report.Lock.Revision < a.lock.Revision) {
			report.Session, r.result = uuid.NewString(), protocol.LockResult{}
		}
		report.Lock, report.Reason = a.lock, ""
	case a.role != roleUnknown && report.Session != "":
		if report.Session, report.Lock = "", nil; a.role == roleStandby {
			report.Reason = "released"
		}
	}
}

// post sends the report, and lets journald hold the answer back for as long as wait if it has no news.
func (r *roleReporter) post(ctx context.Context, wait time.Duration) (*protocol.LockResult, error) {
	r.report.WaitMs = (max(wait, 0) + time.Millisecond - 1).Milliseconds()
	r.report.Serial = max(r.report.Serial+1, uint64(time.Now().UnixMilli())) //nolint:gosec // it also rises from one agent to the next
	answer, err := r.client.ReportLock(ctx, r.component, &r.report)
	if err == nil {
		r.report.Cursor, r.result, r.isJoined = answer.Cursor, *answer, answer.Cursor != "" // a first report may be put off
	}
	return answer, err
}

func (r *roleReporter) send(ctx context.Context, seemsFit bool, wait time.Duration) (pause time.Duration, _ error) {
	answer, failure := r.post(ctx, wait)
	if err := r.contact.Note(ctx, failure); err != nil {
		return 0, err
	}
	if hasExpired := r.hasOrderExpired(); failure != nil {
		r.remark("journald has not taken the report, so it may show an outdated leader: " + failure.Error())
		isAway := r.contact.OrdersLast(time.Duration(r.standing.Load().Policy.Health.StaleAfter)) <= 0
		if isAway || (hasExpired && r.hooks.isYielding(r.report.Session)) {
			r.hooks.letIn(ctx)
		}
		return retryReportAfter, nil
	}

	if answer.Doubted {
		r.remark("another program also says that it leads: " + answer.Reason)
	} else {
		r.remark(answer.Warning)
	}
	r.hooks.follow(ctx, r.report.Session, seemsFit, answer)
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
// One that cools down is offered nothing, and stays, since its cooldown would end with its incarnation.
func (r *roleReporter) resignIfStandby(ctx context.Context) {
	if r.report.Session != "" || r.report.Cursor == "" || r.result.HeldBack == view.HeldByCooldown {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, r.opts.StopWithin)
	defer cancel()
	if err := r.client.Resign(ctx, r.component, &protocol.Resignation{Candidate: r.opts.Name, Incarnation: r.report.Incarnation}); err != nil {
		r.logger.Warn("journald was not told that this standby has left", "error", err)
	}
}
