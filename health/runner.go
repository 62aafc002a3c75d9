package health

import (
	"context"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/lib/errtext"
)

// Result is the result of one run of a check.
type Result struct {
	Check  string
	Run    uint64 // number of the run; it rises over all checks of the runner
	Pass   bool
	Reason string // reason of a failure: one line of at most 1,000 bytes
}

// CheckStatus is the result of the newest run of a check.
type CheckStatus struct {
	Result           // Run is 0 until the check has run once
	Since  time.Time // start of the unbroken series of runs with the same result
}

// Runner runs health checks, each on its own goroutine, so that a slow check
// doesn't delay the others. It merges their results into one numbered series
// for the callback of [Runner.Run], and keeps the newest result of each check.
// [Runner.Status] and [Runner.Passing] may be called at any time, even from
// that callback.
type Runner struct {
	checks []*checkRunner

	// reportMu is held while a result is numbered and reported, so that reports
	// arrive in the order of their numbers. It is acquired before mu.
	reportMu sync.Mutex
	report   func(Result)

	// mu guards the fields below. It is not held during a probe or a report.
	mu       sync.Mutex
	lastRun  uint64        // number of the newest run of any check
	statuses []CheckStatus // in the order of checks
}

// New returns a runner for the checks. Its error has all problems of their
// settings.
func New(checks ...Check) (*Runner, error) {
	if err := validateChecks(checks); err != nil {
		return nil, err
	}

	r := &Runner{statuses: make([]CheckStatus, len(checks))}
	for i, c := range checks {
		r.statuses[i].Check = c.Name
		r.checks = append(r.checks, &checkRunner{Check: c, runner: r, index: i})
	}
	return r, nil
}

// stagger is the time between the first runs of two checks, so that they don't
// run all at once. For short periods it is less.
const stagger = 100 * time.Millisecond

// Run runs the checks until ctx ends, and calls report with each result. It
// must be called only once.
//
// The calls of report come one after the other, in the order of the runs'
// numbers. The checks wait for report, so it should return quickly.
//
// When ctx ends, Run waits up to a second for the probes in progress. It does
// not wait for a probe that has missed its deadline.
func (r *Runner) Run(ctx context.Context, report func(Result)) {
	r.report = report
	var checks sync.WaitGroup
	for i, c := range r.checks {
		offset := time.Duration(i) * min(stagger, c.Period/time.Duration(len(r.checks)))
		checks.Go(func() { c.loop(ctx, offset) })
	}
	checks.Wait()
}

// Status returns the status of every check, in the order of [New]. It never
// blocks on a check or a report.
func (r *Runner) Status() []CheckStatus {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]CheckStatus(nil), r.statuses...)
}

// Passing reports whether the last run of every check has passed. It is false
// until each check has run once.
func (r *Runner) Passing() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.statuses {
		if !s.Pass {
			return false
		}
	}
	return true
}

// finishRun stores and reports the result of a run.
func (r *Runner) finishRun(index int, err error) {
	r.reportMu.Lock()
	defer r.reportMu.Unlock()
	r.report(r.updateStatus(index, err))
}

// updateStatus gives a run its number, and updates the status of the check.
func (r *Runner) updateStatus(index int, err error) Result {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.lastRun++
	status := &r.statuses[index]
	result := Result{Check: status.Check, Run: r.lastRun, Pass: err == nil}
	if err != nil {
		result.Reason = errtext.Reason(err)
	}

	if status.Run == 0 || status.Pass != result.Pass {
		status.Since = time.Now()
	}
	status.Result = result
	return result
}
