package replay

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/lib/feature"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// Options select the range of a journal that a timeline covers, and the entries
// that it emits.
type Options struct {
	// Group and Component restrict the replay. If empty, they match all.
	Group     string
	Component string

	// Start is the view after a record, such as a snapshot. The replay begins with
	// the next record, and changes the view. If nil, it begins with record 1.
	Start *view.View

	// From and To are the inclusive bounds of the range.
	From, To Position

	// Emit is called with every entry of the range, in the order of their
	// records. It may keep the entry. An error ends the replay. If Emit is
	// nil, there is only the summary.
	Emit func(*Entry) error

	// Kinds lists the kinds of entries to emit; see [EntryKinds]. If empty,
	// all kinds are emitted.
	Kinds []string

	// Only is the old name of Kinds.
	//
	// Deprecated: use Kinds.
	Only []string

	// NoSummary lets a timeline that never ends drop the totals of forgotten components.
	NoSummary bool

	// LongerThan is the duration that a period without a leader must exceed
	// to be emitted and counted.
	LongerThan time.Duration
}

// ErrRangeEnded reports that a record is after the range. The caller can stop
// reading.
var ErrRangeEnded = errors.New("the range is over")

// Timeline turns the records of a journal into a history that people can read:
// terms, gaps (periods without a leader), alerts and so on. A gap has no record
// of its own, so the timeline applies each record to a view, the state derived
// from the journal, and compares the state before and after.
//
// Pass every record to [Timeline.Add], from record 1 or from [Options.Start] on,
// and then call [Timeline.End]. The treatment of a record depends on its place:
//
//	before From  updates the state
//	From to To   also emits entries and counts toward the summary
//	after To     is only searched; see interruptionLookahead
//
// Memory use grows with the number of components, not with the length of the
// journal. A Timeline is not safe for concurrent use.
type Timeline struct {
	options    Options
	view       *view.View
	clock      monotoneClock
	components map[componentKey]*componentState

	// unobservedSince holds the start of each ongoing interruption, a period in
	// which journald can't see the elections of another system.
	unobservedSince map[observerKey]time.Time
	// deferredGapsByGroup holds the gaps that ended while an observer was
	// interrupted, by group.
	deferredGapsByGroup   map[string][]unreportedGap
	interruptionLookahead interruptionLookahead

	emitErr error // first error that Emit returned

	hasReachedRange bool // the start of the range has been reached
	rangeStart      time.Time
	hasForgotten    bool
	hasWholePast    bool // the range begins with the first record
	summary         Summary

	// The fields below describe the record that Add is processing.

	event               *journal.Event
	timeCorrectedRecord journal.Record // copy of it, if its time needed correcting
	group               *view.Group    // its group, or nil if the view has none
	entryTemplate       Entry          // fields common to all its entries
	eventOccurredAt     time.Time      // time of the change, which may be recorded late
	stateBefore         stateBeforeRecord
}

// componentKey identifies a component, or a group if the component is empty.
type componentKey struct{ group, component string }

// componentState is the state of a component that the timeline needs and the
// view doesn't have.
type componentState struct {
	Totals

	// unmeasuredEpoch is that of the last superseded term in Unmeasured. A late gap may date its end.
	unmeasuredEpoch uint64

	gapSince               time.Time // start of the current gap, or zero
	ledSince               time.Time // start of the current work of leaders, or zero
	gapCause               string
	gapVacancy             view.Vacancy
	gapBeganWithLeaderLoss bool // the gap began because a leader stopped or a term ended
	gapBeforeFirstLeader   bool // the gap began before the component's first leader

	// directHandoverGrantSequence is set if a decision of journald opened the
	// gap, and is the sequence right after that decision. A grant there
	// completes a direct handover, which does not count as a gap.
	directHandoverGrantSequence uint64

	// leaseExpiredSince is the time at which the holder of the open term
	// lost its lease, if no other candidate has taken over since.
	leaseExpiredSince time.Time

	releaseReason   string // with which the open term was released
	confirmAttempts int    // number of confirms and retries in the open term
	termOverlaps    []view.Overlap
}

