package incident

import (
	"slices"
	"time"
)

// decisionMatcher reconciles a scenario that was generated from a journal (the
// plan) with the result of running it (the trial).
//
// The simulated projector decides at once. The real one needed some
// milliseconds, in which other events could arrive. The same decision can thus
// appear at different steps:
//
//	journal:  join a   join b    grant a
//	run:      join a   grant a   join b
//
// An expectation that was copied from the journal fails here, although the run
// is correct. The matcher pairs the decisions of both sides, and rewrites such
// expectations in the order of the run. It only considers expect steps with
// failed decisions.
type decisionMatcher struct {
	plan             *plan
	runResult        *trialRun
	journalDecisions []journalDecision

	// runDecisions maps an expect step to the decisions that the run has made
	// since the previous one, as indexes into runResult.decisions. Those after
	// the last expect step have the key len(plan.steps).
	runDecisions map[int][]int

	// journalIndexByRunIndex maps a decision of the run to its match in
	// journalDecisions.
	journalIndexByRunIndex map[int]int
	// coveredByExpectation holds the decisions of the run that an expectation
	// covers.
	coveredByExpectation map[int]bool
}

// journalDecision is a decision in the journal, with the expectation that
// includes it.
type journalDecision struct {
	decision
	stepIndex        int
	matchingRunIndex int // noMatchingDecision if the run lacks the decision
}

// noMatchingDecision marks a decision of the journal that has no counterpart in
// the run.
const noMatchingDecision = -1

// matchDecisions repairs the expectations that failed only because of the
// timing or order of decisions. Some repairs change v rather than p; rerun
// reports that the plan must be translated and run again for them to take
// effect.
func (p *plan) matchDecisions(result *trialRun, v *interpretation) (rerun bool) {
	m := &decisionMatcher{
		plan:                   p,
		runResult:              result,
		runDecisions:           map[int][]int{},
		journalIndexByRunIndex: map[int]int{},
		coveredByExpectation:   map[int]bool{},
	}
	m.collectDecisions()
	m.match()

	for i := range p.steps {
		if !result.hasUnexpectedDecisions(i) {
			continue
		}
		rerun = m.delayExpectation(i, v) || rerun
		if decisions, ok := m.expectedDecisions(i); ok {
			p.steps[i].expectedValues.set("decisions", decisions)
			delete(result.failedExpectations, expectationPart{step: i, path: decisionsPath})
			for _, runIndex := range m.runDecisions[i] {
				m.coveredByExpectation[runIndex] = true
			}
			continue
		}
		rerun = m.splitMixedExpectation(i, v) || rerun
	}

	m.noteUncheckedDecisions()
	return rerun
}

// noteUncheckedDecisions remembers decisions in the journal that no expectation
// includes any more, although the expectation at their step passes. The run has
// made them together with other decisions, or after the last step.
func (m *decisionMatcher) noteUncheckedDecisions() {
	for _, original := range m.journalDecisions {
		if !m.coveredByExpectation[original.matchingRunIndex] && !m.runResult.hasUnexpectedDecisions(original.stepIndex) {
			s := &m.plan.steps[original.stepIndex]
			s.uncheckedDecisions = append(s.uncheckedDecisions, original.expectedFields)
		}
	}
}

// collectDecisions groups the decisions of the run by expect step, and gathers
// the journal's decisions for the steps that failed.
func (m *decisionMatcher) collectDecisions() {
	next := 0
	for i, s := range m.plan.steps {
		if s.verb != "expect" {
			continue
		}
		for ; next < len(m.runResult.decisions) && m.runResult.decisions[next].stepIndex < i; next++ {
			m.runDecisions[i] = append(m.runDecisions[i], next)
		}
		if m.runResult.hasUnexpectedDecisions(i) {
			for _, d := range s.decisions {
				m.journalDecisions = append(m.journalDecisions, journalDecision{
					decision:         d,
					stepIndex:        i,
					matchingRunIndex: noMatchingDecision,
				})
			}
		}
	}

	for ; next < len(m.runResult.decisions); next++ {
		m.runDecisions[len(m.plan.steps)] = append(m.runDecisions[len(m.plan.steps)], next)
	}
}

