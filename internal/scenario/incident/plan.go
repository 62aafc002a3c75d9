package incident

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// A plan is a scenario file that is being generated from a journal. The file
// must pass, even if this version of journald decides differently from the one
// that wrote the journal. An expectation that fails is therefore weakened: the
// failing values are moved into comments.
//
// In this shortened example, the journal has an alert "Invented", which the run
// of the scenario does not raise:
//
//	# 1 of 1 expectations say less than the journal, since this version ...
//	name: a
//	about: "What the journal says of group g, records 1 to 4."
//	targets: {cm: {}}
//	steps:
//	  - grant: {component: c, candidate: k, session: S1}
//	  - advance: "1m"
//	  # This version differs from the journal, which has: decisions: [{alert: {name: Invented}}]
//	  # This version differs from the journal, which has: alerts: [Invented]
//	  - expect:
//	      view: {c: {phase: granted, candidate: k}}
//	      without: [yield, hold, grant, revoke, stale, clear]
//
// The expected decisions and alerts have become comments. In place of the
// decisions, "without" lists the kinds that neither the journal nor the run has
// since the previous expectation: here all but alert.

// step is one step of a plan: an action with its value, or an expectation if
// the verb is "expect".
type step struct {
	verb                   string
	arguments              any
	sequence               uint64   // sequence of the record from which the step was made
	comments               []string // comments above the step in the file
	expectedValues         yamlMap  // for an expect step, instead of arguments
	hasDroppedExpectations bool     // some expected values were removed

	// decisions are the journal's decisions since the previous expectation.
	decisions []decision
	// uncheckedDecisions has the journal's decisions that the run makes at
	// another step, where no expectation includes them. The file mentions them
	// in a comment; see [decisionMatcher.noteUncheckedDecisions].
	uncheckedDecisions yamlList
	at                 time.Duration // time of an expectation, from the start of the scenario
}

// plan is a scenario under construction. Unlike a parsed scenario, it links
// each step to its record, so that a failure can be traced to the journal.
type plan struct {
	name, description string
	policy            policy.Policy
	targets           []journal.Target
	notesLapses       bool
	steps             []step
	omissionNotes     []string // records and details that are missing in the scenario
}

// toYAML returns the scenario as the text of a file.
func (p *plan) toYAML() []byte {
	var b strings.Builder
	for _, line := range p.omissionNotes {
		fmt.Fprintf(&b, "# Left out: %s\n", oneLine(line))
	}
	if weak, total := p.countExpectations(); weak > 0 {
		fmt.Fprintf(&b, "# %d of %d expectations say less than the journal, "+
			"since this version does not bring the rest about; each says what.\n",
			weak, total)
	}

	fmt.Fprintf(&b, "name: %s\n", quoteIfNeeded(p.name))
	fmt.Fprintf(&b, "about: %s\n", quoteIfNeeded(p.description))
	if rules := nonDefaultPolicy(p.policy); len(rules) > 0 {
		fmt.Fprintf(&b, "policy: %s\n", formatInlineYAML(rules))
	}
	if p.notesLapses {
		b.WriteString("lapses: true\n")
	}
	if len(p.targets) > 0 {
		var targets yamlMap
		for _, t := range p.targets {
			targets = append(targets, yamlField{t.Name, targetOptions(&t)})
		}
		fmt.Fprintf(&b, "targets: %s\n", formatInlineYAML(targets))
	}

	b.WriteString("steps:\n")
	for i := range p.steps {
		p.steps[i].write(&b)
	}
	return []byte(b.String())
}

// targetOptions returns the declaration of t in the header of the file.
func targetOptions(t *journal.Target) yamlMap {
	o := yamlMap{}.addIfSet("components", t.Components)
	if t.Observe && t.Kind == "k8s/election" {
		o = o.append("lock", true)
	} else if t.Observe {
		o = o.append("observe", true)
	}
	return o
}

// countExpectations counts the expect steps from which failed values were
// removed, and all expect steps.
func (p *plan) countExpectations() (weak, total int) {
	for i := range p.steps {
		if p.steps[i].verb == "expect" {
			total++
		}
		if p.steps[i].hasDroppedExpectations {
			weak++
		}
	}
	return weak, total
}

