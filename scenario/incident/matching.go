package incident

import (
	"slices"
	"time"
)

// matching reconciles a scenario that was generated from a journal (the plan)
// with the result of running it (the trial).
//
// The simulated projector decides at once. The real one needed some
// milliseconds, in which other events could arrive. The same decision can thus
// appear at different steps:
//
//	journal:  join a   join b    grant a
//	run:      join a   grant a   join b
//
// An expectation that was copied from the journal fails here, although the run
// is correct. matching pairs the decisions of both sides, and rewrites such
// expectations in the order of the run. It only considers expect steps with
// failed decisions.
type matching struct {
	plan    *plan
	trial   *trial
	journal []journalDecision

	// runDecisions maps an expect step to the decisions that the run has made
	// since the previous one, as indexes into trial.decisions. Those after the
	// last expect step have the key len(plan.steps).
	runDecisions map[int][]int

	// journalIndex maps a decision of the run to its match in journal.
	journalIndex map[int]int
	// expected holds the decisions of the run that an expectation covers.
	expected map[int]bool
}

// journalDecision is a decision in the journal, with the expectation that
// includes it.
type journalDecision struct {
	decision
	step  int
	match int // index of the same decision in the run, or unmatched
}

// unmatched marks a decision of the journal that has no counterpart in the run.
const unmatched = -1

// matchDecisions repairs the expectations that failed only because of the
// timing or order of decisions. Some repairs change v rather than p; rerun
// reports that the plan must be translated and run again for them to take
// effect.
func (p *plan) matchDecisions(result *trial, v *variant) (rerun bool) {
	m := &matching{
		plan:         p,
		trial:        result,
		runDecisions: map[int][]int{},
		journalIndex: map[int]int{},
		expected:     map[int]bool{},
	}
	m.collect()
	m.match()

	for i := range p.steps {
		if !result.decisionsFailed(i) {
			continue
		}
		rerun = m.delay(i, v) || rerun
		if decisions, ok := m.expectedDecisions(i); ok {
			p.steps[i].expect.set("decisions", decisions)
			delete(result.failedParts, part{step: i, path: decisionsPath})
			for _, runIndex := range m.runDecisions[i] {
				m.expected[runIndex] = true
			}
			continue
		}
		rerun = m.isolate(i, v) || rerun
	}

	m.noteLostDecisions()
	return rerun
}

// noteLostDecisions remembers decisions in the journal that no expectation
// includes any more, although the expectation at their step passes. The run has
// made them together with other decisions, or after the last step.
func (m *matching) noteLostDecisions() {
	for _, original := range m.journal {
		if !m.expected[original.match] && !m.trial.decisionsFailed(original.step) {
			s := &m.plan.steps[original.step]
			s.lostDecisions = append(s.lostDecisions, original.value)
		}
	}
}

// collect groups the decisions of the run by expect step, and gathers the
// journal's decisions for the steps that failed.
func (m *matching) collect() {
	next := 0
	for i, s := range m.plan.steps {
		if s.verb != "expect" {
			continue
		}
		for ; next < len(m.trial.decisions) && m.trial.decisions[next].step < i; next++ {
			m.runDecisions[i] = append(m.runDecisions[i], next)
		}
		if m.trial.decisionsFailed(i) {
			for _, d := range s.decisions {
				m.journal = append(m.journal, journalDecision{decision: d, step: i, match: unmatched})
			}
		}
	}

	for ; next < len(m.trial.decisions); next++ {
		m.runDecisions[len(m.plan.steps)] = append(m.runDecisions[len(m.plan.steps)], next)
	}
}

// match pairs each decision of the run with the first unpaired one in the
// journal that has the same signature, and the same step or about the same
// time.
func (m *matching) match() {
	for i := 0; i <= len(m.plan.steps); i++ {
		if i < len(m.plan.steps) && !m.trial.decisionsFailed(i) {
			continue
		}
		for _, runIndex := range m.runDecisions[i] {
			actual := m.trial.decisions[runIndex]
			j := slices.IndexFunc(m.journal, func(original journalDecision) bool {
				isNear := original.step == i || (original.at-actual.at).Abs() <= reactionTime
				return original.match == unmatched && original.signature == actual.signature && isNear
			})
			if j >= 0 {
				m.journal[j].match = runIndex
				m.journalIndex[runIndex] = j
			}
		}
	}
}

// expectedDecisions returns the decisions that a run has made for an
// expectation, in the form in which the journal has them. If the run has made
// other ones than the journal, it returns false.
func (m *matching) expectedDecisions(i int) (decisions list, same bool) {
	decisions = list{}
	for _, runIndex := range m.runDecisions[i] {
		j, ok := m.journalIndex[runIndex]
		if !ok {
			return nil, false
		}
		decisions = append(decisions, m.journal[j].value)
	}

	missing := slices.ContainsFunc(m.journal, func(original journalDecision) bool {
		return original.step == i && original.match == unmatched
	})
	return decisions, !missing
}

// delay moves an expectation to a later time, if a run makes a decision a
// little later than the journal has it, but before the next event.
func (m *matching) delay(i int, v *variant) (rerun bool) {
	s := &m.plan.steps[i]
	next := i + 1
	for next < len(m.plan.steps) && m.plan.steps[next].verb == "expect" {
		next++
	}
	if next < len(m.plan.steps) && m.plan.steps[next].verb != "advance" {
		return false // the next event follows at once, so there is no time to wait
	}

	var delay time.Duration
	for _, original := range m.journal {
		if original.step == i && original.match != unmatched &&
			m.trial.decisions[original.match].step == next {
			delay = max(delay, m.trial.decisions[original.match].at-s.at)
		}
	}
	if delay > 0 {
		v.delays[s.sequence] += delay
	}
	return delay > 0
}

// isolate splits the expectation at step i wherever matched and unmatched
// decisions meet. Otherwise one extra decision in the run would cause the
// matched ones to be weakened along with it.
func (m *matching) isolate(i int, v *variant) (rerun bool) {
	for k := 1; k < len(m.runDecisions[i]); k++ {
		before, after := m.runDecisions[i][k-1], m.runDecisions[i][k]
		_, beforeMatched := m.journalIndex[before]
		_, afterMatched := m.journalIndex[after]
		if beforeMatched == afterMatched {
			continue
		}

		sequence := m.plan.lastEventBetween(m.trial.decisions[before].step,
			m.trial.decisions[after].step)
		if sequence != 0 && !v.expectAfter[sequence] {
			v.expectAfter[sequence] = true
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