// match pairs each decision of the run with the first unpaired one in the
// journal that has the same kind, component and fields, and the same step or
// about the same time.
func (m *decisionMatcher) match() {
	for i := 0; i <= len(m.plan.steps); i++ {
		if i < len(m.plan.steps) && !m.runResult.hasUnexpectedDecisions(i) {
			continue
		}
		for _, runIndex := range m.runDecisions[i] {
			actual := m.runResult.decisions[runIndex]
			j := slices.IndexFunc(m.journalDecisions, func(original journalDecision) bool {
				isNear := original.stepIndex == i || (original.at-actual.at).Abs() <= maxProjectorReactionTime
				return original.matchingRunIndex == noMatchingDecision && original.matchKey == actual.matchKey && isNear
			})
			if j >= 0 {
				m.journalDecisions[j].matchingRunIndex = runIndex
				m.journalIndexByRunIndex[runIndex] = j
			}
		}
	}
}

// expectedDecisions returns the decisions that a run has made for an
// expectation, in the form in which the journal has them. If the run has made
// other ones than the journal, it returns false.
func (m *decisionMatcher) expectedDecisions(i int) (decisions yamlList, same bool) {
	decisions = yamlList{}
	for _, runIndex := range m.runDecisions[i] {
		j, ok := m.journalIndexByRunIndex[runIndex]
		if !ok {
			return nil, false
		}
		decisions = append(decisions, m.journalDecisions[j].expectedFields)
	}

	missing := slices.ContainsFunc(m.journalDecisions, func(original journalDecision) bool {
		return original.stepIndex == i && original.matchingRunIndex == noMatchingDecision
	})
	return decisions, !missing
}

// delayExpectation moves an expectation to a later time, if a run makes a
// decision a little later than the journal has it, but before the next event.
func (m *decisionMatcher) delayExpectation(i int, v *interpretation) (rerun bool) {
	s := &m.plan.steps[i]
	next := i + 1
	for next < len(m.plan.steps) && m.plan.steps[next].verb == "expect" {
		next++
	}
	if next < len(m.plan.steps) && m.plan.steps[next].verb != "advance" {
		return false // the next event follows at once, so there is no time to wait
	}

	var delay time.Duration
	for _, original := range m.journalDecisions {
		if original.stepIndex == i && original.matchingRunIndex != noMatchingDecision &&
			m.runResult.decisions[original.matchingRunIndex].stepIndex == next {
			delay = max(delay, m.runResult.decisions[original.matchingRunIndex].at-s.at)
		}
	}
	if delay > 0 {
		v.expectationDelays[s.sequence] += delay
	}
	return delay > 0
}

// splitMixedExpectation splits the expectation at step i wherever matched and
// unmatched decisions meet. Otherwise one extra decision in the run would cause
// the matched ones to be dropped from the expectation along with it.
func (m *decisionMatcher) splitMixedExpectation(i int, v *interpretation) (rerun bool) {
	for k := 1; k < len(m.runDecisions[i]); k++ {
		before, after := m.runDecisions[i][k-1], m.runDecisions[i][k]
		_, beforeMatched := m.journalIndexByRunIndex[before]
		_, afterMatched := m.journalIndexByRunIndex[after]
		if beforeMatched == afterMatched {
			continue
		}

		sequence := m.plan.lastEventBetween(m.runResult.decisions[before].stepIndex,
			m.runResult.decisions[after].stepIndex)
		if sequence != 0 && !v.needsExpectStepAfterRecord[sequence] {
			v.needsExpectStepAfterRecord[sequence] = true
			rerun = true
		}
	}
	return rerun
}

// lastEventBetween returns the record of the last event between two steps, or
// 0.
func (p *plan) lastEventBetween(from, before int) uint64 {
	for i := before - 1; i >= from; i-- {
		if isEvent(p.steps[i].verb) {
			return p.steps[i].sequence
		}
	}
	return 0
}