// stateBeforeRecord is the state that the current record may change. It is read
// before the view applies the record.
type stateBeforeRecord struct {
	isFromBackup bool // see [view.Component.IsFromBackup]

	// term is the open term. The view may change it in place, but never its
	// candidate, session, epoch or start.
	term          *view.Term
	termConfirmed bool

	interruption *view.Interruption // a copy of the component's ongoing one, before a watch

	intent              *view.Intent
	target              targetBeforeRecord
	candidateComponents []string // components of the candidate that joins or leaves
	candidateHealth     string   // health of the candidate before its health run: pass, fail or empty
	healthCheckStatus   string   // previous status of the check that ran

	// isProjectorGrantOrRevoke is set if the record is a grant or a revoke by
	// the projector.
	isProjectorGrantOrRevoke bool
	releasesLostLease        bool // the record is a release with the reason lost
	decisionCauses           []Cause
}

// targetBeforeRecord is the state of a target before a push or an observation.
// Comparing it with the state afterwards reveals a drift or a repair.
type targetBeforeRecord struct {
	state          string
	driftCount     int
	outOfSyncSince time.Time
	entryErasedAt  time.Time
}

// NewTimeline returns a timeline that is at its start.
func NewTimeline(o Options) *Timeline {
	if len(o.Kinds) == 0 {
		o.Kinds = o.Only
	}
	t := &Timeline{
		options:             o,
		view:                view.New(),
		components:          map[componentKey]*componentState{},
		unobservedSince:     map[observerKey]time.Time{},
		deferredGapsByGroup: map[string][]unreportedGap{},
	}
	if o.Start != nil {
		t.resume(o.Start)
	}
	return t
}

// resume takes over the terms, gaps and interruptions that are open in a view.
func (t *Timeline) resume(v *view.View) {
	t.view, t.clock.now = v, v.Time()
	t.entryTemplate = Entry{Sequence: v.Sequence(), Time: v.Time()}
	for name, g := range v.Groups() {
		if t.options.Group != "" && t.options.Group != name {
			continue
		}
		t.group = g
		for _, i := range g.Unobserved {
			t.unobservedSince[observerKey{group: name, observer: i.Observer}] = i.Since
			t.componentStateOf(name, "")
		}
		for _, c := range g.Components {
			state := t.componentStateOf(name, c.Name)
			t.updateGap(state, c)
			state.gapCause = "nobody led when the replay began"
			state.gapBeforeFirstLeader = !c.FromObserver() && c.Intent == nil && state.gapVacancy == (view.Vacancy{})
			if c.Handover != nil {
				state.termOverlaps = slices.Clone(c.Handover.Overlaps)
			}
			t.interruptionLookahead.journalHasObservedElections = t.interruptionLookahead.journalHasObservedElections || c.FromObserver()
		}
	}
}

// View returns the view after the records so far, for the selected groups. It
// is valid until the next Add.
func (t *Timeline) View() *view.View { return t.view }

// HasForgotten reports whether the view has dropped something that is selected.
func (t *Timeline) HasForgotten() bool { return t.hasForgotten }

// Add applies the next record, unless the range ended before it. It returns
// ErrRangeEnded when it needs no more records. Other errors are those of Emit.
func (t *Timeline) Add(r *journal.Record) error {
	at := t.clock.timeOf(r)
	if t.options.To.After(r.Sequence, at) || t.interruptionLookahead.hasBegun() {
		return t.lookPastRangeForInterruption(r, at)
	}

	t.clock.now = at
	t.countRecord(r.Sequence, at)
	if t.isUnselectedGroup(r) {
		return nil
	}

	if !r.Time.Equal(at) {
		t.timeCorrectedRecord = *r
		t.timeCorrectedRecord.Time = at
		r = &t.timeCorrectedRecord
	}
	t.entryTemplate = Entry{
		Sequence:  r.Sequence,
		Time:      at,
		Source:    r.Event.Source,
		Group:     r.Event.Group,
		Component: r.Event.Component,
	}
	if t.shouldEmitEntries() && (r.Event.Principal() != "" || journal.OrderOf(r.Event.Data) != nil) {
		t.entryTemplate.Sender = r.Event.Sender()
	}

	for step := range r.Steps() {
		t.applyAndReport(step, at)
	}
	return t.emitErr
}

func (t *Timeline) applyAndReport(r *journal.Record, at time.Time) {
	t.event = &r.Event
	t.captureStateBefore(r)
	result := t.view.Apply(r)
	t.group = result.Group
	t.eventOccurredAt = at
	if feature.Downtime.In(t.view.Rules()) {
		t.eventOccurredAt = result.OccurredAt
	} else if result.Component != nil && result.Component.FromObserver() {
		t.eventOccurredAt = view.OccurredAt(r)
	}
	t.interruptionLookahead.journalHasObservedElections =
		t.interruptionLookahead.journalHasObservedElections || isObservedGrant(r)

	t.reportLostTime(result)
	t.reportRecord(r, result)
}

