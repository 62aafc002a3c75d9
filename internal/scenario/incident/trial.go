package incident

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/leadership-journal/journald/internal/scenario"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// decision is a decision by a projector, in the journal or in a run.
type decision struct {
	kind           string
	expectedFields yamlMap       // the decision in the form of an expectation
	matchKey       string        // see decisionMatchKey
	at             time.Duration // since the start
}

// simulatedDecision is a decision that a run has made, with the step that
// caused it.
type simulatedDecision struct {
	decision
	stepIndex int
}

// expectationPart identifies a single value in an expectation, such as the
// phase of a component. For other steps the path is empty.
type expectationPart struct {
	step int
	path string // nested keys, each after a space, as in " view web phase"
}

// Paths of the keys in an expect step that list the required and the forbidden
// decisions.
const (
	decisionsPath = " decisions"
	withoutPath   = " without"
)

// trialRun is the result of test-running a plan, a scenario that was generated
// from a journal.
//
// A normal run stops at the first failed expectation. To repair a plan, the
// generator needs more: every single value that failed, and the step at which
// each decision was really made. Steps are identified by their index in the
// plan.
type trialRun struct {
	decisions          []simulatedDecision      // decisions with an effect, in their order
	failedExpectations map[expectationPart]bool // expected values that were not met
	failedStep         int                      // step that aborted the run, or -1 if none did
	err                error                    // error of that step
}

// hasUnexpectedDecisions reports whether an expect step saw unexpected
// decisions.
func (tr *trialRun) hasUnexpectedDecisions(step int) bool {
	return tr.failedExpectations[expectationPart{step, decisionsPath}]
}

// runTrial runs a scenario once. It continues after failed expectations, and
// for a short time after the last step, in which late decisions may follow.
func (w *scenarioWriter) runTrial(ctx context.Context, p *plan) (*trialRun, error) {
	split, parts := p.splitExpectations()
	s, err := scenario.Parse(split.toYAML())
	if err != nil {
		return nil, fmt.Errorf("%w: the file that was written can't be read: %w",
			ErrInexpressible, err)
	}

	result := &trialRun{failedExpectations: map[expectationPart]bool{}, failedStep: -1}
	v := view.New()
	var start time.Time
	assigned := 0 // number of decisions for which the step is known
	result.err = scenario.Run(ctx, s, scenario.Options{
		Quick: true,
		Record: func(r *journal.Record) {
			if start.IsZero() {
				start = r.Time
			}
			verdict := v.Apply(r).Verdict
			if verdict != view.Void && isFromProjector(r) && isCheckedDecisionKind(r.Event.Data) {
				d := decision{
					kind:     r.Event.Data.Kind(),
					matchKey: decisionMatchKey(r),
					at:       r.Time.Sub(start),
				}
				result.decisions = append(result.decisions, simulatedDecision{decision: d})
			}
		},
		Done: func(number int, err error) {
			// The decisions since the previous step ended belong to this one.
			origin := parts[number-1]
			for ; assigned < len(result.decisions); assigned++ {
				result.decisions[assigned].stepIndex = origin.step
			}
			if err != nil {
				result.failedExpectations[origin] = true
			}
			w.reportProgress(p, origin.step)
		},
	})

	var stepErr *scenario.StepError
	switch {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case errors.As(result.err, &stepErr):
		result.failedStep = min(parts[stepErr.Step-1].step, len(p.steps)-1)
	case result.err != nil:
		result.failedStep = len(p.steps) - 1
	}
	return result, nil
}

// verify runs the plan exactly as it will be written to the file, including the
// slow invariant checks that trials skip.
func (w *scenarioWriter) verify(ctx context.Context, p *plan) error {
	s, err := scenario.Parse(p.toYAML())
	if err != nil {
		return fmt.Errorf("%w: the file that was written can't be read: %w", ErrInexpressible, err)
	}

	var unmet error
	writtenSteps := p.nonEmptyStepIndexes()
	err = scenario.Run(ctx, s, scenario.Options{Done: func(step int, err error) {
		unmet = errors.Join(unmet, err)
		w.reportProgress(p, writtenSteps[step-1])
	}})

	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if err = cmp.Or(unmet, err); err != nil {
		return fmt.Errorf("%w: %w", ErrInexpressible, err)
	}
	return nil
}

