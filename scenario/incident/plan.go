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
// The expected decisions and alerts have become remarks. In place of the
// decisions, "without" lists the kinds that neither the journal nor the run has
// since the previous expectation: here all but alert.

// step is one step of a plan: an action with its value, or an expectation if
// the verb is "expect".
type step struct {
	verb     string
	value    any
	sequence uint64   // sequence of the record from which the step was made
	remarks  []string // comments above the step in the file
	expect   object   // expected values of an expect step, instead of value
	weak     bool     // some expected values were removed

	// decisions are the journal's decisions since the previous expectation.
	decisions []decision
	// lostDecisions has those of these decisions that the run makes at
	// another step, where no expectation includes them. The file mentions
	// them in a comment; see [matching.noteLostDecisions].
	lostDecisions list
	at            time.Duration // time of an expectation, from the start of the scenario
}

// plan is a scenario under construction. Unlike a parsed scenario, it links
// each step to its record, so that a failure can be traced to the journal.
type plan struct {
	name, about string
	policy      policy.Policy
	targets     []journal.Target
	steps       []step
	omitted     []string // records and details that are missing in the scenario
}

// text returns the scenario as the text of a file.
func (p *plan) text() []byte {
	var b strings.Builder
	for _, line := range p.omitted {
		fmt.Fprintf(&b, "# Left out: %s\n", oneLine(line))
	}
	if weak, total := p.expectations(); weak > 0 {
		fmt.Fprintf(&b, "# %d of %d expectations say less than the journal, "+
			"since this version does not bring the rest about; each says what.\n",
			weak, total)
	}

	fmt.Fprintf(&b, "name: %s\n", quoteIfNeeded(p.name))
	fmt.Fprintf(&b, "about: %s\n", quoteIfNeeded(p.about))
	if rules := nonDefaultPolicy(p.policy); len(rules) > 0 {
		fmt.Fprintf(&b, "policy: %s\n", formatFlow(rules))
	}
	if len(p.targets) > 0 {
		var targets object
		for _, t := range p.targets {
			targets = append(targets, field{t.Name, targetOptions(&t)})
		}
		fmt.Fprintf(&b, "targets: %s\n", formatFlow(targets))
	}

	b.WriteString("steps:\n")
	for i := range p.steps {
		p.steps[i].write(&b)
	}
	return []byte(b.String())
}

// targetOptions returns the declaration of t in the header of the file.
func targetOptions(t *journal.Target) object {
	o := object{}.addIfSet("components", t.Components)
	if t.Observe && t.Kind == "k8s/election" {
		o = o.append("lock", true)
	} else if t.Observe {
		o = o.append("observe", true)
	}
	return o
}

// expectations counts the weakened expectations and the total.
func (p *plan) expectations() (weak, total int) {
	for i := range p.steps {
		if p.steps[i].verb == "expect" {
			total++
		}
		if p.steps[i].weak {
			weak++
		}
	}
	return weak, total
}

// write appends the step to b as an item of a YAML list.
func (s *step) write(b *strings.Builder) {
	for _, r := range s.remarks {
		fmt.Fprintf(b, "  # %s\n", oneLine(r))
	}
	if s.verb != "expect" {
		fmt.Fprintf(b, "  - %s: %s\n", s.verb, formatFlow(s.value))
		return
	}

	if len(s.expect) == 0 {
		return
	}
	b.WriteString("  - expect:\n")
	for _, f := range s.expect {
		fmt.Fprintf(b, "      %s: %s\n", f.key, formatFlow(f.value))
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

// writtenSteps returns the indexes of the steps that the file contains. Empty
// expectations are left out.
func (p *plan) writtenSteps() []int {
	var indexes []int
	for i := range p.steps {
		if p.steps[i].verb != "expect" || len(p.steps[i].expect) > 0 {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// weaken removes the expected values that a run does not meet, and adds a
// comment for each. It replaces failed decisions by "without"; see the example
// above.
func (p *plan) weaken(result *trial) {
	previous := 0 // step of the previous expectation
	for i := range p.steps {
		s := &p.steps[i]
		if s.verb != "expect" {
			continue
		}

		passed, failed := result.split(part{step: i}, s.expect)
		if len(s.lostDecisions) > 0 {
			s.noteDifference(field{"decisions", s.lostDecisions})
			s.lostDecisions = nil
		}
		for _, f := range failed {
			s.noteDifference(f)
			if f.key == "decisions" {
				madeKinds := append(s.kinds(), result.kindsBetween(previous, i)...)
				passed = passed.addIfSet("without", kindsExcept(madeKinds))
			}
		}

		s.expect = passed
		previous = i
	}
}

// kindsBetween returns the kinds of the decisions made in steps [from, before).
func (tr *trial) kindsBetween(from, before int) []string {
	var kinds []string
	for _, d := range tr.decisions {
		if from <= d.step && d.step < before {
			kinds = append(kinds, d.kind)
		}
	}
	return kinds
}

// noteDifference adds a comment with a value from the journal that the run does
// not have.
func (s *step) noteDifference(f field) {
	s.weak = true
	remark := fmt.Sprintf("This version differs from the journal, which has: %s: %s",
		f.key, formatFlow(f.value))
	s.remarks = append(s.remarks, remark)
}

// kinds returns the kinds of the decisions in the journal.
func (s *step) kinds() []string {
	var kinds []string
	for _, d := range s.decisions {
		kinds = append(kinds, d.kind)
	}
	return kinds
}

// kindsExcept returns the kinds of decisions that are not in a list.
func kindsExcept(kinds []string) []string {
	return slices.DeleteFunc(decisionKinds(), func(kind string) bool {
		return slices.Contains(kinds, kind)
	})
}

// omit remembers that something is missing in the scenario, for the comment in
// the file. It ignores repetitions.
func (p *plan) omit(format string, args ...any) {
	if line := fmt.Sprintf(format, args...); !slices.Contains(p.omitted, line) {
		p.omitted = append(p.omitted, line)
	}
}

// durationText returns a duration in the format of scenarios.
func durationText(d time.Duration) string { return policy.Duration(d).String() }
