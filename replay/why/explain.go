package why

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/nearest"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// answerBuilder collects the facts of an answer (its points) and the records
// that caused them (its chain).
//
// The code first looks up the records for a fact, as citations, and then writes
// the sentence. Only addPoint changes the answer. For example, these two
// citations and this sentence
//
//	{12, "it opened the term"}, {9, "it ended the term of jm-1"}
//	jm-2 leads since record 12: the lease of jm-1 had lapsed (9).
//
// give one point and two links of the chain.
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
	candidate                  string
	endRecord                  uint64 // record that closed the term
	reason                     string // reason in the revoke; empty: a newer grant closed the term
	yieldRecord, releaseRecord uint64 // records of the yield and the release; 0: none
}

// newTermEnd returns the end of the component's newest ended term, or nil.
func (q *Inquiry) newTermEnd(c *view.Component) *termEnd {
	last := lastEnded(c)
	if last == nil {
		return nil
	}
	e := &termEnd{candidate: last.Candidate, endRecord: last.Ended}
	if c.Handover != nil {
		e.yieldRecord, e.releaseRecord = c.Handover.Told, c.Handover.Released
	}
	n, _ := q.event(e.endRecord)
	if d, ok := n.event.Data.(*journal.Revoke); ok {
		e.reason = d.Reason
	}
	return e
}

// lastEnded returns the newest ended term, or nil.
func lastEnded(c *view.Component) *view.Session {
	terms, _ := c.TermHistory()
	i := slices.IndexFunc(terms, func(s view.Session) bool { return s.Ended != 0 })
	if i < 0 {
		return nil
	}
	return &terms[i]
}

// Explain explains the component's state in a view. An error wraps
// [ErrUnknown].
func (q *Inquiry) Explain(v *view.View) (*Answer, error) {
	r, err := q.newBuilder(v)
	if err != nil {
		return nil, err
	}
	r.addInterruption()
	r.addLeader()
	r.addPublishedLeader()
	r.addYield()
	r.addHold()
	r.addPause()
	r.addAlerts()
	r.addTargets()
	return r.finishAnswer(), nil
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
	a := &Answer{Group: q.group, Component: q.component, Sequence: v.Sequence(), AsOf: v.Time(), Points: []Point{}, Chain: []Link{}}
	return &answerBuilder{Answer: a, inquiry: q, group: g, component: c, lastTerm: q.newTermEnd(c), links: map[uint64]string{}}, nil
}

// addPoint adds a fact to the answer, and the records that show it to the
// chain. It omits records that don't exist. If two facts cite the same record,
// the chain has the effect that the first one states.
func (r *answerBuilder) addPoint(about string, cited []citation, format string, args ...any) {
	var records []uint64
	for _, c := range cited {
		if _, ok := r.inquiry.event(c.sequence); !ok {
			continue
		}
		if r.links[c.sequence] == "" {
			r.links[c.sequence] = c.effect
		}
		records = append(records, c.sequence)
		r.linkApproved(c.sequence)
	}
	slices.Sort(records)
	r.Points = append(r.Points, Point{About: about, Says: fmt.Sprintf(format, args...), Records: slices.Compact(records)})
}

// linkApproved adds the order that a record approves to the chain, so that it
// names both senders.
func (r *answerBuilder) linkApproved(approval uint64) {
	o := journal.OrderOf(r.inquiry.events[approval].event.Data)
	if o == nil {
		return
	}
	if _, ok := r.inquiry.event(o.Approves); ok {
		r.links[o.Approves] = fmt.Sprintf("pending until record %d approved it", approval)
	}
}

// recordName returns the name of a record for use in a sentence.
func (r *answerBuilder) recordName(sequence uint64) string {
	if _, ok := r.inquiry.event(sequence); !ok {
		return "in no record"
	}
	return strconv.FormatUint(sequence, 10)
}

// recordNames returns the names of records for use in a sentence.
func (r *answerBuilder) recordNames(sequences []uint64) string {
	var names []string
	for _, sequence := range sequences {
		names = append(names, r.recordName(sequence))
	}
	return strings.Join(names, ", ")
}

// observedLeaders returns the leaders that guarded targets show.
func (r *answerBuilder) observedLeaders() string {
	text := ""
	for _, spec := range r.group.Targets {
		if t := r.component.Targets[spec.Name]; t != nil && t.Entry != nil && !r.group.KeepsInSync(&spec) {
			text += fmt.Sprintf(", as far as the journal was told; %s, which is only watched, shows %s", spec.Name,
				cmp.Or(t.Entry.Candidate, t.Entry.Address))
		}
	}
	return text
}

