package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/lib/sleep"
)

// turn is the wait of a job for its run. Giving up and starting exclude each other, since
// a term that was confirmed has used up its period.
type turn struct {
	mu         sync.Mutex
	isStarting bool
	lease      time.Duration // 0 until the lock's server has answered
	holder     string        // that runs the job now
}

// errSkipped ends a run that is not needed, with the exit code 0.
var errSkipped = errors.New("skipped")

func (t *turn) update(change func(*turn)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	change(t)
}

// giveUp ends the run, unless its command is starting.
func (o *runCommand) giveUp(cause error) {
	o.turn.update(func(t *turn) {
		if !t.isStarting {
			o.end(cause)
		}
	})
}

// startTurn returns an error if the run has been given up. Otherwise it no longer can be.
func (o *runCommand) startTurn() (err error) {
	o.turn.update(func(t *turn) {
		err = o.cause()
		t.isStarting = err == nil
	})
	return err
}

func (o *runCommand) skip(reason string) { o.giveUp(fmt.Errorf("%w: %s", errSkipped, reason)) }

// noteHolder is called with each answer about the lock. holder is the one who is known to work, or "".
func (o *runCommand) noteHolder(holder string, lease time.Duration) {
	o.turn.update(func(t *turn) { t.holder, t.lease = holder, lease })
	if o.isJob && o.wait == 0 && holder != "" {
		o.skip(holder + " holds the lock")
	}
}

// limitWait gives up when --wait is over. With 0 it waits as long as it may take to get a lock that nobody uses.
func (o *runCommand) limitWait(ctx context.Context) {
	for began := time.Now(); sleep.For(ctx, 100*time.Millisecond); {
		var holder string
		var lease time.Duration
		o.turn.update(func(t *turn) { holder, lease = t.holder, t.lease })
		limit := o.wait
		if limit == 0 {
			limit = o.timeout + lease
		}
		switch {
		case time.Since(began) < limit:
		case lease == 0:
			o.giveUp(unreachableError(fmt.Errorf("the command was not run: the lock's server has not answered within %s", limit)))
		case holder != "":
			o.giveUp(&exitError{code: exitTimeout, err: fmt.Errorf("the command was not run: %s still holds the lock after %s", holder, limit)})
		default:
			o.giveUp(&exitError{code: exitTimeout, err: fmt.Errorf("the command was not run: %s was not elected within %s; "+
				"it may be excluded, or its group paused", o.name, limit)})
		}
	}
}
