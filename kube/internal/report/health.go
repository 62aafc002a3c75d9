package report

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"
	"unicode"
)

const (
	minCheckTimeout = 5 * time.Second
	maxName         = 128
	maxReason       = 1024
)

// Check returns an error if the process is not fit to lead.
type Check func(context.Context) error

// health keeps only the newest run of each check, so that journald never acts on
// a failure that ended during an outage.
type health struct {
	changed func()

	mu        sync.Mutex
	period    time.Duration
	threshold int // passing runs that the journal needs
	checks    map[string]*checkState
}

type checkState struct {
	newest   checkRun
	reported uint64 // number of a run
	passes   int    // reported in a row
}

type checkRun struct {
	check  string
	number uint64
	at     time.Time
	err    error
}

func (h *health) configure(period time.Duration, threshold int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.period, h.threshold = period, threshold
}

// run repeats a check. One that hangs keeps failing, and is not started again.
func (h *health) run(ctx context.Context, name string, check Check) {
	var result chan error
	for ctx.Err() == nil {
		h.mu.Lock()
		next, timeout := time.After(h.period), max(h.period, minCheckTimeout)
		h.mu.Unlock()
		if result == nil {
			result = make(chan error, 1)
			go probe(ctx, check, timeout, result)
		}

		select {
		case err := <-result:
			result = nil
			h.record(nameOf(name), err)
		case <-time.After(timeout):
			h.record(nameOf(name), fmt.Errorf("no result within %s", timeout))
		case <-ctx.Done():
		}
		select {
		case <-next:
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

func (h *health) record(name string, err error) {
	defer h.changed()
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.checks[name] == nil {
		h.checks[name] = &checkState{}
	}
	c := h.checks[name]
	c.newest = checkRun{name, c.newest.number + 1, time.Now(), err}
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
