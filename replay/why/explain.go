package why

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/lib/nearest"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// answerBuilder explains the state of a component in sentences (the answer's
// points), and backs each with the journal records that caused it (the chain).
//
// The view, the state derived from the journal, remembers the sequence of the
// record behind each of its facts. Each add method covers one topic: it
// collects those sequences as citations and passes them to addPoint with a
// sentence. For example, this gives one point and two links of the chain:
//
//	{12, "it opened the term"}, {9, "it ended the term of jm-1"}
//	jm-2 leads since record 12: the lease of jm-1 had lapsed (9).
//
// A cited record may not have been fetched yet. Every method tolerates that,
// and [Inquiry.Ask] builds the answer again once it has the record.
type answerBuilder struct {
	*Answer
	inquiry   *Inquiry
	group     *view.Group
	component *view.Component
	lastTerm  *termEnd // the newest ended term, or nil

	links map[uint64]string // the effect of each record in the chain
}

// citation is a record that shows a fact, and its effect on the state.
type citation struct {
	sequence uint64
	effect   string
}

// termEnd describes how the newest ended term ended.
type termEnd struct {
	candidate     string
	endRecord     uint64 // sequence of the revoke or grant that closed the term
	reason        string // reason of the revoke, or empty for a grant
	yieldRecord   uint64 // sequence of the order to step down, or 0
	releaseRecord uint64 // sequence of the holder's report that it stopped, or 0
}

// newTermEnd returns the end of the component's newest ended term, or nil.
func (q *Inquiry) newTermEnd(c *view.Component) *termEnd {
	last := c.LastEndedTerm()
	if last == nil {
		return nil
	}

	e := &termEnd{candidate: last.Candidate, endRecord: last.Ended}
	if c.Handover != nil {
		e.yieldRecord = c.Handover.Told
		e.releaseRecord = c.Handover.Released
	}
	record, _ := q.getOrRequest(e.endRecord)
	if d := journal.RevokeOf(record.event.Data); d != nil {
		e.reason = d.Reason
	}
	return e
}

// Explain explains the component's state in a view. If the view has no such
// component, the error wraps [ErrUnknown].
func (q *Inquiry) Explain(v *view.View) (*Answer, error) {
	b, err := q.newBuilder(v)
	if err != nil {
		return nil, err
	}

	b.addInterruption()
	b.addLeader()
	b.addPublishedLeader()
	b.addDowntime()
	b.addYield()
	b.addHold()
	b.addPause()
	b.addAlerts()
	b.addTargets()
	return b.finishAnswer(), nil
}

func (q *Inquiry) newBuilder(v *view.View) (*answerBuilder, error) {
	g := v.Group(q.group)
	if g == nil {
		return nil, fmt.Errorf("%w: there is no group %q", ErrUnknown, q.group)
	}
	c := g.Components[q.component]
	if c == nil {
		return nil, fmt.Errorf("%w: group %s has no component %q%s", ErrUnknown, q.group, q.component,
			nearest.Hint(q.component, slices.Sorted(maps.Keys(g.Components))))
	}

	a := &Answer{
		Group:     q.group,
		Component: q.component,
		Sequence:  v.Sequence(),
		AsOf:      v.Time(),
		Points:    []Point{},
		Chain:     []Link{},
	}
	return &answerBuilder{
		Answer:    a,
		inquiry:   q,
		group:     g,
		component: c,
		lastTerm:  q.newTermEnd(c),
		links:     map[uint64]string{},
	}, nil
}

// addPoint adds a fact to the answer, and the records that show it to the
// chain. It omits records that don't exist. If two facts cite the same record,
// the chain has the effect that the first one states.
func (b *answerBuilder) addPoint(topic string, cited []citation, format string, args ...any) {
	var records []uint64
	for _, c := range cited {
		if _, ok := b.inquiry.getOrRequest(c.sequence); !ok {
			continue
		}
		if b.links[c.sequence] == "" {
			b.links[c.sequence] = c.effect
		}
		records = append(records, c.sequence)
		b.linkApproved(c.sequence)
	}

	slices.Sort(records)
	b.Points = append(b.Points, Point{
		About:   topic,
		Says:    fmt.Sprintf(format, args...),
		Records: slices.Compact(records),
	})
}

// linkApproved adds the order that a record approves to the chain, so that it
// names both senders.
func (b *answerBuilder) linkApproved(approval uint64) {
	o := journal.AsOrder(b.inquiry.events[approval].event.Data)
	if o == nil {
		return
	}
	if _, ok := b.inquiry.getOrRequest(o.Approves); ok {
		b.links[o.Approves] = fmt.Sprintf("pending until record %d approved it", approval)
	}
}

