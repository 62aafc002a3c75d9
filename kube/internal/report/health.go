package report

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"
	"unicode"
)

const (
	minCheckTimeout = 5 * time.Second
	recheckEvery    = time.Second // a check that has not passed
	maxName         = 128
	maxReason       = 1024
)

// Check returns an error if the process is not fit to lead.
type Check func(context.Context) error

// NotReady wraps the error of a readiness check. That may depend on leading, or on a slow start.
// So it counts only after the check has passed in the present role, as a standby or as the leader.
type NotReady struct{ Err error }

func (e NotReady) Error() string { return e.Err.Error() }

// health keeps only the newest run of each check, so that journald never acts on
// a failure that ended during an outage.
type health struct {
	changed             func()
	configured, elected chan struct{} // closed at those events

	mu        sync.Mutex
	period    time.Duration
	electedAt time.Time
	threshold int // passing runs that the journal needs
	checks    map[string]*checkState
}

type checkState struct {
	newest   checkRun
	passedAt time.Time
	reported uint64 // number of a run
	passes   int    // reported in a row
}

type checkRun struct {
	check  string
	number uint64
	at     time.Time
	err    error
}

func newHealth(changed func()) *health {
	return &health{checks: map[string]*checkState{}, changed: changed, configured: make(chan struct{}), elected: make(chan struct{})}
}

func (h *health) noteElection() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.electedAt = time.Now()
	close(h.elected)
}

func (h *health) configure(period time.Duration, threshold int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.period == 0 {
		close(h.configured)
	}
	h.period, h.threshold = period, threshold
}

// run repeats a check. One that hangs keeps failing, and is not started again.
func (h *health) run(ctx context.Context, name string, check Check) {
	select {
	case <-h.configured:
	case <-ctx.Done():
	}
	var result chan error
	for elected := h.elected; ctx.Err() == nil; {
		h.mu.Lock()
		began, period, timeout := time.Now(), h.period, max(h.period, minCheckTimeout)
		h.mu.Unlock()
		if result == nil {
			result = make(chan error, 1)
			go probe(ctx, check, timeout, result)
		}

		err := fmt.Errorf("no result within %s", timeout)
		select {
		case err = <-result:
			result = nil
		case <-time.After(timeout):
		case <-ctx.Done():
			return
		}
		if !h.record(name, began, err) {
			period = min(period, recheckEvery)
		}
		select {
		case <-time.After(period - time.Since(began)):
		case <-elected:
			elected = nil
		case <-ctx.Done():
		}
	}
}

// probe survives a panic, as the HTTP server does for which the check was written.
func probe(ctx context.Context, check Check, timeout time.Duration, result chan<- error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	defer func() {
		if v := recover(); v != nil {
			result <- fmt.Errorf("panic: %v", v)
		}
	}()
	result <- check(ctx)
}

// record reports whether the check passes in the present role. Failures count once in a period, however often it runs.
func (h *health) record(name string, at time.Time, err error) (isSettled bool) {
	defer h.changed()
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.checks[name] == nil {
		h.checks[name] = &checkState{}
	}
	c := h.checks[name]
	if err == nil {
		c.passedAt = at
	}
	hasPassed := c.passedAt.After(h.electedAt.Add(recheckEvery / 2)) // the work starts a moment after the election
	switch wasFailing := c.newest.err != nil; {
	case errors.As(err, new(NotReady)) && !hasPassed && !wasFailing:
	case err != nil && wasFailing && at.Sub(c.newest.at) < h.period:
	default:
		c.newest = checkRun{name, c.newest.number + 1, at, err}
	}
	return err == nil && hasPassed
}

func (h *health) isFailing() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, c := range h.checks {
		if c.newest.err != nil {
			return true
		}
	}
	return false
}

func (h *health) unreported() (runs []checkRun) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, c := range h.checks {
		if c.newest.err != nil {
			c.passes = 0 // the journal may get this run, even if no answer comes
		}
		if c.newest.number > c.reported && c.passes < h.threshold {
			runs = append(runs, c.newest)
		}
	}
	return runs
}

func (h *health) markReported(runs []checkRun) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, run := range runs {
		c := h.checks[run.check]
		if c.reported = run.number; run.err == nil {
			c.passes++
		}
	}
}

func (h *health) reportAgain() {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, c := range h.checks {
		c.passes = 0
	}
}

// nameOf and reasonOf fit a user's text into an event.
func nameOf(check string) string {
	name := strings.Map(func(r rune) rune {
		if r <= ' ' || r > '~' {
			return '-'
		}
		return r
	}, check)
	if strings.Trim(name, "._") == "" {
		name = "check" + name
	}
	return name[:min(len(name), maxName)]
}

func reasonOf(err error) string {
	text := strings.Join(strings.FieldsFunc(err.Error(), unicode.IsControl), " ")
	return strings.ToValidUTF8(text[:min(len(text), maxReason)], "?")
}
