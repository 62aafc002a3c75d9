package incident

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay"
)

// ErrInexpressible is wrapped by errors about records that can't be converted
// to a scenario.
var ErrInexpressible = errors.New("it can't be told as a scenario")

// Options select the records, and describe the scenario.
type Options struct {
	// Group is the group to convert.
	Group string
	// Name is the name of the scenario. It must match the name of its file.
	Name string
	// About describes the scenario. The default names the group and the range.
	About string

	// From and To are the first and the last record of the range. The first
	// steps of the scenario create the state from before the range.
	From, To replay.Position

	// Came reports the progress. It is called with the sequence of each
	// record that a run has reached. There are several runs, and each
	// starts with the first record. It may be nil.
	Came func(sequence uint64)
}

// File is a generated scenario.
type File struct {
	// Text is the scenario in YAML.
	Text []byte
	// Omitted describes the records and details that the scenario can't
	// express. Text lists them too.
	Omitted []string
	// Weakened counts the expectations that were reduced or removed because
	// this version of journald does not meet them.
	Weakened int
	// Expectations counts all expectations, including those that were reduced
	// or removed.
	Expectations int
}

// maxRecords limits the length of a scenario. Long ones are slow, because
// checking the invariants copies the view at every step.
const maxRecords = 2000

// maxTrialRuns is the number of runs after which the search settles for the
// best plan so far.
const maxTrialRuns = 60

// Write turns the journal of an incident into a regression test: a scenario
// file that replays the events of one group, and expects the decisions that
// journald made at the time.
//
// Some records are ambiguous. A takeover, for example, may be a restart or a
// second instance. Write therefore tries several interpretations, runs each as
// a scenario, and keeps the one that follows the journal furthest. Expectations
// that still fail become comments. If no scenario passes, the error wraps
// [ErrInexpressible].
//
// The records must start with the first one of the journal. Those of other
// groups are ignored, except takeovers.
func Write(ctx context.Context, records []journal.Record, opts Options) (*File, error) {
	selected := recordsOf(records, opts.Group)
	if len(selected) == 0 {
		return nil, fmt.Errorf("%w: the journal has no record of group %q",
			ErrInexpressible, opts.Group)
	}
	earlier, selected, err := splitRange(selected, &opts)
	switch {
	case err != nil:
		return nil, err
	case len(selected) > maxRecords:
		return nil, fmt.Errorf(
			"%w: there are %d records of group %s, and a scenario takes %d; select a shorter range",
			ErrInexpressible, len(selected), opts.Group, maxRecords)
	}

	w := &scenarioWriter{
		opts:               opts,
		recordsBeforeRange: earlier,
		records:            selected,
		interpretation:     newInterpretation(),
	}
	best, err := w.findBestPlan(ctx)
	if err != nil {
		return nil, err
	}
	if best, err = w.addHealthExpectations(ctx, best); err != nil {
		return nil, err
	}
	if err := w.dropFailedExpectations(ctx, best); err != nil {
		return nil, err
	}
	return w.buildFile(best.plan), nil
}

// recordsOf returns the records of a group, and the takeovers, which affect all
// groups. Of the takeovers before the group's first record it keeps only the
// last. It returns nil if the group has no record.
func recordsOf(records []journal.Record, group string) []journal.Record {
	var selected []journal.Record
	for i := range records {
		r := &records[i]
		started := len(selected) > 1 || len(selected) == 1 && !isTakeover(&selected[0])
		// A parked record can't be decoded, but its subject names its group.
		parked := r.Err != nil && strings.HasPrefix(r.Subject, groupPrefix(group))
		switch {
		case isTakeover(r) && !started:
			selected = []journal.Record{*r}
		case isTakeover(r), r.Event.Group == group, parked:
			for step := range r.Steps() {
				selected = append(selected, *step)
			}
		}
	}

	if len(selected) == 1 && isTakeover(&selected[0]) {
		return nil
	}
	if len(selected) > 1 && isTakeover(&selected[0]) {
		// The takeover may be much older. Start the scenario's clock at the
		// first record of the group.
		selected[0].Time = selected[1].Time
	}
	return selected
}

func isTakeover(r *journal.Record) bool {
	_, ok := r.Event.Data.(*journal.Takeover)
	return ok && r.Err == nil
}

func groupPrefix(group string) string {
	return strings.TrimSuffix(journal.Subjects(group), ">")
}

// scenarioWriter holds the state of the search for the scenario that matches
// the journal best. Each round of the search goes through three forms:
//
//	interpretation  one reading of the ambiguous records
//	plan            the scenario that follows from that reading
//	trialRun        the result of running that plan
type scenarioWriter struct {
	opts               Options
	recordsBeforeRange []journal.Record // before the range
	records            []journal.Record // in the range
	interpretation     interpretation   // the interpretation being tried
	trialRunCount      int              // counts toward maxTrialRuns
}

// translate builds the plan for the current interpretation of the records. It
// also returns the number of interpretations of each ambiguous record, by
// sequence.
func (w *scenarioWriter) translate() (*plan, map[uint64]int) {
	about := w.opts.About
	if about == "" {
		first, last := w.records[0].Sequence, w.records[len(w.records)-1].Sequence
		about = fmt.Sprintf("What the journal says of group %s, records %d to %d.",
			w.opts.Group, first, last)
	}
	p := &plan{name: w.opts.Name, description: about}
	t := translate(p, w.opts.Group, w.recordsBeforeRange, w.records, w.interpretation)
	return p, t.interpretationCounts
}

