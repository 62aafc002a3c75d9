package participant

import (
	"log/slog"
	"slices"
	"sync"

	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/health"
	"github.com/leadership-journal/journald/policy"
)

// Checks keeps the results of a process's health checks. A failure is news at once, but a pass only
// when every check has run, since the one that is still running may be the one that failed before the restart.
// Until then the process says nothing good of itself, and the journal's last verdict stands.
//
// Checks is safe for concurrent use.
type Checks struct {
	logger *slog.Logger

	mu         sync.Mutex
	checks     []check
	thresholds policy.Health
	verdict    string // by the thresholds, as the journal derives it from single runs; empty if not known
	fault      string // the newest failure
}

type check struct {
	last   health.Result // its Run is 0 before the first
	inARow int           // runs with that result
}

func (c *check) hasFailed() bool { return c.last.Run != 0 && !c.last.Pass }

const pass, fail = "pass", "fail"

// NewChecks returns the state of checks that have not run yet.
func NewChecks(all []health.Check, logger *slog.Logger) *Checks {
	c := &Checks{logger: logger, checks: make([]check, len(all)), thresholds: policy.Default().Health}
	for i := range all {
		c.checks[i].last.Check = all[i].Name
	}
	return c
}

// Follow takes the thresholds from a standing. A failure that the journal has goes on with the first failed run.
func (c *Checks) Follow(s *client.Standing) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.thresholds = s.Policy.Health; c.verdict == "" && s.Health == fail {
		c.verdict = fail
	}
}

// Add takes a run, and returns those that the journal may now be told, in that order.
func (c *Checks) Add(run health.Result) []health.Result {
	c.mu.Lock()
	defer c.mu.Unlock()
	hadAllRun := c.haveAllRun()
	c.count(run)
	switch {
	case hadAllRun || (!run.Pass && !c.haveAllRun()):
		return []health.Result{run}
	case !c.haveAllRun():
		return nil
	}
	withheld := c.lastRuns(func(k *check) bool { return k.last.Pass && k.last.Check != run.Check })
	return slices.Insert(withheld, 0, run)
}

func (c *Checks) count(run health.Result) {
	k := &c.checks[slices.IndexFunc(c.checks, func(k check) bool { return k.last.Check == run.Check })]
	switch {
	case !run.Pass && !k.hasFailed():
		c.logger.Warn("health check failed", "check", run.Check, "reason", run.Reason)
	case run.Pass && k.hasFailed():
		c.logger.Info("health check passes again", "check", run.Check)
	}
	if run.Pass != k.last.Pass {
		k.inARow = 0
	}
	if k.last, k.inARow = run, k.inARow+1; !run.Pass {
		c.fault = run.Check + ": " + run.Reason
	}

	isUnproven := func(k check) bool { return !k.last.Pass || k.inARow < c.thresholds.SuccessThreshold }
	switch {
	case !run.Pass && k.inARow >= c.thresholds.FailureThreshold:
		c.verdict = fail
	case !slices.ContainsFunc(c.checks, isUnproven):
		c.verdict = pass
	}
}

func (c *Checks) haveAllRun() bool {
	return !slices.ContainsFunc(c.checks, func(k check) bool { return k.last.Run == 0 })
}

func (c *Checks) lastRuns(selects func(*check) bool) (runs []health.Result) {
	for i := range c.checks {
		if selects(&c.checks[i]) {
			runs = append(runs, c.checks[i].last)
		}
	}
	return runs
}

// Failed returns the last run of each check that has failed it.
func (c *Checks) Failed() []health.Result {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lastRuns((*check).hasFailed)
}

// Summary is the health of a process in one word. If it neither passes nor has a fault, there is nothing new to say.
type Summary struct {
	Passes    bool
	Fault     string
	IsPending bool // a check has yet to run
}

// Summary is for a client that reports more often than its checks run. journald takes each report for a
// run, so the thresholds are applied here. As in other elections, one failed run is enough to pass over a standby.
func (c *Checks) Summary(leads bool) Summary {
	c.mu.Lock()
	defer c.mu.Unlock()
	hasFailed := len(c.lastRuns((*check).hasFailed)) > 0
	if c.verdict == fail || (hasFailed && !leads) {
		return Summary{Fault: c.fault, Passes: len(c.checks) == 0, IsPending: !c.haveAllRun()}
	}
	return Summary{Passes: len(c.checks) == 0 || (c.verdict == pass && !hasFailed), IsPending: !c.haveAllRun()}
}