// finishAnswer adds the details of the records in the chain, and returns the
// answer.
func (r *answerBuilder) finishAnswer() *Answer {
	for _, sequence := range slices.Sorted(maps.Keys(r.links)) {
		n := r.inquiry.events[sequence]
		subject := n.event.Group
		if n.event.Component != "" {
			subject += "/" + n.event.Component
		}
		r.Chain = append(r.Chain, Link{
			Sequence: sequence, Time: n.time, Source: n.event.Source, Kind: n.event.Data.Kind(), Subject: subject,
			Sender: n.event.Sender(), Says: describeEvent(&n.event), Matters: r.links[sequence],
		})
	}
	return r.Answer
}

// addLeader adds the current leader, or the reason why there is none.
func (r *answerBuilder) addLeader() {
	t := r.component.Term
	switch {
	case t == nil && r.lastTerm == nil:
		r.addPoint("leader", nil, "Nobody leads: nobody ever did%s.", r.observedLeaders())
	case t == nil:
		closedBy := r.lastTerm.endRecord
		cited := append([]citation{{closedBy, "it ended the newest term"}}, r.endCitations()...)
		r.addPoint("leader", cited, "Nobody leads since record %s: %s.", r.recordName(closedBy), r.endText())
	case t.Released:
		cited := append(r.grantCitations(t), citation{t.ReleasedBy, "the holder leads no more"})
		r.addPoint("leader", cited, "%s holds the term of record %d, and has stopped its leader work (%s).",
			t.Candidate, t.Epoch, r.recordName(t.ReleasedBy))
	case r.group.HolderLeft(t) != 0:
		cited := append(r.grantCitations(t), citation{r.group.HolderLeft(t), "the holder leads no more"})
		r.addPoint("leader", cited, "%s holds the term of record %d, and has left (%s).",
			t.Candidate, t.Epoch, r.recordName(r.group.HolderLeft(t)))
	case !t.Confirmed:
		cited := append(r.grantCitations(t), r.endCitations()...)
		r.addPoint("leader", cited, "%s was granted leadership by record %s, and has not confirmed yet%s.",
			t.Candidate, r.recordName(t.Epoch), r.previousTermText())
	default:
		cited := append(r.grantCitations(t), r.endCitations()...)
		r.addPoint("leader", cited, "%s leads since record %s%s.", t.Candidate, r.recordName(t.Epoch), r.previousTermText())
	}
}

// grantCitations cites the record that opened the term. For a leader that was
// taken over from a target, it also cites the configuration of that target.
func (r *answerBuilder) grantCitations(t *view.Term) []citation {
	if r.isAdopted(t.Epoch) {
		return []citation{
			{r.group.Configured, "what the system itself publishes is adopted"},
			{t.Epoch, "the system's own word was adopted: it opened the term"},
		}
	}
	return []citation{{t.Epoch, "it opened the term"}}
}

// isAdopted reports whether a term was opened by an observation: the target
// already showed a leader, and the journal took it over.
func (r *answerBuilder) isAdopted(sequence uint64) bool {
	n, _ := r.inquiry.event(sequence)
	_, ok := n.event.Data.(*journal.Watch)
	return ok
}

// previousTermText describes how the term before the current one ended.
func (r *answerBuilder) previousTermText() string {
	if r.lastTerm == nil {
		return ": nobody had led before"
	}
	return ": " + r.endText()
}

// endCitations cites the records that ended the newest ended term.
func (r *answerBuilder) endCitations() []citation {
	e := r.lastTerm
	if e == nil {
		return nil
	}
	var cited []citation
	if e.yieldRecord != 0 {
		cited = append(cited, citation{e.yieldRecord, "it had " + e.candidate + " give the lead up"})
		cited = append(cited, r.yieldCause(e.yieldRecord).citations(e.candidate)...)
	}
	cited = append(cited, citation{e.endRecord, "it ended the term of " + e.candidate})
	if e.releaseRecord != 0 {
		cited = append(cited, citation{e.releaseRecord, e.candidate + " had stopped"})
	}
	return cited
}

// endText describes how and why the newest ended term ended.
func (r *answerBuilder) endText() string {
	e := r.lastTerm
	if e.yieldRecord != 0 {
		return r.yieldedText()
	}
	closedBy := r.recordName(e.endRecord)
	switch {
	case e.releaseRecord != 0:
		return fmt.Sprintf("%s released by itself (%s)", e.candidate, r.recordName(e.releaseRecord))
	case e.reason == "":
		return fmt.Sprintf("the term of %s was superseded (%s)", e.candidate, closedBy)
	case e.reason == "expired":
		return fmt.Sprintf("the lease of %s had lapsed (%s)", e.candidate, closedBy)
	case e.reason == "confirm-timeout":
		return fmt.Sprintf("%s had not confirmed in time (%s)", e.candidate, closedBy)
	}
	return fmt.Sprintf("the session of %s ended (%s): %s", e.candidate, closedBy, e.reason)
}

// yieldedText describes the end of a term whose holder was ordered to yield.
func (r *answerBuilder) yieldedText() string {
	e := r.lastTerm
	yield := r.recordName(e.yieldRecord)
	cause := r.causeText(r.yieldCause(e.yieldRecord))
	closedBy := r.recordName(e.endRecord)
	switch {
	case e.releaseRecord != 0:
		return fmt.Sprintf("%s was told to yield (%s) %s, and released (%s)", e.candidate, yield, cause, r.recordName(e.releaseRecord))
	case e.reason == "expired":
		return fmt.Sprintf("%s was told to yield (%s) %s, and did not release before its lease had run out (%s)",
			e.candidate, yield, cause, closedBy)
	case e.reason == "":
		return fmt.Sprintf("%s was told to yield (%s) %s, and another one was granted the lead (%s)", e.candidate, yield, cause, closedBy)
	}
	return fmt.Sprintf("%s was told to yield (%s) %s, and its session ended (%s): %s", e.candidate, yield, cause, closedBy, e.reason)
}

// decisionCause is the reason for which the projector told a holder to yield:
// an operator's order, a silent agent, or failed health runs. If there is an
// order or a silent agent, the sentence leaves out the failed runs. The chain
// still has them.
type decisionCause struct {
	transfer    *journal.Transfer   // or nil
	orderRecord uint64              // record of the operator's order
	staleRecord uint64              // record that reported the silent agent; 0: none
	failedRuns  map[string][]uint64 // records of the failed health runs, by check
	reason      string              // reason in the decision; used if there is no other cause
}

// yieldCause returns the cause of the yield with this sequence.
func (r *answerBuilder) yieldCause(yield uint64) decisionCause {
	n, _ := r.inquiry.event(yield)
	return r.findCause(causesOf(n.event.Data), reasonOf(n.event.Data))
}