// testedPlan is a plan together with the result of running it.
type testedPlan struct {
	plan      *plan
	runResult *trialRun
	// interpretationCounts counts the interpretations of each ambiguous record,
	// by sequence.
	interpretationCounts map[uint64]int
	failedRecords        []uint64 // records with a failed expectation
}

// isBetterThan reports whether a follows the journal further than other. The
// number of failures only breaks ties, because one divergence tends to cause
// many later ones.
func (a *testedPlan) isBetterThan(other *testedPlan) bool {
	if len(a.failedRecords) == 0 || len(other.failedRecords) == 0 {
		return len(a.failedRecords) < len(other.failedRecords)
	}
	if a.failedRecords[0] != other.failedRecords[0] {
		return a.failedRecords[0] > other.failedRecords[0]
	}
	return len(a.failedRecords) < len(other.failedRecords)
}

// maxMatchingRounds limits how often one plan is run to align its expectations
// with the simulated decisions. Moving an expectation changes the next run, so
// that may take several rounds.
const maxMatchingRounds = 4

// testInterpretation translates, runs and matches the current interpretation of
// the records, until no expectation has to be moved to another step.
func (w *scenarioWriter) testInterpretation(ctx context.Context) (*testedPlan, error) {
	for n := 1; ; n++ {
		p, alternatives := w.translate()
		w.trialRunCount++
		result, err := w.runTrial(ctx, p)
		if err != nil {
			return nil, err
		}

		rerun := p.matchDecisions(result, &w.interpretation)
		if !rerun || n == maxMatchingRounds {
			return &testedPlan{
				plan:                 p,
				runResult:            result,
				interpretationCounts: alternatives,
				failedRecords:        p.failedRecords(result),
			}, nil
		}
	}
}

// findBestPlan returns the plan that follows the journal furthest, among those
// that it tries. Trying every combination would take exponential time, so it is
// greedy: it reinterprets one ambiguous record at a time, and keeps the change
// only if the result improves.
func (w *scenarioWriter) findBestPlan(ctx context.Context) (*testedPlan, error) {
	best, err := w.testInterpretation(ctx)
	if err != nil {
		return nil, err
	}

	tried := map[uint64]bool{}
	for w.trialRunCount < maxTrialRuns {
		sequence := best.nextAmbiguousRecord(tried)
		if sequence == 0 {
			break
		}
		tried[sequence] = true

		saved := w.interpretation.clone()
		w.interpretation.choiceByRecord[sequence] = alternativeChoice
		other, err := w.testInterpretation(ctx)
		if err != nil {
			return nil, err
		}
		if other.isBetterThan(best) {
			best = other
		} else {
			w.interpretation = saved
		}
	}
	return best, nil
}

// addHealthExpectations adds an expectation after each failed health run,
// provided that the scenario still passes. This pins the failure threshold: a
// lower one leads to the same decisions, only earlier, and would otherwise go
// unnoticed.
func (w *scenarioWriter) addHealthExpectations(ctx context.Context, best *testedPlan) (*testedPlan, error) {
	saved := w.interpretation.clone()
	for i := range w.records {
		if d, ok := w.records[i].Event.Data.(*journal.Health); ok && d.Status == "fail" {
			w.interpretation.needsExpectStepAfterRecord[w.records[i].Sequence] = true
		}
	}
	nothingAdded := len(w.interpretation.needsExpectStepAfterRecord) == len(saved.needsExpectStepAfterRecord)
	if len(best.failedRecords) > 0 || nothingAdded {
		w.interpretation = saved
		return best, nil
	}

	stronger, err := w.testInterpretation(ctx)
	if err != nil || len(stronger.failedRecords) == 0 {
		return stronger, err
	}
	w.interpretation = saved
	return best, nil
}

// nextAmbiguousRecord returns the sequence of the next ambiguous record to
// reinterpret, or 0 if none is left. It works backward from each failure in
// turn, since the nearest record is the likeliest cause.
func (a *testedPlan) nextAmbiguousRecord(tried map[uint64]bool) uint64 {
	alternatives := slices.Sorted(maps.Keys(a.interpretationCounts))
	for _, failed := range a.failedRecords {
		for _, sequence := range slices.Backward(alternatives) {
			if sequence <= failed && !tried[sequence] {
				return sequence
			}
		}
	}
	return 0
}

// dropFailedExpectations removes the failed expectations until the scenario
// passes, and lists them in the file.
func (w *scenarioWriter) dropFailedExpectations(ctx context.Context, a *testedPlan) error {
	for len(a.failedRecords) > 0 {
		// Removing expectations does not help if a step has aborted the run.
		if a.runResult.failedStep >= 0 {
			return fmt.Errorf("%w: at record %d: %w",
				ErrInexpressible, a.plan.steps[a.runResult.failedStep].sequence, a.runResult.err)
		}

		a.plan.dropFailedExpectations(a.runResult)
		result, err := w.runTrial(ctx, a.plan)
		if err != nil {
			return err
		}
		a.runResult = result
		a.failedRecords = a.plan.failedRecords(result)
	}
	return w.verify(ctx, a.plan)
}

func (w *scenarioWriter) buildFile(p *plan) *File {
	weak, all := p.countExpectations()
	return &File{Text: p.toYAML(), Omitted: p.omissionNotes, Weakened: weak, Expectations: all}
}
