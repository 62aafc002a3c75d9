package k8s

import (
	"context"
	"math/rand/v2"
	"net/http"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/lib/sleep"
)

const (
	maxProbeInterval = time.Second // the actual interval is random, from half of this
	probeTimeout     = 2 * time.Second
	recoveryJitter   = 500 * time.Millisecond // spreads the restarts of the watches
)

// recoveryProbe finds out when an unavailable API server responds again.
//
// Thousands of informers may be waiting for this, and would flood a starting
// server if each of them polled. So the first caller of wait polls, and the
// others wait for its result. If its context ends, one of them takes over.
//
// The zero value is ready for use.
type recoveryProbe struct {
	mu      sync.Mutex
	current *apiServerProbeRun // the current run; nil if no informer sends requests
}

// apiServerProbeRun is a period in which one informer probes the API server on
// behalf of all.
type apiServerProbeRun struct {
	done      chan struct{}
	responded bool // result; valid after done is closed
}

// isUnavailable reports whether a status code means that the API server is down
// or starting, or that a gateway can't reach it. The status 0 means that there
// was no response.
func isUnavailable(statusCode int) bool {
	return statusCode == 0 || statusCode >= http.StatusInternalServerError
}

// wait waits until the API server responds or ctx ends. The result waited is
// false if the first request was answered.
func (p *recoveryProbe) wait(
	ctx context.Context, probe func(context.Context) bool,
) (responded, waited bool) {
	for {
		run, isProber := p.join()
		if isProber {
			run.responded, waited = probeUntilResponse(ctx, probe)
			p.finish(run)
			return run.responded, waited
		}

		select {
		case <-run.done:
			if run.responded {
				return true, true
			}
		case <-ctx.Done():
			return false, true
		}
	}
}

// join returns the current run. If there is none, it starts one, and the caller
// must send the requests.
func (p *recoveryProbe) join() (run *apiServerProbeRun, isProber bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.current == nil {
		p.current = &apiServerProbeRun{done: make(chan struct{})}
		isProber = true
	}
	return p.current, isProber
}

func (p *recoveryProbe) finish(run *apiServerProbeRun) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.current = nil
	close(run.done)
}

func probeUntilResponse(
	ctx context.Context, probe func(context.Context) bool,
) (responded, waited bool) {
	for ctx.Err() == nil {
		if probe(ctx) {
			return true, waited
		}
		waited = true
		sleep.For(ctx, maxProbeInterval/2+rand.N(maxProbeInterval/2))
	}
	return false, true
}

// probe reports whether the API server is up, by asking for its version. A
// refusal, such as 403, counts as a response too.
func (c *Client) probe(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	err := c.rest[ConfigMap].Get().AbsPath("/version").MaxRetries(0).Do(c.withLogger(ctx)).Error()
	return err == nil || !isUnavailable(statusCode(err))
}
