package scenario

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/journal"
)

// Options configure the run of a scenario.
type Options struct {
	Backend Backend   // holds the targets; if nil, they are simulated in memory
	Journal io.Writer // receives the journal as text; may be nil

	// Record is called with every record that the steps cause. It may be
	// nil.
	Record func(*journal.Record)

	// Done is called after each step, with its error. If it is set, the run
	// continues after a failed expectation. Otherwise the run ends there.
	Done func(step int, err error)

	// Quick skips the invariants DeterministicView and IdempotentFold. They
	// take most of the time, because they copy the view for every record
	// and step.
	Quick bool
}

var (
	// ErrFailed is wrapped by every error that reports an unexpected
	// outcome.
	ErrFailed = errors.New("scenario failed")

	// ErrInexpressible means that the backend can't have targets like those
	// in the scenario. Nothing was run.
	ErrInexpressible = errors.New("the backend can't express it")
)

// StepError is the error of a step.
type StepError struct {
	Line int // line at which the step begins
	Step int // counted from 1
	Verb string
	Err  error
}

func (e *StepError) Error() string {
	return fmt.Sprintf("line %d, step %d: %s: %s", e.Line, e.Step, e.Verb, e.Err)
}

// Unwrap returns the original error.
func (e *StepError) Unwrap() error { return e.Err }

// Run plays a scenario against a simulated journald, and returns the first
// error.
//
// It executes the steps in order on a virtual clock, and checks the safety
// invariants after each step that acts. At the end it checks liveness as well:
// it removes all injected faults, and requires every target to converge on the
// leader in the journal.
//
// If the error wraps [ErrFailed], an expectation or an invariant was violated.
// The error of a step is a [*StepError]. [ErrInexpressible] is returned before
// anything runs. Any other error is about the file or the backend.
func Run(ctx context.Context, s *Scenario, o Options) (err error) {
	if o.Backend == nil {
		o.Backend = simulated{}
	}
	if err := s.checkBackend(o.Backend); err != nil {
		return fmt.Errorf("%w: %w", ErrInexpressible, err)
	}

	w, err := newWorld(ctx, s, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, w.close()) }()

	for _, step := range s.steps {
		if w.journalOutput != nil {
			fmt.Fprintf(w.journalOutput, "step %d: %s %s\n", step.number, step.verb, step.value)
		}
		err := w.run(step)
		if o.Done != nil {
			o.Done(step.number, err)
		}
		tolerated := o.Done != nil && step.verb == "expect" && errors.Is(err, ErrFailed)
		if err != nil && !tolerated {
			return &StepError{
				Line: s.lineOf(step.number),
				Step: step.number,
				Verb: step.verb,
				Err:  err,
			}
		}
	}

	// The records from here on are not caused by the scenario's steps.
	w.onRecord = nil
	if err := w.healAndConverge(); err != nil {
		return fmt.Errorf("after the last step: %w", err)
	}
	return nil
}

// checkBackend returns an error if the backend can't have the targets of the
// scenario.
func (s *Scenario) checkBackend(b Backend) error {
	for _, spec := range s.targets() {
		components := slices.DeleteFunc(slices.Clone(s.names), func(name string) bool {
			return !spec.Shows(name)
		})
		if err := b.Check(spec, components); err != nil {
			return err
		}
	}
	return nil
}

// run executes one step. An expect step only reads, so it needs no check of the
// invariants.
func (w *world) run(s step) error {
	if s.verb == "expect" {
		return w.expect(s.value)
	}
	if err := w.apply(s); err != nil {
		return err
	}
	return w.checkInvariants()
}

// convergeTimeout is the time after the end of all faults within which every
// target must show the right leader.
const convergeTimeout = 15 * time.Minute

// healAndConverge ends all faults, and waits until every target shows the right
// leader (invariant Convergence).
func (w *world) healAndConverge() error {
	w.journalOutput = nil
	for _, name := range sortedKeys(w.objects) {
		o := w.objects[name]
		o.fault = nil
		if err := w.releaseWrites(o); err != nil {
			return err
		}
		if o.watchStopped {
			if err := w.resumeWatch(o); err != nil {
				return err
			}
		}
	}

	// Make sure that an instance is active. A frozen one has to run first, to
	// find out whether it was replaced.
	if err := w.resumeInstance(); err != nil {
		return err
	}
	if err := w.runUntilIdle(); err != nil {
		return err
	}
	if w.activeInstance() == nil {
		if err := w.startInstance(); err != nil {
			return err
		}
	}

	if err := w.advance(convergeTimeout); err != nil {
		return err
	}
	return errors.Join(w.checkInvariants(), w.checkConverged())
}

// mismatch returns an error that lists the differences, or nil if there are
// none.
func mismatch(differences []string) error {
	if len(differences) == 0 {
		return nil
	}
	return fmt.Errorf("%w\n%s", ErrFailed, strings.Join(differences, "\n"))
}