// countRecord counts a record in the range. The first one sets the start of the
// range.
func (t *Timeline) countRecord(sequence uint64, at time.Time) {
	if !t.hasReachedRange && !t.options.From.Before(sequence, at) {
		t.hasReachedRange = true
		t.rangeStart = at
		// Start at the requested time, unless it is before the journal's first
		// record, where the state is unknown.
		if !t.options.From.Time.IsZero() && sequence > 1 {
			t.rangeStart = t.options.From.Time
		}
		t.summary.From = t.rangeStart

		// A lock that is found at the first look may have lapsed before the first record.
		t.hasWholePast = sequence == 1
		t.summary.First = sequence
	}

	if t.hasReachedRange {
		t.summary.Last = sequence
		t.summary.Records++
	}
}

// isUnselectedGroup reports whether a record concerns only groups that are not
// selected. A takeover concerns all groups.
func (t *Timeline) isUnselectedGroup(r *journal.Record) bool {
	if t.options.Group == "" || r.Event.Group == t.options.Group {
		return false
	}
	_, isTakeover := r.Event.Data.(*journal.Takeover)
	return !isTakeover || r.Err != nil
}

func (t *Timeline) isKindSelected(kind string) bool {
	return len(t.options.Kinds) == 0 || slices.Contains(t.options.Kinds, kind)
}

func (t *Timeline) isComponentSelected(component string) bool {
	return t.options.Component == "" || component == t.options.Component
}

// captureStateBefore stores the state that the current record may change. The
// view replaces some parts instead of modifying them. For those, a pointer is
// enough.
func (t *Timeline) captureStateBefore(r *journal.Record) {
	previousCauses := t.stateBefore.decisionCauses
	t.stateBefore = stateBeforeRecord{}
	g, c := t.view.Lookup(r)
	t.group = g
	if g == nil || r.Err != nil {
		return
	}

	if c != nil {
		t.stateBefore.term = c.Term
		t.stateBefore.intent = c.Intent
		t.stateBefore.isFromBackup = c.IsFromBackup()
		t.stateBefore.termConfirmed = c.Term != nil && c.Term.Confirmed
	}
	switch d := r.Event.Data.(type) {
	case *journal.Grant:
		t.stateBefore.isProjectorGrantOrRevoke = d.Decision != nil
	case *journal.Revoke:
		t.stateBefore.isProjectorGrantOrRevoke = d.Decision != nil
	case *journal.Release:
		t.stateBefore.releasesLostLease = d.Reason == "lost"
	case *journal.Join:
		t.stateBefore.candidateComponents = componentsOf(g, d.Candidate)
	case *journal.Leave:
		t.stateBefore.candidateComponents = componentsOf(g, d.Candidate)
	case *journal.Watch:
		t.stateBefore.target = copyTargetState(c, d.Target)
		if c != nil && c.OpenInterruption() != nil {
			t.stateBefore.interruption = new(*c.OpenInterruption())
		}
	}

	if t.shouldEmitEntries() {
		t.stateBefore.decisionCauses = describeDecisionCauses(g, r, previousCauses)
		t.captureTargetAndHealth(r, g, c)
	}
}

// captureTargetAndHealth saves the state of a target before a push, or of a
// candidate before a health run. Only emitted entries need it, not the totals.
func (t *Timeline) captureTargetAndHealth(r *journal.Record, g *view.Group, c *view.Component) {
	switch d := r.Event.Data.(type) {
	case *journal.Push:
		t.stateBefore.target = copyTargetState(c, d.Target)
	case *journal.Health:
		if k := g.Candidates[d.Candidate]; k != nil && k.Incarnation == d.Incarnation {
			t.stateBefore.candidateHealth = k.Rank
			if check := k.Checks[d.Check]; check != nil {
				t.stateBefore.healthCheckStatus = check.Status
			}
		}
	}
}

func copyTargetState(c *view.Component, name string) targetBeforeRecord {
	if c == nil || c.Targets[name] == nil {
		return targetBeforeRecord{}
	}
	target := c.Targets[name]
	return targetBeforeRecord{
		state:          target.State,
		driftCount:     target.DriftTotal,
		outOfSyncSince: target.OutSince,
		entryErasedAt:  target.ErasedAt,
	}
}

func componentsOf(g *view.Group, candidate string) []string {
	if k := g.Candidates[candidate]; k != nil {
		return k.Components
	}
	return nil
}