// recordName returns the name of a record for use in a sentence.
func (b *answerBuilder) recordName(sequence uint64) string {
	if _, ok := b.inquiry.getOrRequest(sequence); !ok {
		return "in no record"
	}
	return strconv.FormatUint(sequence, 10)
}

// recordNames returns the names of records for use in a sentence.
func (b *answerBuilder) recordNames(sequences []uint64) string {
	var names []string
	for _, sequence := range sequences {
		names = append(names, b.recordName(sequence))
	}
	return strings.Join(names, ", ")
}

// observedLeaders returns a clause about the leaders in targets that journald
// only watches. These can show a leader of which the journal has no term.
func (b *answerBuilder) observedLeaders() string {
	text := ""
	for _, spec := range b.group.Targets {
		t := b.component.Targets[spec.Name]
		if t != nil && t.Entry != nil && !b.group.KeepsInSync(&spec) {
			text += fmt.Sprintf(", as far as the journal was told; "+
				"%s, which is only watched, shows %s", spec.Name,
				cmp.Or(t.Entry.Candidate, t.Entry.Address))
		}
	}
	return text
}

// finishAnswer adds the details of the records in the chain, and returns the
// answer.
func (b *answerBuilder) finishAnswer() *Answer {
	for _, sequence := range slices.Sorted(maps.Keys(b.links)) {
		record := b.inquiry.events[sequence]
		subject := record.event.Group
		if record.event.Component != "" {
			subject += "/" + record.event.Component
		}
		b.Chain = append(b.Chain, Link{
			Sequence: sequence,
			Time:     record.time,
			Source:   record.event.Source,
			Kind:     record.event.Data.Kind(),
			Subject:  subject,
			Sender:   record.event.Sender(),
			Says:     describeEvent(&record.event),
			Matters:  b.links[sequence],
		})
	}
	return b.Answer
}

// addLeader adds the current leader, or the reason why there is none.
func (b *answerBuilder) addLeader() {
	term := b.component.Term
	switch {
	case term == nil && b.lastTerm == nil && b.component.FromObserver():
		b.addPoint("leader", nil, "journald has not seen a leader of this election.")
	case term == nil && b.lastTerm == nil:
		b.addPoint("leader", nil, "Nobody leads: nobody ever did%s.", b.observedLeaders())
	case term == nil:
		closedBy := b.lastTerm.endRecord
		cited := append([]citation{{closedBy, "it ended the newest term"}}, b.endCitations()...)
		b.addPoint("leader", cited, "Nobody leads since record %s: %s.",
			b.recordName(closedBy), b.endText())
	case term.Released:
		cited := append(b.grantCitations(term), citation{term.ReleasedBy, "the holder leads no more"})
		b.addPoint("leader", cited,
			"%s holds the term of record %d, and has stopped its leader work (%s).",
			term.Candidate, term.Epoch, b.recordName(term.ReleasedBy))
	case b.group.HolderLeft(term) != 0:
		cited := append(b.grantCitations(term), citation{b.group.HolderLeft(term), "the holder leads no more"})
		b.addPoint("leader", cited, "%s holds the term of record %d, and has left (%s).",
			term.Candidate, term.Epoch, b.recordName(b.group.HolderLeft(term)))
	case term.HasLapsed() || b.inquiry.Liveness.HasLapsed(b.group, term):
		b.addPoint("leader", b.grantCitations(term), "%s holds the term of record %d, but its lease has lapsed.",
			term.Candidate, term.Epoch)
	case term.Stopped != 0 && term.Ready == "false":
		b.addPoint("leader", b.grantCitations(term), "%s holds the lock, but %s.", term.Candidate, term.ReadyReason)
	case term.Stopped != 0:
		b.addPoint("leader", b.grantCitations(term), "%s holds the term of record %d, but works no more.", term.Candidate, term.Epoch)
	case !term.Confirmed:
		cited := append(b.grantCitations(term), b.endCitations()...)
		b.addPoint("leader", cited,
			"%s was granted leadership by record %s, and has not confirmed yet%s.",
			term.Candidate, b.recordName(term.Epoch), b.previousTermText())
	default:
		cited := append(b.grantCitations(term), b.endCitations()...)
		b.addPoint("leader", cited, "%s leads since record %s%s.",
			term.Candidate, b.recordName(term.Epoch), b.previousTermText())
	}
}