// reportProgress reports that a run has reached the record of a step.
func (w *scenarioWriter) reportProgress(p *plan, step int) {
	if w.opts.Came != nil && step < len(p.steps) && p.steps[step].sequence != 0 {
		w.opts.Came(p.steps[step].sequence)
	}
}

// splitExpectations returns a copy of p with one step for each expected value,
// so that a single run finds every value that fails. The parts map the new
// steps back to p. Decisions come first, because any expect step consumes the
// decisions made since the previous one.
func (p *plan) splitExpectations() (*plan, []expectationPart) {
	split := *p
	split.steps = nil
	parts := []expectationPart{}
	add := func(s step, origin expectationPart) {
		split.steps = append(split.steps, s)
		parts = append(parts, origin)
	}

	for i, s := range p.steps {
		if s.verb != "expect" {
			add(s, expectationPart{step: i})
			continue
		}
		paths, values := s.expectedValues.splitIntoLeaves("")
		for _, decisionsPass := range []bool{true, false} {
			for n, path := range paths {
				checksDecisions := path == decisionsPath || path == withoutPath
				if checksDecisions == decisionsPass {
					add(step{verb: "expect", expectedValues: values[n]}, expectationPart{step: i, path: path})
				}
			}
		}
	}

	// Leave time for decisions that the run makes slightly late.
	add(step{verb: "advance", arguments: durationText(maxProjectorReactionTime)}, expectationPart{step: len(p.steps)})
	return &split, parts
}

// failedRecords returns the records with a failed expectation. If a step has
// ended the run, all expectations after it have failed.
func (p *plan) failedRecords(result *trialRun) (sequences []uint64) {
	for i := range p.steps {
		s := &p.steps[i]
		_, failed := result.splitPassedAndFailed(expectationPart{step: i}, s.expectedValues)
		unreached := result.failedStep >= 0 && i > result.failedStep && s.verb == "expect"
		if len(failed) > 0 || len(s.uncheckedDecisions) > 0 || i == result.failedStep || unreached {
			sequences = append(sequences, s.sequence)
		}
	}
	return sequences
}

// splitIntoLeaves splits an expectation into one expectation per leaf, each
// with its path. For example, {a: {x: 1, y: 2}} becomes {a: {x: 1}} and {a: {y:
// 2}}.
func (o yamlMap) splitIntoLeaves(prefix string) (paths []string, values []yamlMap) {
	for _, f := range o {
		path := prefix + " " + f.key
		innerObject, ok := f.value.(yamlMap)
		if !ok {
			paths = append(paths, path)
			values = append(values, yamlMap{f})
			continue
		}

		innerPaths, innerValues := innerObject.splitIntoLeaves(path)
		paths = append(paths, innerPaths...)
		for _, value := range innerValues {
			values = append(values, yamlMap{{f.key, value}})
		}
	}
	return paths, values
}

// splitPassedAndFailed divides an expectation into the values that were met,
// and those that were not.
func (tr *trialRun) splitPassedAndFailed(prefix expectationPart, o yamlMap) (passed, failed yamlMap) {
	for _, f := range o {
		child := expectationPart{prefix.step, prefix.path + " " + f.key}
		inner, ok := f.value.(yamlMap)
		switch {
		case ok:
			innerPassed, innerFailed := tr.splitPassedAndFailed(child, inner)
			if len(innerPassed) > 0 {
				passed = append(passed, yamlField{f.key, innerPassed})
			}
			if len(innerFailed) > 0 {
				failed = append(failed, yamlField{f.key, innerFailed})
			}
		case tr.failedExpectations[child]:
			failed = append(failed, f)
		default:
			passed = append(passed, f)
		}
	}
	return passed, failed
}