// componentStateOf returns the state of a component. It creates the state for a
// new component.
func (t *Timeline) componentStateOf(group, component string) *componentState {
	key := componentKey{group: group, component: component}
	state := t.components[key]
	if state == nil {
		state = &componentState{Totals: Totals{Group: group, Component: component}}
		t.components[key] = state
	}
	return state
}

// shouldEmitEntries reports whether entries of the current record are wanted.
func (t *Timeline) shouldEmitEntries() bool { return t.hasReachedRange && t.options.Emit != nil }

// emitEntry sets the fields that all entries of the record share, and passes
// the entry to Options.Emit if its kind is selected.
func (t *Timeline) emitEntry(kind string, details Entry) {
	// An unobserved period of a group concerns each of its components.
	isSelected := t.isComponentSelected(t.entryTemplate.Component) || (kind == Unobserved && t.entryTemplate.Component == "")
	if !t.shouldEmitEntries() || t.emitErr != nil || !isSelected || !t.isKindSelected(kind) {
		return
	}

	e := details // copy the entry to the heap only if it is emitted
	e.What = kind
	e.Sequence = t.entryTemplate.Sequence
	e.Time = t.entryTemplate.Time
	e.Source = t.entryTemplate.Source
	if kind != Gap && kind != Unconfirmed { // these are derived, not sent
		e.Sender = t.entryTemplate.Sender
	}
	e.Group = t.entryTemplate.Group
	e.Component = t.entryTemplate.Component
	e.Open = t.entryTemplate.Open
	e.Says = e.sentence(t.event)
	t.emitErr = t.options.Emit(&e)
}

// elapsedSince returns the duration from a time to the current record.
func (t *Timeline) elapsedSince(since time.Time) policy.Duration {
	return policy.Duration(t.entryTemplate.Time.Sub(since))
}

// clampToRange returns the given time, or the start of the range if that is
// later.
func (t *Timeline) clampToRange(at time.Time) time.Time {
	start := t.rangeStart
	if t.hasWholePast {
		start = t.options.From.Time
	}
	if at.Before(start) {
		return start
	}
	return at
}

// End ends the range and returns its summary. The range ends at the given time,
// or at the time of the newest record if that is later. End emits an entry for
// each gap and each term that has not ended.
func (t *Timeline) End(at time.Time) (*Summary, error) {
	if t.interruptionLookahead.hasBegun() {
		at = t.options.To.Time
	}
	if at.Before(t.clock.now) {
		at = t.clock.now
	}

	// The view lacks the interruptions of observers that began in the range,
	// but were recorded after it.
	interruptions := t.ongoingObserverInterruptions()
	undo := t.view.OverrideObserverInterruptions(interruptions)
	defer undo()

	// Begin the range now if no record fell into it. A gap or a term that spans
	// it must still be reported.
	if !t.hasReachedRange {
		t.hasReachedRange = true
		t.rangeStart = at
		if from := t.options.From.Time; !from.IsZero() && from.Before(at) {
			t.rangeStart = from
		}
	}
	t.summary.From, t.summary.To = t.rangeStart, at

	for _, key := range t.sortedComponentKeys() {
		state := t.components[key]
		t.entryTemplate = Entry{
			Sequence:  t.view.Sequence(),
			Time:      at,
			Group:     key.group,
			Component: key.component,
			Open:      true,
		}
		t.reportDeferredGaps(key.group)
		t.reportOpenGapAndTerm(state, at)
		t.reportOngoingObserverInterruptions(state, interruptions[key.group], at)
		if (t.isComponentSelected(key.component) || (key.component == "" && state.Unobserved > 0)) && !state.isEmpty() {
			t.summary.Components = append(t.summary.Components, state.Totals)
		}
	}
	return &t.summary, t.emitErr
}

// reportOpenGapAndTerm reports a component's gap and its term if they have not
// ended at the end of the range.
func (t *Timeline) reportOpenGapAndTerm(state *componentState, at time.Time) {
	hasGap := !state.gapSince.IsZero()
	if hasGap {
		t.reportGap(state, at, "nobody leads yet")
	}

	g := t.view.Group(state.Group)
	if g == nil || g.Components[state.Component] == nil {
		return
	}
	term := g.Components[state.Component].Term
	if term == nil {
		return
	}

	if !state.ledSince.IsZero() {
		t.addLed(state, g.Components[state.Component], at)
	}
	if !term.Confirmed {
		t.reportUnconfirmedPeriod(state, term, t.entryTemplate.Time)
	}
	if !hasGap {
		t.emitEntry(kindTermBegan, Entry{
			Candidate: term.Candidate,
			Session:   term.Session,
			Epoch:     term.Epoch,
			Since:     term.Since,
			Lasted:    t.elapsedSince(term.Since),
		})
	}
}