// grantCitations cites the record that opened the term. For a leader that was
// taken over from a target, it also cites the configuration of that target.
func (b *answerBuilder) grantCitations(term *view.Term) []citation {
	if b.isAdopted(term.Epoch) {
		return []citation{
			{b.group.Configured, "what the system itself publishes is adopted"},
			{term.Epoch, "the system's own word was adopted: it opened the term"},
		}
	}
	return []citation{{term.Epoch, "it opened the term"}}
}

// isAdopted reports whether a term was opened by an observation: the target
// already showed a leader, and the journal took it over.
func (b *answerBuilder) isAdopted(sequence uint64) bool {
	record, _ := b.inquiry.getOrRequest(sequence)
	_, ok := record.event.Data.(*journal.Watch)
	return ok
}

// previousTermText describes how the term before the current one ended.
func (b *answerBuilder) previousTermText() string {
	if b.lastTerm == nil && b.component.FromObserver() {
		return ", and has held the lock since " + formatTime(b.component.Term.Since) + "; journald did not see the earlier terms"
	}
	if b.lastTerm == nil {
		return ": nobody had led before"
	}
	return ": " + b.endText()
}

// endCitations cites the records that ended the newest ended term.
func (b *answerBuilder) endCitations() []citation {
	end := b.lastTerm
	if end == nil {
		return nil
	}

	var cited []citation
	if end.yieldRecord != 0 {
		cited = append(cited, citation{end.yieldRecord, "it had " + end.candidate + " give the lead up"})
		cited = append(cited, b.yieldCause(end.yieldRecord).citations(end.candidate)...)
	}
	cited = append(cited, citation{end.endRecord, "it ended the term of " + end.candidate})
	if end.releaseRecord != 0 {
		cited = append(cited, citation{end.releaseRecord, end.candidate + " had stopped"})
	}
	return cited
}

// endText describes how and why the newest ended term ended.
func (b *answerBuilder) endText() string {
	end := b.lastTerm
	if end.yieldRecord != 0 {
		return b.yieldedText()
	}

	closedBy := b.recordName(end.endRecord)
	release, _ := b.inquiry.getOrRequest(end.releaseRecord)
	switch d, _ := release.event.Data.(*journal.Release); {
	case d != nil && d.Reason == "lost":
		return fmt.Sprintf("%s could not renew its lease, and stopped (%s)", end.candidate, b.recordName(end.releaseRecord))
	case end.releaseRecord != 0:
		return fmt.Sprintf("%s released by itself (%s)", end.candidate, b.recordName(end.releaseRecord))
	case end.reason == "":
		return fmt.Sprintf("the term of %s was superseded (%s)", end.candidate, closedBy)
	case end.reason == "expired":
		return fmt.Sprintf("the lease of %s had lapsed (%s)", end.candidate, closedBy)
	case end.reason == "confirm-timeout":
		return fmt.Sprintf("%s had not confirmed in time (%s)", end.candidate, closedBy)
	}
	return fmt.Sprintf("the session of %s ended (%s): %s", end.candidate, closedBy, end.reason)
}

// yieldedText describes how a term ended after its holder was told to yield.
func (b *answerBuilder) yieldedText() string {
	end := b.lastTerm
	yield := b.recordName(end.yieldRecord)
	cause := b.causeText(b.yieldCause(end.yieldRecord))
	closedBy := b.recordName(end.endRecord)

	switch {
	case end.releaseRecord != 0:
		return fmt.Sprintf("%s was told to yield (%s) %s, and released (%s)",
			end.candidate, yield, cause, b.recordName(end.releaseRecord))
	case end.reason == "expired":
		return fmt.Sprintf("%s was told to yield (%s) %s, "+
			"and did not release before its lease had run out (%s)",
			end.candidate, yield, cause, closedBy)
	case end.reason == "":
		return fmt.Sprintf("%s was told to yield (%s) %s, and another one was granted the lead (%s)",
			end.candidate, yield, cause, closedBy)
	}
	return fmt.Sprintf("%s was told to yield (%s) %s, and its session ended (%s): %s",
		end.candidate, yield, cause, closedBy, end.reason)
}

// decisionCause is the reason for which the projector told a holder to yield:
// an operator's order, a silent agent, or failed health runs. If there is an
// order or a silent agent, the sentence leaves out the failed runs. The chain
// still has them.
type decisionCause struct {
	transfer    *journal.Transfer   // or nil
	orderRecord uint64              // record of the operator's order
	staleRecord uint64              // record that reported the silent agent, or 0
	failedRuns  map[string][]uint64 // records of the failed health runs, by check
	reason      string              // reason in the decision; used if there is no other cause
}

// yieldCause returns the cause of the yield with this sequence.
func (b *answerBuilder) yieldCause(yield uint64) decisionCause {
	record, _ := b.inquiry.getOrRequest(yield)
	return b.findCause(causesOf(record.event.Data), reasonOf(record.event.Data))
}

// findCause returns the cause of a decision, derived from the records that led
// to it.
func (b *answerBuilder) findCause(records []uint64, reason string) decisionCause {
	c := decisionCause{reason: reason, failedRuns: map[string][]uint64{}}
	for _, sequence := range records {
		record, _ := b.inquiry.getOrRequest(sequence)
		switch d := record.event.Data.(type) {
		case *journal.Transfer:
			c.transfer, c.orderRecord = d, sequence
			return c
		case *journal.Stale:
			c.staleRecord = sequence
			return c
		case *journal.Health:
			c.failedRuns[d.Check] = append(c.failedRuns[d.Check], sequence)
		}
	}
	return c
}

// citations returns the records of a cause.
func (c decisionCause) citations(holder string) []citation {
	var cited []citation
	for _, check := range slices.Sorted(maps.Keys(c.failedRuns)) {
		cited = append(cited, cite(c.failedRuns[check], "a failing run of "+holder)...)
	}
	if c.transfer != nil {
		cited = append(cited, citation{c.orderRecord, "the order"})
	}
	if c.staleRecord != 0 {
		cited = append(cited, citation{c.staleRecord, "its agent had gone silent"})
	}
	return cited
}

// cite cites several records that had the same effect.
func cite(sequences []uint64, effect string) []citation {
	var cited []citation
	for _, sequence := range sequences {
		cited = append(cited, citation{sequence, effect})
	}
	return cited
}

// causeText describes a cause, in words for the end of a sentence.
func (b *answerBuilder) causeText(c decisionCause) string {
	switch {
	case c.transfer != nil:
		order := "order"
		if c.transfer.Force {
			order = "forced order"
		}
		return fmt.Sprintf("by %s of %s (%s): %s",
			order, c.transfer.Actor, b.recordName(c.orderRecord), c.transfer.Reason)
	case c.staleRecord != 0:
		return fmt.Sprintf("after its agent had gone silent (%s)", b.recordName(c.staleRecord))
	case len(c.failedRuns) == 0:
		return "for this: " + c.reason
	}

	var checks []string
	for _, check := range slices.Sorted(maps.Keys(c.failedRuns)) {
		runs := c.failedRuns[check]
		word := "failing runs"
		if len(runs) == 1 {
			word = "failing run"
		}
		checks = append(checks, fmt.Sprintf("%d %s of %s (%s)",
			len(runs), word, check, b.recordNames(runs)))
	}
	return "after " + strings.Join(checks, " and ")
}

// addPublishedLeader adds the leader info that clients see, and the record that
// it comes from.
func (b *answerBuilder) addPublishedLeader() {
	switch intent := b.component.Intent; {
	case intent == nil:
		b.addPoint("shown", nil, "Clients are shown nobody: nobody ever confirmed.")
	case intent.Leader == nil:
		b.addWithdrawn(intent.Sequence)
	default:
		b.addClientLeader(intent)
	}
}

// addWithdrawn adds the reason why clients no longer see a leader.
func (b *answerBuilder) addWithdrawn(sequence uint64) {
	cited := []citation{{sequence, "it took the leader info down"}}
	record, _ := b.inquiry.getOrRequest(sequence)
	if d, ok := record.event.Data.(*journal.Withdraw); ok {
		b.addPoint("shown", cited,
			"Clients are shown nobody since record %s: %s took the leader info down: %s.",
			b.recordName(sequence), sourceName(&record.event), d.Reason)
		return
	}
	b.addPoint("shown", cited,
		"Clients are shown nobody since record %s: the policy has a revoke clear it.",
		b.recordName(sequence))
}

// addClientLeader adds the leader that clients see, or should see.
func (b *answerBuilder) addClientLeader(intent *view.Intent) {
	var cited []citation
	if b.isAdopted(intent.Sequence) {
		cited = append(cited, citation{b.group.Configured, "what the system itself publishes is adopted"})
	}
	cited = append(cited, citation{intent.Sequence, "it set what clients are shown"})

	setBy := b.recordName(intent.Sequence)
	term := b.component.Term
	target, since := b.unpublishedTarget()
	switch {
	case target != nil:
		b.addPoint("shown", cited,
			"Clients are shown nobody since %s: %s holds the system's lock, "+
				"and does not publish a leader. Before, they were shown %s (%s).",
			formatTime(since), target.Holder, intent.Leader.Address, setBy)
	case term != nil && term.Session == intent.Leader.Session:
		b.addPoint("shown", cited, "Clients are shown %s since record %s, as reported by %s.",
			intent.Leader.Address, setBy, intent.Leader.Candidate)
	case term != nil:
		b.addPoint("shown", cited,
			"Clients are shown %s since record %s, as reported by %s, "+
				"whose term is over: it stays until %s confirms.",
			intent.Leader.Address, setBy, intent.Leader.Candidate, term.Candidate)
	default:
		b.addPoint("shown", cited,
			"Clients are shown %s since record %s, as reported by %s, "+
				"whose term is over: only a withdraw takes it down.",
			intent.Leader.Address, setBy, intent.Leader.Candidate)
	}
}

