package health

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// stopTimeout is the maximum time that a runner waits for a running probe when
// it stops.
const stopTimeout = time.Second

// checkRunner runs one check periodically, and produces a result in every
// period even if the probe never returns.
//
// A probe that is blocked in the kernel, as on a dead disk, can't be canceled.
// So each call gets its own goroutine, which is left behind at the deadline. No
// new call starts until it has returned, so a check never holds more than one
// such goroutine.
//
// Only the goroutine of loop uses a checkRunner.
type checkRunner struct {
	Check
	runner      *Runner
	index       int        // index of the check in Runner.statuses
	hangingCall *probeCall // call that has missed its deadline and is still running, or nil
}

// probeCall is one call of a probe, on a goroutine of its own.
type probeCall struct {
	start time.Time
	done  chan struct{} // closed when the probe has returned and err is set
	err   error
}

// loop runs the check until ctx ends. The first run starts after the offset.
func (c *checkRunner) loop(ctx context.Context, offset time.Duration) {
	firstRun := time.NewTimer(offset)
	defer firstRun.Stop()
	select {
	case <-firstRun.C:
	case <-ctx.Done():
		return
	}

	// A ticker drops ticks for a slow receiver, so missed runs don't pile up.
	ticker := time.NewTicker(c.Period)
	defer ticker.Stop()
	for {
		c.runOnce(ctx)
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

// runOnce calls the probe, and waits for its result until the deadline. If an
// earlier call is still running, it doesn't call the probe again, and the run
// fails.
func (c *checkRunner) runOnce(ctx context.Context) {
	if c.isHanging() {
		since := c.hangingCall.start.UTC().Format(time.RFC3339)
		c.runner.finishRun(c.index, fmt.Errorf("still hangs since %s", since))
		return
	}

	probeCtx, cancel := context.WithTimeout(ctx, c.Deadline)
	defer cancel()
	call := startCall(probeCtx, c.Probe)
	select {
	case <-call.done:
		c.reportResult(ctx, probeCtx, call.err)
	case <-probeCtx.Done():
		if ctx.Err() != nil {
			// The runner is stopping. Give the probe a moment to clean up.
			call.waitForEnd()
			return
		}
		c.hangingCall = call
		c.reportResult(ctx, probeCtx, nil)
	}
}

// reportResult reports the result of a run. A run that took until its deadline
// or longer has failed, even if the probe returned nil. After the end of the
// runner there is no report, because the probe may have failed only for that
// reason.
func (c *checkRunner) reportResult(ctx, probeCtx context.Context, err error) {
	switch {
	case ctx.Err() != nil:
		return
	case probeCtx.Err() != nil:
		err = fmt.Errorf("timed out after %s", c.Deadline)
	}
	c.runner.finishRun(c.index, err)
}

// isHanging reports whether a call is still running after its deadline. Once
// the call has returned, it is forgotten along with its late result.
func (c *checkRunner) isHanging() bool {
	if c.hangingCall == nil {
		return false
	}
	select {
	case <-c.hangingCall.done:
		c.hangingCall = nil
		return false
	default:
		return true
	}
}

// errGoexit is the result of a probe that has called runtime.Goexit.
var errGoexit = errors.New("ended without an answer")

// startCall calls a probe on a new goroutine. A panic becomes the call's error.
// The error starts out as errGoexit, which remains only if the probe neither
// returns nor panics.
func startCall(ctx context.Context, probe Probe) *probeCall {
	call := &probeCall{start: time.Now(), done: make(chan struct{}), err: errGoexit}
	go func() {
		defer close(call.done)
		defer func() {
			if v := recover(); v != nil {
				call.err = fmt.Errorf("panicked: %v", v)
			}
		}()
		call.err = probe(ctx)
	}()
	return call
}

// waitForEnd waits until the probe has returned after its context ended. It
// waits for at most stopTimeout.
func (call *probeCall) waitForEnd() {
	timer := time.NewTimer(stopTimeout)
	defer timer.Stop()
	select {
	case <-call.done:
	case <-timer.C:
	}
}
