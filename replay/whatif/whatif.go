// Package whatif shows how a recorded history would have gone under another
// policy: would a higher failure threshold have avoided last night's failover?
// It keeps the events of services, observers and operators, drops the decisions
// of journald's projector, and makes new ones by the rules.
//
// It simulates the journal twice, with its own policies and with the other one.
// Both simulations use the times of the records as their clock. So they differ
// only by the policy, and not by a projector that was slow or down.
//
// The result has limits:
//
//   - After other decisions, services would have acted differently. Everything
//     after a component's first difference ([Component.From]) is an estimate.
//   - A candidate's silence is known only from the time when the journal
//     reports it, so shorter silences are unknown.
//   - An expired lease is known only by its consequences: a grant, a revoke, or
//     the alert NoLeader. So the simulation keeps the recorded grants and
//     revokes of a managed election as long as they are possible, and decides
//     only those that are missing.
package whatif

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/lib/nearest"
	"github.com/leadership-journal/journald/internal/tracker"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/view"
)

// Options select the other policy.
type Options struct {
	// Group is the group that gets the other policy. If empty, all do.
	// Otherwise only that group is simulated and counted. The source may then
	// leave out the other records, except the takeovers and the journal's last one.
	Group string

	// Policy returns the other policy for a policy of the journal.
	Policy func(policy.Policy) (policy.Policy, error)
}

// Decision is a decision in one of the two simulations.
type Decision struct {
	After uint64    `json:"after"` // sequence of the newest record before the decision
	Time  time.Time `json:"time"`
	Kind  string    `json:"kind"`

	// Subject is the name of an alert, or the candidate: the new holder for
	// a grant, else the current one.
	Subject string `json:"subject,omitzero"`
	To      string `json:"to,omitzero"`
	Reason  string `json:"reason,omitzero"`
}

// Difference is a decision that differs between the two simulations. One made
// it at another time than the other, or only one made it.
type Difference struct {
	// Was is the decision under the journal's own policies, or nil.
	Was *Decision `json:"was,omitzero"`
	// Would is the decision under the other policy, or nil.
	Would *Decision `json:"would,omitzero"`
}

// Count has the number of decisions of one kind.
type Count struct {
	Recorded int `json:"recorded"` // decisions with an effect in the journal
	Was      int `json:"was"`      // decisions in the simulation with the journal's own policies
	Would    int `json:"would"`    // decisions in the simulation with the other policy
}

// Component has the differences for one component, or for a group as a whole.
type Component struct {
	Name string `json:"name"` // GROUP/COMPONENT, or GROUP

	// From is the first decision that differs. Everything after it is an
	// estimate.
	From *Decision `json:"from"`

	Counts     map[string]Count `json:"counts"` // by kind
	Leaderless Leaderless       `json:"leaderless"`

	// Differences are ordered by time. The list has at most
	// [MaxDifferences]. More is the number of further ones.
	Differences []Difference `json:"differences,omitempty"`
	More        int          `json:"more,omitzero"`
}

// Leaderless has the total time that a component had no leader, in the journal
// (Was) and without the time that the other policy would have avoided (Would).
type Leaderless struct {
	Was   policy.Duration `json:"was"`
	Would policy.Duration `json:"would"`
}

// MaxDifferences is the maximum length of a component's list of differences.
const MaxDifferences = 1000

// Report is the result of a comparison of two policies.
type Report struct {
	Records uint64 `json:"records"`

	// Counts has the number of decisions by kind. If Was differs from
	// Recorded, the simulation did not reproduce the journal exactly.
	Counts map[string]Count `json:"counts"`

	// Components with differences, by name.
	Components []Component `json:"components"`
	Same       int         `json:"same"` // number of components without differences

	// Unknown lists effects of the other policy that the journal can't
	// show. Each is a sentence, such as [OtherLease].
	Unknown []string `json:"unknown,omitempty"`
}

// Effects of another policy that can't be derived from a journal.
const (
	OtherLease    = "when leases of another length would have run out"
	OtherElection = "whom another election would have chosen, and when"
)

// ErrUnknownGroup reports that the journal has no record of [Options.Group].
var ErrUnknownGroup = errors.New("the journal has no record of this group")

// Run simulates a journal twice, with its own policies and with another one,
// and compares the decisions. The error wraps [ErrUnknownGroup] if the journal
// has no record of the group.
func Run(ctx context.Context, source replay.Source, o Options) (Report, error) {
	own := Options{
		Group:  o.Group,
		Policy: func(p policy.Policy) (policy.Policy, error) { return p, nil },
	}
	recorded := view.New()
	c := &comparison{
		recordedView: recorded,
		baseline:     newSimulation(own, recorded),
		alternative:  newSimulation(o, recorded),
		components:   map[string]*componentDecisions{},
		downtimes:    downtimes{},
	}
	for i, s := range []*simulation{c.baseline, c.alternative} {
		s.leads = func(group, component string, since time.Time) {
			d := c.downtimes.of(group, component)
			d.ledFrom[i] = cmp.Or(d.ledFrom[i], since)
		}
	}

	var last journal.Record
	otherGroups := map[string]bool{}
	err := source.Each(ctx, 1, func(batch []journal.Record) error {
		for i := range batch {
			r := &batch[i]
			if last = view.Tick(r.Sequence, r.Time); !isAbout(r, o.Group) {
				otherGroups[r.Event.Group] = true
			} else if err := c.addRecord(r); err != nil {
				return err
			}
		}
		return ctx.Err()
	})
	if err == nil && last.Sequence > recorded.Sequence() {
		err = c.addStep(&last) // the group's timeouts run until the journal ends
	}
	if err != nil {
		return Report{}, fmt.Errorf("play the journal: %w", err)
	}
	if o.Group != "" && c.recordedView.Group(o.Group) == nil && c.baseline.view.Group(o.Group) == nil {
		return Report{}, fmt.Errorf("%w: %q%s", ErrUnknownGroup, o.Group,
			nearest.Hint(o.Group, slices.Sorted(maps.Keys(otherGroups))))
	}

	return c.report(), nil
}

// isAbout reports whether a record concerns a group, as a takeover does all. The empty name stands for any.
func isAbout(r *journal.Record, group string) bool {
	_, isTakeover := r.Event.Data.(*journal.Takeover)
	return group == "" || (r.Err == nil && (isTakeover || r.Event.Group == group))
}

// comparison feeds each record to two simulations in lockstep. Decisions that
// both make at the same time cancel out at once, so only the differences are
// kept. At the end, those that differ only in time are paired up.
type comparison struct {
	recordedView *view.View  // state of the unchanged journal
	baseline     *simulation // uses the journal's own policies
	alternative  *simulation // uses Options.Policy

	components map[string]*componentDecisions // by GROUP/COMPONENT
	records    uint64
	downtimes  downtimes
}

// componentDecisions counts the decisions of one component in both simulations,
// and lists the different ones.
type componentDecisions struct {
	counts map[string]*Count // by kind of decision

	// Decisions that the other simulation did not make at the same time.
	onlyBaseline, onlyAlternative unmatchedDecisions

	differenceCount int // including those beyond MaxDifferences
	firstDifference *Decision
}

// unmatchedDecisions holds one simulation's side of the differences. Its nth
// decision with a key pairs up with the other side's nth decision with that
// key, so counting is enough to tell whether a decision has a partner.
type unmatchedDecisions struct {
	list         []Decision // those that the report may need
	made, listed map[decisionKey]int
}

func newUnmatchedDecisions() unmatchedDecisions {
	return unmatchedDecisions{made: map[decisionKey]int{}, listed: map[decisionKey]int{}}
}

// decisionKey is a decision without its time and reason.
type decisionKey struct{ kind, subject, to string }

func (d Decision) key() decisionKey {
	return decisionKey{kind: d.Kind, subject: d.Subject, to: d.To}
}

// decisionsOf returns the decisions of a component and creates them if
// necessary.
func (c *comparison) decisionsOf(name string) *componentDecisions {
	cd := c.components[name]
	if cd == nil {
		cd = &componentDecisions{
			counts:          map[string]*Count{},
			onlyBaseline:    newUnmatchedDecisions(),
			onlyAlternative: newUnmatchedDecisions(),
		}
		c.components[name] = cd
	}
	return cd
}

func (cd *componentDecisions) count(kind string) *Count {
	c := cd.counts[kind]
	if c == nil {
		c = &Count{}
		cd.counts[kind] = c
	}
	return c
}

// addRecord passes a record to both simulations.
func (c *comparison) addRecord(r *journal.Record) error {
	c.records++
	for step := range r.Steps() {
		if err := c.addStep(step); err != nil {
			return err
		}
	}
	return nil
}

func (c *comparison) addStep(r *journal.Record) error {
	result := c.recordedView.Apply(r)
	applied := result.Verdict == view.Applied
	if d := comparableDecision(&r.Event, result); applied && d != nil {
		c.decisionsOf(d.componentName).count(d.Kind).Recorded++
	}

	was, err := c.baseline.advance(r, applied)
	if err != nil {
		return err
	}
	would, err := c.alternative.advance(r, applied)
	if err != nil {
		return err
	}
	c.compareDecisions(was, would)
	c.downtimes.notePostponed(was, would)
	c.downtimes.follow(new(tracker.StepOf(c.recordedView, r, result)))
	for _, step := range tracker.RuleChanges(c.recordedView, r, &result) {
		c.downtimes.follow(&step)
	}
	return nil
}