// unpublishedTarget returns a target from which another system has erased its
// leader while still holding the lock, and the time at which it did. It returns
// nil if there is none.
func (b *answerBuilder) unpublishedTarget() (*view.Target, time.Time) {
	for _, spec := range b.group.Targets {
		if t := b.component.Targets[spec.Name]; spec.Guarded && t != nil && !t.ErasedAt.IsZero() {
			return t, t.ErasedAt
		}
	}
	return nil, time.Time{}
}

// addYield explains why the holder was told to step down, if it was.
func (b *answerBuilder) addYield() {
	term := b.component.Term
	if term == nil || term.Yield == nil {
		return
	}

	yield := term.Yield.Sequence
	cause := b.yieldCause(yield)
	cited := append([]citation{{yield, "it tells the holder to give the lead up"}},
		cause.citations(term.Candidate)...)
	b.addPoint("yield", cited, "%s was told (%s) to give the lead %s, %s.",
		term.Candidate, b.recordName(yield), successorText(term.Yield.To), b.causeText(cause))
}

// successorText completes the phrase "give the lead". The successor is empty if
// journald can't choose it.
func successorText(to string) string {
	if to == "" {
		return "up"
	}
	return "to " + to
}

// addHold explains why a holder that should step down is kept as the leader.
func (b *answerBuilder) addHold() {
	term := b.component.Term
	if term == nil || term.Held == 0 {
		return
	}
	record, _ := b.inquiry.getOrRequest(term.Held)
	d, ok := record.event.Data.(*journal.Hold)
	if !ok {
		return
	}

	cause := b.findCause(d.Cause, d.Reason)
	cited := append([]citation{{term.Held, "it has the holder stay"}}, cause.citations(term.Candidate)...)
	b.addPoint("hold", cited, "%s should give the lead up %s, and stays (%s): %s.",
		term.Candidate, b.causeText(cause), b.recordName(term.Held), d.Reason)
}

func (b *answerBuilder) addPause() {
	if b.group.Paused {
		cited := []citation{{b.group.PausedBy, "no yields and no elections while it holds"}}
		b.addPoint("paused", cited, "The group is paused (%s): no yields and no elections.",
			b.recordName(b.group.PausedBy))
	}
}

// addAlerts adds the active alerts of the component and its group.
func (b *answerBuilder) addAlerts() {
	for _, a := range slices.Concat(b.component.Alerts, b.group.Alerts) {
		cited := []citation{{a.Sequence, "it raised the alert"}}
		raised, _ := b.inquiry.getOrRequest(a.Sequence)
		for _, cause := range causesOf(raised.event.Data) {
			record, _ := b.inquiry.getOrRequest(cause)
			if _, isGrant := record.event.Data.(*journal.Grant); !isGrant {
				cited = append(cited, citation{cause, "the alert " + a.Name + " followed from it"})
			}
		}
		b.addPoint("alert", cited, "%s is raised since record %s: %s.",
			a.Name, b.recordName(a.Sequence), a.Reason)
	}
}

// addTargets adds the targets that don't show the right leader info.
func (b *answerBuilder) addTargets() {
	for _, name := range slices.Sorted(maps.Keys(b.component.Targets)) {
		target := b.component.Targets[name]
		isOutOfSync := target.State != view.InSync && target.State != ""
		isOnlyErased := !target.ErasedAt.IsZero() && target.Error == "" // see addPublishedLeader
		if !isOutOfSync || isOnlyErased {
			continue
		}

		needsRepair := target.State == view.Drifted || target.State == view.Failing ||
			target.State == view.Unclear
		if needsRepair && target.Trouble != 0 {
			cited := []citation{{target.Trouble, "what went wrong at " + name}}
			b.addPoint("target", cited, "%s is %s (%s)%s.",
				name, target.State, b.recordName(target.Trouble), reasonSuffix(target.Error))
			continue
		}
		b.addPoint("target", nil, "%s is %s%s.", name, target.State, reasonSuffix(target.Error))
	}
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }
