//go:build !race

package scenario

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/leadership-journal/journald/internal/sim/model"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// FuzzElections plays random elections, and compares each record, decision and
// state with those of a model that was made from docs/internals/rules.md.
func FuzzElections(f *testing.F) {
	f.Add(uint64(0))
	f.Fuzz(func(t *testing.T, seed uint64) {
		choices := make([]byte, 8<<10)
		_, _ = rand.NewChaCha8(sha256.Sum256(binary.LittleEndian.AppendUint64(nil, seed))).Read(choices) // never fails
		rapid.MakeFuzz(compareElections)(t, choices)
	})
}

// TestRandomElectionsFollowTheRules does the same with the number of cases that
// RAPID_CHECKS has.
func TestRandomElectionsFollowTheRules(t *testing.T) { rapid.Check(t, compareElections) }

func compareElections(t *rapid.T) {
	g := &electorate{t: t, incarnations: map[string]int{}}
	g.begin(Options{Backend: simulated{}, Quick: true})
	defer func() { require.NoError(t, g.w.close()) }()
	g.comparison = compareWithModel(g.w)
	g.join()
	for range rapid.IntRange(1, 50).Draw(t, "steps") {
		g.step()
	}
}

// TestRandomForgettingFollowsTheRules also lets all candidates and terms end now and then.
func TestRandomForgettingFollowsTheRules(t *testing.T) {
	forgotten := map[bool]int{} // by whether it is a component
	rapid.Check(t, func(t *rapid.T) {
		g := &electorate{t: t, incarnations: map[string]int{}, forgets: true}
		g.begin(Options{Backend: simulated{}, Quick: true})
		defer func() { require.NoError(t, g.w.close()) }()
		g.comparison = compareWithModel(g.w)
		for range 2 {
			g.join()
			for range rapid.IntRange(1, 12).Draw(t, "steps") {
				g.step()
			}
			for _, name := range g.names {
				g.line("leave: {candidate: %s, incarnation: %d}", name, g.incarnations[name])
			}
			if leader := g.w.component("a").Leader(); leader != nil {
				g.line("withdraw: {component: a, reason: test, ends: true}")
			}
			g.line("advance: 90s")
		}
		for _, r := range g.w.log.Records {
			if _, ok := r.Event.Data.(*journal.Forget); ok {
				forgotten[r.Event.Component != ""]++
			}
		}
	})
	require.Len(t, forgotten, 2)
}

// comparison runs a model of the rules beside a world, and compares the two
// after each record and whenever the world is at rest.
type comparison struct {
	world      *world
	model      *model.Model
	difference error                // the first one
	overdue    map[string]time.Time // decisions that the model asks for, since when
}

func compareWithModel(w *world) *comparison {
	c := &comparison{world: w, model: model.New(w.scenario.policy), overdue: map[string]time.Time{}}
	c.model.Renewed = func(p model.Process) time.Time {
		end := w.heartbeats.leases[process{p.Candidate, p.Incarnation}]
		if end.IsZero() {
			return end
		}
		return end.Add(-time.Duration(w.lease().Duration))
	}
	c.model.Revision = func(p model.Process) uint64 {
		if key := w.heartbeats.Keys[p.Candidate]; key.Incarnation == p.Incarnation && key.Until == 0 {
			return key.Revision
		}
		return 0
	}
	for i := range w.log.Records {
		c.model.Apply(&w.log.Records[i])
	}
	w.onRecord = c.record
	return c
}

// run plays a step. The clock moves by a second at a time.
func (c *comparison) run(s step) error {
	if s.verb != "advance" {
		return errors.Join(c.world.run(s), c.rest())
	}
	d, err := duration(s.value)
	for ; err == nil && d > 0; d -= time.Second {
		err = errors.Join(c.world.advance(min(d, time.Second)), c.rest())
	}
	return errors.Join(err, c.world.checkInvariants())
}

func (c *comparison) differs(format string, args ...any) {
	if c.difference == nil {
		c.difference = fmt.Errorf(format, args...)
	}
}