// findCause returns the cause of a decision, derived from the records that led
// to it.
func (r *answerBuilder) findCause(records []uint64, reason string) decisionCause {
	c := decisionCause{reason: reason, failedRuns: map[string][]uint64{}}
	for _, sequence := range records {
		n, _ := r.inquiry.event(sequence)
		switch d := n.event.Data.(type) {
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
func (r *answerBuilder) causeText(c decisionCause) string {
	switch {
	case c.transfer != nil:
		order := "order"
		if c.transfer.Force {
			order = "forced order"
		}
		return fmt.Sprintf("by %s of %s (%s): %s", order, c.transfer.Actor, r.recordName(c.orderRecord), c.transfer.Reason)
	case c.staleRecord != 0:
		return fmt.Sprintf("after its agent had gone silent (%s)", r.recordName(c.staleRecord))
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
		checks = append(checks, fmt.Sprintf("%d %s of %s (%s)", len(runs), word, check, r.recordNames(runs)))
	}
	return "after " + strings.Join(checks, " and ")
}

// addPublishedLeader adds the leader info that clients see, and the record that
// it comes from.
func (r *answerBuilder) addPublishedLeader() {
	switch i := r.component.Intent; {
	case i == nil:
		r.addPoint("shown", nil, "Clients are shown nobody: nobody ever confirmed.")
	case i.Leader == nil:
		r.addWithdrawn(i.Sequence)
	default:
		r.addClientLeader(i)
	}
}

// addWithdrawn adds the reason why clients no longer see a leader.
func (r *answerBuilder) addWithdrawn(by uint64) {
	cited := []citation{{by, "it took the leader info down"}}
	n, _ := r.inquiry.event(by)
	if d, ok := n.event.Data.(*journal.Withdraw); ok {
		r.addPoint("shown", cited, "Clients are shown nobody since record %s: %s took the leader info down: %s.",
			r.recordName(by), sourceName(&n.event), d.Reason)
		return
	}
	r.addPoint("shown", cited, "Clients are shown nobody since record %s: the policy has a revoke clear it.", r.recordName(by))
}

// addClientLeader adds the leader that clients see, or should see.
func (r *answerBuilder) addClientLeader(i *view.Intent) {
	var cited []citation
	if r.isAdopted(i.Sequence) {
		cited = append(cited, citation{r.group.Configured, "what the system itself publishes is adopted"})
	}
	cited = append(cited, citation{i.Sequence, "it set what clients are shown"})
	by, t := r.recordName(i.Sequence), r.component.Term
	target, since := r.unpublishedTarget()
	switch {
	case target != nil:
		r.addPoint("shown", cited, "Clients are shown nobody since %s: %s holds the system's lock, and does not publish a leader. "+
			"Before, they were shown %s (%s).", formatTime(since), target.Holder, i.Leader.Address, by)
	case t != nil && t.Session == i.Leader.Session:
		r.addPoint("shown", cited, "Clients are shown %s since record %s, by the word of %s.", i.Leader.Address, by, i.Leader.Candidate)
	case t != nil:
		r.addPoint("shown", cited, "Clients are shown %s since record %s, by the word of %s, whose term is over: it stays until %s confirms.",
			i.Leader.Address, by, i.Leader.Candidate, t.Candidate)
	default:
		r.addPoint("shown", cited, "Clients are shown %s since record %s, by the word of %s, whose term is over: only a withdraw takes it down.",
			i.Leader.Address, by, i.Leader.Candidate)
	}
}

// unpublishedTarget returns a guarded target that shows no leader although its
// lock is held, and the time since then. It returns nil if there is none.
func (r *answerBuilder) unpublishedTarget() (*view.Target, time.Time) {
	for _, spec := range r.group.Targets {
		if t := r.component.Targets[spec.Name]; spec.Guarded && t != nil && !t.ErasedAt.IsZero() {
			return t, t.ErasedAt
		}
	}
	return nil, time.Time{}
}

// addYield adds that the holder was ordered to yield, and the reason.
func (r *answerBuilder) addYield() {
	t := r.component.Term
	if t == nil || t.Yield == nil {
		return
	}
	yield := t.Yield.Sequence
	cause := r.yieldCause(yield)
	cited := append([]citation{{yield, "it tells the holder to give the lead up"}}, cause.citations(t.Candidate)...)
	r.addPoint("yield", cited, "%s was told (%s) to give the lead %s, %s.",
		t.Candidate, r.recordName(yield), successorText(t.Yield.To), r.causeText(cause))
}

// successorText returns the end of "give the lead": the next leader is unknown
// if journald can't choose it.
func successorText(to string) string {
	if to == "" {
		return "up"
	}
	return "to " + to
}

// addHold adds that the holder stays although it should yield, and the reason.
func (r *answerBuilder) addHold() {
	t := r.component.Term
	if t == nil || t.Held == 0 {
		return
	}
	n, _ := r.inquiry.event(t.Held)
	d, ok := n.event.Data.(*journal.Hold)
	if !ok {
		return
	}
	cause := r.findCause(d.Cause, d.Reason)
	cited := append([]citation{{t.Held, "it has the holder stay"}}, cause.citations(t.Candidate)...)
	r.addPoint("hold", cited, "%s should give the lead up %s, and stays (%s): %s.",
		t.Candidate, r.causeText(cause), r.recordName(t.Held), d.Reason)
}

func (r *answerBuilder) addPause() {
	if r.group.Paused {
		cited := []citation{{r.group.PausedBy, "no yields and no elections while it holds"}}
		r.addPoint("paused", cited, "The group is paused (%s): no yields and no elections.", r.recordName(r.group.PausedBy))
	}
}

func (r *answerBuilder) addAlerts() {
	for _, a := range slices.Concat(r.component.Alerts, r.group.Alerts) {
		cited := []citation{{a.Sequence, "it raised the alert"}}
		raised, _ := r.inquiry.event(a.Sequence)
		for _, cause := range causesOf(raised.event.Data) {
			n, _ := r.inquiry.event(cause)
			if _, grant := n.event.Data.(*journal.Grant); !grant {
				cited = append(cited, citation{cause, "the alert " + a.Name + " followed from it"})
			}
		}
		r.addPoint("alert", cited, "%s is raised since record %s: %s.", a.Name, r.recordName(a.Sequence), a.Reason)
	}
}

// addTargets adds the targets that don't show the right leader info.
func (r *answerBuilder) addTargets() {
	for _, name := range slices.Sorted(maps.Keys(r.component.Targets)) {
		t := r.component.Targets[name]
		if t.State == view.InSync || t.State == "" || !t.ErasedAt.IsZero() && t.Error == "" {
			// For a guarded target, addPublishedLeader has reported
			// the missing leader.
			continue
		}
		if t.Trouble != 0 && (t.State == view.Drifted || t.State == view.Failing || t.State == view.Unclear) {
			cited := []citation{{t.Trouble, "what went wrong at " + name}}
			r.addPoint("target", cited, "%s is %s (%s)%s.", name, t.State, r.recordName(t.Trouble), reasonSuffix(t.Error))
			continue
		}
		r.addPoint("target", nil, "%s is %s%s.", name, t.State, reasonSuffix(t.Error))
	}
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }
