package projector

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// BuiltIn is the name of the built-in key-value bucket in lists of targets.
const BuiltIn = "kv"

const (
	readTimeout        = 5 * time.Second // timeout for reading one object
	maxConcurrentReads = 8               // maximum number of concurrent reads of a target
)

var errNoTarget = errors.New("the group has no target of this name any more")

// Reading is the state of one component in a target, or the error that
// prevented reading it.
type Reading struct {
	Observation

	// Error is empty after a successful read. Otherwise it is a single line of
	// at most 1 KiB, and only the Component of the observation is set.
	Error string
}

// HasBuiltIn reports whether the built-in bucket is enabled.
func (p *Projector) HasBuiltIn() bool { return p.cfg.Leaders != nil }

// ReadTarget returns the leaders that clients of a backend see right now. The
// view only knows the last recorded state of a target, so ReadTarget asks the
// backend and bypasses all caches. It also works on a standby instance.
//
// The result has one Reading for each component, in the given order. Errors are
// reported per component, and each object has a timeout of 5 seconds. An empty
// target name selects the built-in key-value bucket.
func (p *Projector) ReadTarget(
	ctx context.Context, group, target string, components []string,
) []Reading {
	readings := make([]Reading, len(components))
	for i, name := range components {
		readings[i].Component = name
	}

	t, err := p.targetByName(group, target)
	switch {
	case err != nil:
		failReadings(readings, err)
	case t.PerComponent():
		readEachObject(ctx, t, readings)
	default:
		readObject(ctx, t, readings)
	}
	for i := range readings {
		readings[i].Observation = p.withoutFalseLeader(readings[i].Observation)
	}
	return readings
}

// targetByName returns a target as the current policy describes it.
func (p *Projector) targetByName(group, name string) (Target, error) {
	if name == "" && p.HasBuiltIn() {
		return p.cfg.Leaders(group), nil
	}

	var spec journal.Target
	err := errNoTarget
	p.Read(func(v *view.View) {
		if g := v.Group(group); g != nil && g.TargetSpec(name) != nil {
			spec, err = *g.TargetSpec(name), nil
		}
	})
	if err != nil {
		return nil, err
	}
	return p.connect(group, spec)
}

// readEachObject fills in readings from a target that has one object per
// component. It reads at most maxConcurrentReads objects at a time. An error
// for one object doesn't affect the others.
func readEachObject(ctx context.Context, t Target, readings []Reading) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	// If the backend is down, each round of maxConcurrentReads objects would
	// wait for its own timeout. Give up on all of them once no read has
	// succeeded for that long.
	noProgress := time.AfterFunc(readTimeout, func() { cancel(errReadTimeout) })
	defer noProgress.Stop()

	slots := make(chan struct{}, maxConcurrentReads)
	var reads sync.WaitGroup
	for i := range readings {
		slots <- struct{}{}
		reads.Go(func() {
			defer func() { <-slots }()
			readObject(ctx, t, readings[i:i+1])
			if readings[i].Error == "" {
				noProgress.Reset(readTimeout)
			}
		})
	}
	reads.Wait()
}

var errReadTimeout = fmt.Errorf("there was no answer within %s", readTimeout)

// readObject fills in the readings of components that share one object.
func readObject(ctx context.Context, t Target, readings []Reading) {
	ctx, cancel := context.WithTimeoutCause(ctx, readTimeout, errReadTimeout)
	defer cancel()

	components := make([]string, len(readings))
	for i := range readings {
		components[i] = readings[i].Component
	}

	observations, err := t.Read(ctx, components)
	if cause := context.Cause(ctx); err != nil && cause != nil && !errors.Is(err, cause) {
		// The backend's client may only report that its context ended. Add the
		// reason.
		err = fmt.Errorf("%w: %w", cause, err)
	}
	if err != nil {
		failReadings(readings, err)
		return
	}

	for i := range readings {
		readings[i].Observation = observations[i]
	}
}

// failReadings marks all readings as failed.
func failReadings(readings []Reading, err error) {
	for i := range readings {
		readings[i].Error = shortErrorText(err.Error())
	}
}
