package incident

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// translator converts the journal records of one group to a plan, a scenario
// that replays them.
//
// The journal mixes the projector's inputs, the events of services and
// operators, with its outputs, the decisions and pushes. An input becomes a
// step immediately. Outputs accumulate until the next input, and are then
// flushed as a single expectation:
//
//	journal              scenario
//	0s  join of a        - join: {candidate: a}
//	0s  grant to a       - expect: {decisions: [{grant: {candidate: a}}]}
//	                     - advance: 5s
//	5s  leave of a       - leave: {candidate: a}
//
// A translator makes a single pass over the records, and is then discarded.
type translator struct {
	*plan
	group   string
	records []journal.Record
	interpretation
	// interpretationCounts counts the interpretations of each ambiguous record,
	// by sequence.
	interpretationCounts map[uint64]int

	view          *view.View             // state after the records converted so far
	startTime     time.Time              // journal time at which the scenario starts
	clock         time.Duration          // scenario time after the last step
	inferredSteps map[int][]inferredStep // inferred steps, by index of the next record

	eventIDs         []string              // events sent so far, to detect redelivery
	confirmAttempts  map[sessionKey]uint64 // highest confirm attempt
	healthRuns       map[checkKey]uint64   // highest run number
	sessionNames     map[sessionKey]string // see sessionName
	targetStates     map[string]*targetState
	sawTakeover      bool // a takeover was already converted
	startsMidJournal bool // the range starts after the first record of the group

	// hasSeveralComponents is set if the records concern more than one
	// component.
	hasSeveralComponents bool

	// Pending changes, which the next expectation will cover.

	verdict           view.Verdict // verdict on the last event, if it had no effect
	pendingDecisions  []decision
	changedComponents map[string]bool            // components with a decision
	alertsChanged     bool                       // alerts were raised or cleared
	pushedEntries     map[string]map[string]bool // pushed components, by target
	lastChangeTime    time.Duration              // scenario time of the last decision or push
	pushWasRetried    bool                       // a push has succeeded after a failure
	lastSequence      uint64                     // sequence of the last record that was converted
	lastClockAdvance  time.Duration              // length of the last "advance" step
}

// sessionKey identifies a session within the group.
type sessionKey struct{ component, session string }

// checkKey identifies a health check of one process.
type checkKey struct{ candidate, incarnation, check string }

// interpretation holds the choices that the journal leaves open. Together with
// the records, it determines the generated scenario. All maps are keyed by
// record sequence.
type interpretation struct {
	// choiceByRecord selects the interpretation of an ambiguous record. A
	// record without an entry gets the default one.
	choiceByRecord map[uint64]int

	// expectationDelays postpones an expectation, where the run decides later
	// than the real projector did.
	expectationDelays map[uint64]time.Duration

	// needsExpectStepAfterRecord forces an expectation after a record.
	needsExpectStepAfterRecord map[uint64]bool
}

// An ambiguous record has two interpretations: the default and one alternative.
const (
	alternativeChoice = 1
	choiceCount       = 2
)

func newInterpretation() interpretation {
	return interpretation{
		choiceByRecord:             map[uint64]int{},
		expectationDelays:          map[uint64]time.Duration{},
		needsExpectStepAfterRecord: map[uint64]bool{},
	}
}

func (v interpretation) clone() interpretation {
	return interpretation{
		choiceByRecord:             maps.Clone(v.choiceByRecord),
		expectationDelays:          maps.Clone(v.expectationDelays),
		needsExpectStepAfterRecord: maps.Clone(v.needsExpectStepAfterRecord),
	}
}

// targetState is the content of a target, according to the records so far.
type targetState struct {
	entries  map[string]*journal.LeaderInfo
	fence    uint64
	revision uint64
}

// inferredStep is an inferred step, which has no record of its own.
type inferredStep struct {
	at    time.Time
	verb  string
	value any
}