// record compares the verdict and the effect of a record. A decision must be
// due.
func (c *comparison) record(r *journal.Record) {
	result := c.world.verdicts[len(c.world.verdicts)-1]
	if result.Verdict == view.Void {
		return
	}
	c.model.Tick(r.Time)
	if what := decisionOf(r); what != "" {
		parts := []string{what}
		if names, ok := strings.CutPrefix(what, "forget "); ok {
			parts = strings.Split("forget "+strings.ReplaceAll(names, " ", ",forget "), ",")
		}
		if due := c.model.Due(); slices.ContainsFunc(parts, func(part string) bool { return !slices.Contains(due, part) }) {
			c.differs("record %d: journald decides %q, the rules ask for %q", r.Sequence, what, due)
		}
	}
	want, got := c.model.Apply(r), string(result.Verdict)
	if r.Err == nil && want != got && !slices.Contains([]string{"push", "watch", "retry", "ready"}, r.Event.Data.Kind()) {
		c.differs("record %d: the %s is %s (%s), by the rules %s", r.Sequence, r.Event.Data.Kind(), got, result.Reason, want)
	}
	c.states(fmt.Sprintf("after record %d", r.Sequence))
}

func (c *comparison) states(when string) {
	for _, name := range c.world.scenario.names {
		if want, got := c.model.String(name), stateOf(c.world.component(name)).String(); want != got {
			c.differs("%s: journald has\n%s, by the rules it is\n%s", when, got, want)
		}
	}
}

// rest checks that no decision is overdue.
func (c *comparison) rest() error {
	c.model.Tick(c.world.now)
	due := c.model.Due()
	for what := range c.overdue {
		if !slices.Contains(due, what) {
			delete(c.overdue, what)
		}
	}
	for _, what := range due {
		since, ok := c.overdue[what]
		if !ok {
			c.overdue[what] = c.world.now
			continue
		}
		var within time.Duration
		if strings.HasPrefix(what, "forget ") {
			within = time.Duration(c.world.scenario.DelistAfter) / 7
		}
		if c.world.activeInstance() != nil && c.world.now.Sub(since) > within {
			c.differs("%s: journald decides nothing, the rules ask for %q since %s",
				c.world.now.Format("15:04:05"), what, since.Format("15:04:05"))
		}
	}
	return c.difference
}

// stateOf returns the part of the state that the model has too.
func stateOf(c *view.Component) model.State {
	s := model.State{Component: c.Name, Intent: c.Leader()}
	if t := c.Term; t != nil {
		s.Session, s.Candidate, s.Epoch, s.Confirmed, s.Released = t.Session, t.Candidate, t.Epoch, c.Phase() == "confirmed", t.Released
		if t.Yield != nil {
			s.Yield = &t.Yield.To
		}
	}
	for _, a := range c.Alerts {
		if a.Name != "PublishedDrift" && a.Name != "TargetFailing" {
			s.Alerts = append(s.Alerts, a.Name)
		}
	}
	return s
}

// decisionOf describes a decision as the model does, or returns "".
func decisionOf(r *journal.Record) string {
	if r.Err != nil || !strings.HasPrefix(r.Event.Source, "projector/") {
		return ""
	}
	what := ""
	switch d := r.Event.Data.(type) {
	case *journal.Grant:
		what = "grant " + d.Candidate
	case *journal.Revoke:
		what = "revoke " + d.Session
	case *journal.Yield:
		what = fmt.Sprintf("yield %s to %s", d.Session, d.To)
	case *journal.Hold:
		what = "hold " + d.Session
	case *journal.Alert:
		what = "alert " + d.Name
	case *journal.Clear:
		what = "clear " + d.Name
	case *journal.Forget:
		what = strings.Join(append([]string{"forget"}, d.Candidates...), " ")
	case *journal.Stale:
		what = "stale " + d.Candidate
	case *journal.Include:
		what = "include " + d.Candidate
	case *journal.Resume, *journal.Transfer, *journal.Reject:
		what = d.Kind()
	}
	switch _, name, _ := strings.Cut(what, " "); name {
	case "PublishedDrift", "TargetFailing", "StandbyUnfit", "LeaderUnhealthy", "NoSuccessor": // the model has neither targets nor findings
		return ""
	}
	if what == "" {
		return ""
	}
	if r.Event.Component != "" {
		return r.Event.Component + ": " + what
	}
	return what
}