// write appends the step to b as an item of a YAML list.
func (s *step) write(b *strings.Builder) {
	for _, r := range s.comments {
		fmt.Fprintf(b, "  # %s\n", oneLine(r))
	}
	if s.verb != "expect" {
		fmt.Fprintf(b, "  - %s: %s\n", s.verb, formatInlineYAML(s.arguments))
		return
	}

	if len(s.expectedValues) == 0 {
		return
	}
	b.WriteString("  - expect:\n")
	for _, f := range s.expectedValues {
		fmt.Fprintf(b, "      %s: %s\n", f.key, formatInlineYAML(f.value))
	}
}

// oneLine makes s safe for a YAML comment. Comments have no escapes, so a line
// break in a user's text would otherwise end the comment.
func oneLine(s string) string {
	s = strings.Join(strings.Fields(s), " ")
	return strings.Map(func(r rune) rune {
		if strconv.IsPrint(r) {
			return r
		}
		return '?'
	}, s)
}

// nonEmptyStepIndexes returns the indexes of the steps that the file contains.
// Empty expectations are left out.
func (p *plan) nonEmptyStepIndexes() []int {
	var indexes []int
	for i := range p.steps {
		if p.steps[i].verb != "expect" || len(p.steps[i].expectedValues) > 0 {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// dropFailedExpectations removes the expected values that a run does not meet,
// and adds a comment for each. If the decisions differ, the step only forbids
// the kinds that neither the journal nor the run has.
func (p *plan) dropFailedExpectations(result *trialRun) {
	previous := 0 // step of the previous expectation
	for i := range p.steps {
		s := &p.steps[i]
		if s.verb != "expect" {
			continue
		}

		passed, failed := result.splitPassedAndFailed(expectationPart{step: i}, s.expectedValues)
		if len(s.uncheckedDecisions) > 0 {
			s.noteDifference(yamlField{"decisions", s.uncheckedDecisions})
			s.uncheckedDecisions = nil
		}
		for _, f := range failed {
			s.noteDifference(f)
			if f.key == "decisions" {
				madeKinds := append(s.decisionKinds(), result.decisionKindsBetween(previous, i)...)
				passed = passed.addIfSet("without", decisionKindsExcept(madeKinds))
			}
		}

		s.expectedValues = passed
		previous = i
	}
}

// decisionKindsBetween returns the kinds of the decisions made in steps [from,
// before).
func (tr *trialRun) decisionKindsBetween(from, before int) []string {
	var kinds []string
	for _, d := range tr.decisions {
		if from <= d.stepIndex && d.stepIndex < before {
			kinds = append(kinds, d.kind)
		}
	}
	return kinds
}

// noteDifference adds a comment with a value from the journal that the run does
// not have.
func (s *step) noteDifference(f yamlField) {
	s.hasDroppedExpectations = true
	remark := fmt.Sprintf("This version differs from the journal, which has: %s: %s",
		f.key, formatInlineYAML(f.value))
	s.comments = append(s.comments, remark)
}

// decisionKinds returns the kinds of the decisions in the journal.
func (s *step) decisionKinds() []string {
	var kinds []string
	for _, d := range s.decisions {
		kinds = append(kinds, d.kind)
	}
	return kinds
}

// decisionKindsExcept returns the kinds of decisions that are not in a list.
func decisionKindsExcept(kinds []string) []string {
	return slices.DeleteFunc(decisionKinds(), func(kind string) bool {
		return slices.Contains(kinds, kind)
	})
}

// noteOmission remembers that something is missing in the scenario, for the
// comment in the file. It ignores repetitions.
func (p *plan) noteOmission(format string, args ...any) {
	if line := fmt.Sprintf(format, args...); !slices.Contains(p.omissionNotes, line) {
		p.omissionNotes = append(p.omissionNotes, line)
	}
}

// durationText returns a duration in the format of scenarios.
func durationText(d time.Duration) string { return policy.Duration(d).String() }