// sortedComponentKeys returns the keys of all components by group and name.
func (t *Timeline) sortedComponentKeys() []componentKey {
	keys := make([]componentKey, 0, len(t.components))
	for key := range t.components {
		keys = append(keys, key)
	}
	slices.SortFunc(keys, func(a, b componentKey) int {
		return cmp.Or(cmp.Compare(a.group, b.group), cmp.Compare(a.component, b.component))
	})
	return keys
}

// reportGap reports the component's current gap.
func (t *Timeline) reportGap(state *componentState, endTime time.Time, endDescription string) {
	if !t.hasReachedRange {
		return
	}

	t.emitOrDeferGap(&unreportedGap{
		state:          state,
		period:         view.Period{Since: t.clampToRange(state.gapSince), Until: endTime},
		cause:          state.gapCause,
		vacancy:        state.gapVacancy,
		endDescription: endDescription,
		isOpen:         t.entryTemplate.Open,
	})
}

// emitGap reports a gap, except for the parts in which the election was not
// observed and may have had a leader. One gap can thus yield several entries.
func (t *Timeline) emitGap(gap *unreportedGap) {
	parts := []view.Period{gap.period}
	if g := t.view.Group(gap.state.Group); g != nil && g.Components[gap.state.Component] != nil {
		parts = g.ObservedPeriods(g.Components[gap.state.Component], gap.period)
	}

	// The gap may belong to another component than the current record, so the
	// entry template is overridden here and restored below.
	savedComponent, savedOpen := t.entryTemplate.Component, t.entryTemplate.Open
	for _, part := range parts {
		lasted := part.Until.Sub(part.Since)

		// A leaderless period of length zero is reported only if it is still
		// open at the end of the range. Even then it is skipped if journald's
		// own revoke began it, because the successor's grant may be the next
		// record.
		// One that may have begun earlier is reported too.
		mayGrow := (gap.isOpen && gap.state.directHandoverGrantSequence == 0) || gap.vacancy.End == journal.EndUnmeasured
		isEmpty := lasted < 0 || (lasted == 0 && !mayGrow)
		isTooShort := t.options.LongerThan > 0 && lasted <= t.options.LongerThan
		if isEmpty || isTooShort {
			continue
		}

		e := Entry{
			Since:  part.Since,
			Lasted: policy.Duration(lasted),
			Reason: gap.cause,
			Name:   gap.endDescription,
		}
		t.entryTemplate.Component = gap.state.Component
		t.entryTemplate.Open = gap.isOpen
		if part.Until.Before(gap.period.Until) {
			e.Name = "the observation was interrupted"
			t.entryTemplate.Open = false
		}
		if stoppedBy := gap.vacancy.StoppedBy; stoppedBy.After(part.Since) {
			e.BoundedUntil = slices.MinFunc([]time.Time{stoppedBy, part.Until}, time.Time.Compare)
			gap.state.Uncertain += policy.Duration(e.BoundedUntil.Sub(part.Since))
		}
		e.AtLeast = gap.vacancy.End == journal.EndUnmeasured
		gap.state.addGap(part.Since, lasted)
		t.emitEntry(Gap, e)
	}
	t.entryTemplate.Component, t.entryTemplate.Open = savedComponent, savedOpen
}

// reportTime returns the time at which the current record counts for a service (rule ReportedTime).
func (t *Timeline) reportTime() time.Time {
	if feature.Downtime.In(t.view.Rules()) {
		return t.eventOccurredAt
	}
	return t.entryTemplate.Time
}

// reportUnconfirmedPeriod reports a period in which the holder of a term had
// not confirmed its address.
func (t *Timeline) reportUnconfirmedPeriod(state *componentState, term *view.Term, until time.Time) {
	since := t.clampToRange(term.Since)
	lasted := policy.Duration(until.Sub(since))
	if !t.hasReachedRange || lasted <= 0 {
		return
	}

	state.Unconfirmed += lasted
	t.emitEntry(Unconfirmed, Entry{
		Candidate: term.Candidate,
		Session:   term.Session,
		Epoch:     term.Epoch,
		Since:     since,
		Lasted:    lasted,
	})
}