// compareDecisions counts the new decisions of both simulations, and lists the
// different ones.
func (c *comparison) compareDecisions(was, would []namedDecision) {
	for _, d := range was {
		c.decisionsOf(d.componentName).count(d.Kind).Was++
	}
	for _, d := range would {
		c.decisionsOf(d.componentName).count(d.Kind).Would++
	}

	onlyIn := func(list, others []namedDecision) []namedDecision {
		return slices.DeleteFunc(slices.Clone(list), func(d namedDecision) bool {
			return slices.ContainsFunc(others, d.isSimultaneous)
		})
	}
	for _, d := range onlyIn(was, would) {
		cd := c.decisionsOf(d.componentName)
		cd.addDifference(&cd.onlyBaseline, &cd.onlyAlternative, d.Decision)
	}
	for _, d := range onlyIn(would, was) {
		cd := c.decisionsOf(d.componentName)
		cd.addDifference(&cd.onlyAlternative, &cd.onlyBaseline, d.Decision)
	}
}

// isSimultaneous reports whether both simulations made the same decision at the
// same time.
func (d namedDecision) isSimultaneous(other namedDecision) bool {
	return d.componentName == other.componentName && d.hasSameKey(other.Decision) &&
		d.Time.Equal(other.Time)
}

// addDifference lists a decision that the other simulation did not make at the
// same time.
func (cd *componentDecisions) addDifference(own, other *unmatchedDecisions, d Decision) {
	if cd.firstDifference == nil || d.Time.Before(cd.firstDifference.Time) {
		cd.firstDifference = &d
	}

	key := d.key()
	own.made[key]++
	if hasPartner := own.made[key] <= other.made[key]; !hasPartner {
		cd.differenceCount++
	}

	// A full list still takes the partner of a listed decision, which would
	// otherwise look as if only one simulation had made it.
	partnerIsListed := own.made[key] <= other.listed[key]
	if len(own.list) < MaxDifferences || partnerIsListed {
		own.list = append(own.list, d)
		own.listed[key]++
	}
}

func (c *comparison) report() Report {
	r := Report{
		Records: c.records,
		Counts:  map[string]Count{},
		Unknown: slices.Sorted(maps.Keys(c.alternative.unknownEffects)),
	}

	// A component may have gaps without any decisions, and the reverse.
	names, leaderless := map[string]bool{}, c.downtimes.finish(c.recordedView.Time())
	for name := range leaderless {
		names[name] = true
	}
	for name := range c.components {
		names[name] = true
	}

	for _, name := range slices.Sorted(maps.Keys(names)) {
		component := c.componentReport(name)
		component.Leaderless = leaderless[name]
		for kind, n := range component.Counts {
			sum := r.Counts[kind]
			sum.Recorded += n.Recorded
			sum.Was += n.Was
			sum.Would += n.Would
			r.Counts[kind] = sum
		}

		if component.From == nil && component.Leaderless.Was == component.Leaderless.Would {
			r.Same++
			continue
		}
		r.Components = append(r.Components, component)
	}
	return r
}

func (c *comparison) componentReport(name string) Component {
	cd := c.decisionsOf(name)
	differences := cd.pairDifferences()
	differences = differences[:min(len(differences), MaxDifferences)]
	component := Component{
		Name:        name,
		From:        cd.firstDifference,
		Counts:      map[string]Count{},
		Differences: differences,
		More:        cd.differenceCount - len(differences),
	}
	for kind, n := range cd.counts {
		component.Counts[kind] = *n
	}
	return component
}

// pairDifferences returns the differences in order of time. A decision that
// both simulations made, but at different times, becomes a single difference.
// Each is paired with the earliest match that is still free.
func (cd *componentDecisions) pairDifferences() []Difference {
	var differences []Difference
	unpaired := slices.Clone(cd.onlyAlternative.list)
	for i := range cd.onlyBaseline.list {
		d := Difference{Was: &cd.onlyBaseline.list[i]}
		if match := slices.IndexFunc(unpaired, d.Was.hasSameKey); match >= 0 {
			would := unpaired[match]
			d.Would = &would
			unpaired = slices.Delete(unpaired, match, match+1)
		}
		differences = append(differences, d)
	}
	for i := range unpaired {
		differences = append(differences, Difference{Would: &unpaired[i]})
	}

	slices.SortStableFunc(differences, func(a, b Difference) int {
		x, y := a.earlier(), b.earlier()
		return cmp.Or(x.Time.Compare(y.Time), cmp.Compare(x.After, y.After))
	})
	return differences
}

// hasSameKey reports whether two decisions are equal, apart from their time and
// reason.
func (d Decision) hasSameKey(other Decision) bool {
	return d.key() == other.key()
}

// earlier returns the decision that was made first.
func (d *Difference) earlier() *Decision {
	switch {
	case d.Was == nil:
		return d.Would
	case d.Would == nil || d.Was.Time.Before(d.Would.Time):
		return d.Was
	}
	return d.Would
}