// translate fills p with the steps for records. The records before the range
// only contribute the initial state.
func translate(p *plan, group string, before, records []journal.Record, v interpretation) *translator {
	t := &translator{
		plan:                 p,
		group:                group,
		records:              records,
		interpretation:       v,
		interpretationCounts: map[uint64]int{},
		view:                 view.New(),
		confirmAttempts:      map[sessionKey]uint64{},
		healthRuns:           map[checkKey]uint64{},
		sessionNames:         map[sessionKey]string{},
		targetStates:         map[string]*targetState{},
		changedComponents:    map[string]bool{},
		pushedEntries:        map[string]map[string]bool{},
	}

	for i := range before {
		t.apply(&before[i])
	}
	t.hasSeveralComponents = hasSeveralComponents(records)
	t.setInitialPolicy(before)
	t.inferredSteps = inferFaultSteps(t, before)
	if len(before) > 0 {
		t.startsMidJournal = true
		t.addInitialState()
		t.startAtFirstInferredStep()
		t.copyTargetStates(t.view.Group(group))
	}

	for i := 0; i < len(records); i++ {
		i += t.translateRecord(i)
	}
	t.finish()
	return t
}

// apply applies a record to the view, but keeps the group, which a scenario always has.
func (t *translator) apply(r *journal.Record) view.Result {
	if d, ok := r.Event.Data.(*journal.Forget); ok && r.Event.Component == "" && len(d.Candidates) == 0 {
		return view.Result{Verdict: view.Void, Group: t.view.Group(t.group)}
	}
	return t.view.Apply(r)
}

// startAtFirstInferredStep moves the start of the scenario to the first
// inferred step, such as a silence that began before the range.
func (t *translator) startAtFirstInferredStep() {
	for _, inserts := range t.inferredSteps {
		for _, ins := range inserts {
			if ins.at.Before(t.startTime) {
				t.startTime = ins.at
			}
		}
	}
}

// hasSeveralComponents reports whether records concern more than one component.
func hasSeveralComponents(records []journal.Record) bool {
	first := ""
	for i := range records {
		c := records[i].Event.Component
		if first != "" && c != "" && c != first {
			return true
		}
		first = cmp.Or(first, c)
	}
	return false
}

// setInitialPolicy sets the policy at the start of the scenario. It is the one
// before the range, or the first one from the configuration of the projector,
// or the default.
func (t *translator) setInitialPolicy(before []journal.Record) {
	t.startTime = t.records[0].Time
	t.policy = policy.Default()
	if g := t.view.Group(t.group); g != nil && len(before) > 0 {
		t.policy = g.Policy
		t.addTargets(g.Targets)
	} else {
		t.useConfiguredPolicy()
	}
	if len(t.targets) == 0 {
		// A scenario that declares no target gets one named "cm".
		t.targetStates["cm"] = &targetState{entries: map[string]*journal.LeaderInfo{}}
	}
}

// useConfiguredPolicy takes the first policy and the targets from the
// configuration of the projector.
func (t *translator) useConfiguredPolicy() {
	for i := range t.records {
		d, ok := t.records[i].Event.Data.(*journal.Policy)
		if !ok || t.records[i].Err != nil || d.Decision == nil {
			continue
		}
		t.policy = d.Policy
		if d.Targets != nil {
			t.addTargets(*d.Targets)
		}
		return
	}
}

// addTargets adds the targets that a scenario can have. If the policy says that
// another system publishes the leaders (authority: backend), all of them are
// guarded. Otherwise none is.
func (t *translator) addTargets(all []journal.Target) {
	for _, spec := range all {
		if !spec.Observe && spec.Guarded != (t.policy.Authority == policy.Backend) {
			t.noteOmission("target %s: in a scenario all targets of a group "+
				"that are not observed are guarded, or none", spec.Name)
			continue
		}
		t.targets = append(t.targets, spec)
		t.targetStates[spec.Name] = &targetState{entries: map[string]*journal.LeaderInfo{}}
	}
}

// translateRecord adds the inferred steps that precede record i, then converts
// the record. consumed counts the following records that it converted as well.
func (t *translator) translateRecord(i int) (consumed int) {
	r := &t.records[i]
	inserts := t.inferredSteps[i]
	slices.SortStableFunc(inserts, func(a, b inferredStep) int { return a.at.Compare(b.at) })
	for _, ins := range inserts {
		t.flushAndAdvanceClock(ins.at)
		t.addStep(ins.verb, ins.value, r.Sequence)
	}

	t.lastSequence = r.Sequence
	if isFromProjector(r) {
		t.noteDecision(r)
		return 0
	}

	stepsBefore := len(t.steps)
	if w, ok := r.Event.Data.(*journal.Watch); ok && r.Err == nil {
		consumed = t.translateObservation(i, w)
	} else {
		t.addEvent(r)
	}

	// If the event had no effect in the journal, expect the same verdict from
	// the run.
	for j := i; j <= i+consumed; j++ {
		result := t.apply(&t.records[j])
		if len(t.steps) > stepsBefore && result.Verdict != view.Applied &&
			isEvent(t.steps[len(t.steps)-1].verb) {
			t.verdict = result.Verdict
		}
		t.lastSequence = t.records[j].Sequence
	}
	if t.needsExpectStepAfterRecord[t.lastSequence] {
		t.addExpectation()
	}
	return consumed
}

// isEvent reports whether a step is an event, so that it has a verdict.
func isEvent(verb string) bool {
	return !slices.Contains([]string{"write", "drop", "advance", "deaf", "hear"}, verb)
}

// isFromProjector reports whether the projector writes this kind of record in a
// run.
func isFromProjector(r *journal.Record) bool {
	if r.Err != nil {
		return false
	}
	switch r.Event.Data.(type) {
	case *journal.Takeover, *journal.Checkpoint, *journal.Cut, *journal.Restore:
		return true
	case *journal.Withdraw:
		return r.Event.Role() == journal.RoleProjector
	}
	d, _ := journal.DecisionOf(r.Event.Data)
	return d != nil
}

// addStep adds a step at the current time.
func (t *translator) addStep(verb string, value any, sequence uint64) {
	t.steps = append(t.steps, step{verb: verb, arguments: value, sequence: sequence})
}

// addEventStep adds a step that sends r's event. It remembers the event,
// because a "redeliver" step refers to one by counting back.
func (t *translator) addEventStep(verb string, value yamlMap, r *journal.Record) {
	t.addStep(verb, value, r.Sequence)
	t.eventIDs = append(t.eventIDs, r.Event.MessageID())
}

// advanceClock moves the scenario's clock to a time in the journal. It rounds
// up to whole milliseconds, so that timeouts that had passed in the journal
// have also passed here.
func (t *translator) advanceClock(at time.Time) {
	elapsed := at.Sub(t.startTime)
	if rest := elapsed % time.Millisecond; rest > 0 {
		elapsed += time.Millisecond - rest
	}
	t.advanceClockToOffset(elapsed)
}

// advanceClockToOffset moves the clock forward, merging consecutive "advance"
// steps.
func (t *translator) advanceClockToOffset(elapsed time.Duration) {
	if elapsed <= t.clock {
		return
	}
	if n := len(t.steps); n > 0 && t.steps[n-1].verb == "advance" {
		t.steps = t.steps[:n-1]
		t.clock -= t.lastClockAdvance
	}
	t.lastClockAdvance = elapsed - t.clock
	t.addStep("advance", durationText(t.lastClockAdvance), t.lastSequence)
	t.clock = elapsed
}

// addEvent adds an event by a service, an observer or an operator.
func (t *translator) addEvent(r *journal.Record) {
	t.flushAndAdvanceClock(r.Time)
	if r.Err != nil {
		// The record could not be decoded, so replay its raw text.
		if !utf8.Valid(r.Raw) {
			t.noteOmission("record %d, which is not text and had no effect", r.Sequence)
			return
		}
		t.addStep("append", string(r.Raw), r.Sequence)
		t.eventIDs = append(t.eventIDs, "")
		return
	}

	if n := slices.Index(t.eventIDs, r.Event.MessageID()); n >= 0 {
		t.addStep("redeliver", len(t.eventIDs)-n, r.Sequence)
		return
	}
	if t.omitUnapproved(r) {
		return
	}

	value, ok := t.eventArguments(r)
	if !ok {
		return
	}
	kind := r.Event.Data.Kind()
	if (kind == "grant" || kind == "revoke") && r.Event.Role() == journal.RoleObserver {
		value = value.append("observed", ageText(r, r.Event.Time))
	}
	t.addEventStep(kind, value, r)
}

// noteDecision stores a record by the projector for the next expectation.
func (t *translator) noteDecision(r *journal.Record) {
	if _, ok := r.Event.Data.(*journal.Takeover); ok {
		t.addTakeover(r)
		t.apply(r)
		return
	}

	// The first configured policy is in the header of the file. A later one
	// means that the configuration has changed.
	g := t.view.Group(t.group)
	if d, ok := r.Event.Data.(*journal.Policy); ok && g != nil && g.FromFile != nil {
		t.addPolicy(r, d)
		return
	}

	result := t.apply(r)
	if d, ok := r.Event.Data.(*journal.Push); ok {
		t.notePush(r, d, result)
		return
	}
	if result.Verdict == view.Void || !isCheckedDecisionKind(r.Event.Data) {
		return
	}

	kind, at := r.Event.Data.Kind(), r.Time.Sub(t.startTime)
	t.pendingDecisions = append(t.pendingDecisions, decision{
		kind:           kind,
		expectedFields: yamlMap{{kind, t.expectedDecisionFields(r)}},
		matchKey:       decisionMatchKey(r),
		at:             at,
	})
	t.lastChangeTime = max(t.lastChangeTime, at)
	if r.Event.Component != "" {
		t.changedComponents[r.Event.Component] = true
	}
	switch r.Event.Data.(type) {
	case *journal.Alert, *journal.Clear:
		t.alertsChanged = true
	}
}

// isCheckedDecisionKind reports whether expectations include this kind of
// decision.
func isCheckedDecisionKind(data journal.Data) bool {
	return slices.Contains(decisionKinds(), data.Kind())
}

func decisionKinds() []string {
	return []string{"yield", "hold", "grant", "revoke", "stale", "alert", "clear"}
}

// addPolicy adds a change of the projector's configuration. It becomes an
// operator's policy, because a scenario can't change its configuration.
func (t *translator) addPolicy(r *journal.Record, d *journal.Policy) {
	if result := t.apply(r); result.Verdict != view.Applied || d.Settles != 0 {
		return
	}
	t.flushAndAdvanceClock(r.Time)
	t.addEventStep("policy", yamlMap{
		{"policy", policyAsMap(d.Policy)},
		{"actor", "journald"},
		{"reason", d.Reason},
	}, r)
}

// addTakeover converts a takeover. The first needs no step, because every run
// starts a projector. A later one is ambiguous: it is a restart by default, and
// alternatively a second active instance.
func (t *translator) addTakeover(r *journal.Record) {
	if !t.sawTakeover {
		t.sawTakeover = true
		return
	}

	t.interpretationCounts[r.Sequence] = choiceCount
	t.flushAndAdvanceClock(r.Time)
	action := "restart"
	if t.choiceByRecord[r.Sequence] == alternativeChoice {
		action = "second"
	}
	t.addStep("projector", action, r.Sequence)
}

// notePush stores the content of a target after a push.
func (t *translator) notePush(r *journal.Record, d *journal.Push, result view.Result) {
	state := t.targetStates[d.Target]
	c := result.Component
	if state == nil || d.Outcome != journal.OK || result.Verdict == view.Void {
		return
	}
	if c == nil || c.Intent == nil || d.Intent != c.Intent.Sequence {
		return
	}

	state.entries[c.Name] = c.Intent.Leader
	state.fence = max(state.fence, d.Intent)
	state.revision = d.Revision
	t.markEntryPushed(d.Target, c.Name)
	t.lastChangeTime = max(t.lastChangeTime, r.Time.Sub(t.startTime))
	t.pushWasRetried = t.pushWasRetried || d.Attempt > 1
}

// markEntryPushed includes an entry of a target in the next expectation.
func (t *translator) markEntryPushed(target, component string) {
	if t.pushedEntries[target] == nil {
		t.pushedEntries[target] = map[string]bool{}
	}
	t.pushedEntries[target][component] = true
}

// flushAndAdvanceClock adds the expectations that are due, and moves the clock
// to the time of the next step.
func (t *translator) flushAndAdvanceClock(at time.Time) {
	t.flushExpectation(at)
	t.advanceClock(at)
}

// withActorAndReason adds the actor and the reason of an operator's order.
func withActorAndReason(o yamlMap, d journal.Order) yamlMap {
	return append(o, yamlField{"actor", strings.TrimSpace(d.Actor)}, yamlField{"reason", d.Reason})
}
