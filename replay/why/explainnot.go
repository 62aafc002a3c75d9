package why

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/lib/nearest"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// ExplainNot explains why a candidate does not lead the component.
//
// The election rules list the obstacles that keep a candidate from being
// chosen, such as an exclusion or a failing health check. Each becomes a
// sentence that cites the records behind it. If there are none, the answer
// names the current leader and the candidates that would be chosen first.
//
// Some obstacles expire, so the answer is as of the given time, or that of the
// newest record if it is later. An error wraps [ErrUnknown].
func (q *Inquiry) ExplainNot(v *view.View, candidate string, now time.Time) (*Answer, error) {
	b, err := q.newBuilder(v)
	if err != nil {
		return nil, err
	}
	cand := b.findCandidate(candidate)
	if cand == nil {
		owner := "group " + q.group
		if q.OwnCandidatesOnly {
			owner = q.group + "/" + q.component
		}
		names := slices.DeleteFunc(slices.Sorted(maps.Keys(b.group.Candidates)), b.isHidden)
		return nil, fmt.Errorf("%w: %s has no candidate %q%s", ErrUnknown, owner, candidate, nearest.Hint(candidate, names))
	}

	b.Candidate = candidate
	if now.After(b.AsOf) {
		b.AsOf = now
	}

	// Heartbeats are not in the journal. The zero Liveness assumes that all
	// candidates are alive.
	obstacles := b.group.Obstacles(b.component, cand, b.AsOf, view.Liveness{})
	if b.group.Candidates[candidate] != cand {
		// The candidate leads or has never joined, so there is no more
		// to explain.
		obstacles = obstacles[:min(len(obstacles), 1)]
	}

	b.addFormerLeader(cand, obstacles)
	for _, obstacle := range obstacles {
		b.addObstacle(cand, obstacle)
	}
	if len(obstacles) == 0 {
		b.addFit(cand)
	}

	b.addYield()
	b.addHold()
	b.addPause()
	return b.finishAnswer(), nil
}

func (b *answerBuilder) isHidden(candidate string) bool {
	return b.inquiry.OwnCandidatesOnly && !slices.Contains(b.group.ComponentsOf(candidate), b.component)
}

// findCandidate returns the candidate with this name, or nil. If another system
// runs the election, a process may lead without ever having joined. The view
// has no entry for it, so a placeholder is returned.
func (b *answerBuilder) findCandidate(name string) *view.Candidate {
	if cand := b.group.Candidates[name]; cand != nil && !b.isHidden(name) {
		return cand
	}

	leads := b.component.Term != nil && b.component.Term.Candidate == name
	ledBefore := b.lastTerm != nil && b.lastTerm.candidate == name
	isPublished := b.component.Leader() != nil && b.component.Leader().Candidate == name
	if leads || ledBefore || isPublished {
		return &view.Candidate{Name: name}
	}
	return nil
}

// addFormerLeader adds how the candidate's last term ended, unless another
// point already says so.
func (b *answerBuilder) addFormerLeader(cand *view.Candidate, obstacles []view.Obstacle) {
	isExplained := slices.ContainsFunc(obstacles, func(obstacle view.Obstacle) bool {
		return slices.Contains([]string{"leads", "held-down", "stopping"}, obstacle.Name)
	})
	if b.lastTerm != nil && b.lastTerm.candidate == cand.Name && !isExplained {
		b.addPoint("led", b.endCitations(), "%s led before: %s.", cand.Name, b.endText())
	}
}

// addObstacle adds a reason against the candidate, with its records.
func (b *answerBuilder) addObstacle(cand *view.Candidate, obstacle view.Obstacle) {
	until := ""
	if !obstacle.Until.IsZero() {
		until = ", until " + formatTime(obstacle.Until)
	}

	switch obstacle.Name {
	case "leads":
		cited := append(b.grantCitations(b.component.Term), b.endCitations()...)
		b.addPoint(obstacle.Name, cited, "%s does lead, since record %s%s.",
			cand.Name, b.recordName(b.component.Term.Epoch), b.previousTermText())
	case "not-joined":
		b.addNotJoined(cand)
	case "excluded":
		record, _ := b.inquiry.getOrRequest(cand.ExcludedBy)
		if d, ok := record.event.Data.(*journal.Exclude); ok {
			cited := []citation{{cand.ExcludedBy, "it may not be chosen"}}
			b.addPoint(obstacle.Name, cited, "%s excluded %s (%s)%s: %s.",
				d.Actor, cand.Name, b.recordName(cand.ExcludedBy), until, d.Reason)
		}
	case "stopping":
		b.addStopping(cand, until)
	case "held-down":
		b.addHeldDown(cand, obstacle, until)
	default:
		b.addHealth(cand, obstacle)
	}
}

// addNotJoined explains that the candidate joined only for other components,
// has left, or never joined.
func (b *answerBuilder) addNotJoined(cand *view.Candidate) {
	switch {
	case cand.Joined != 0:
		cited := []citation{{cand.JoinedAnew, "what it may lead"}}
		b.addPoint("not-joined", cited, "%s joined (%s) for %s only.",
			cand.Name, b.recordName(cand.JoinedAnew), strings.Join(cand.Components, ", "))
	case cand.Left != 0:
		reason := ""
		record, _ := b.inquiry.getOrRequest(cand.Left)
		if d, ok := record.event.Data.(*journal.Leave); ok {
			reason = reasonSuffix(d.Reason)
		}
		cited := []citation{{cand.Left, "it may lead nothing any more"}}
		b.addPoint("not-joined", cited, "%s left (%s)%s.", cand.Name, b.recordName(cand.Left), reason)
	default:
		b.addPoint("not-joined", nil,
			"%s never joined, so that journald has nobody hand the lead to it.",
			cand.Name)
	}
}

// addStopping explains that the candidate's last term was closed before it
// reported that it had stopped working as the leader.
func (b *answerBuilder) addStopping(cand *view.Candidate, until string) {
	for _, s := range b.component.Handover.Stopping {
		if s.Candidate == cand.Name {
			cited := []citation{{s.Sequence, "its term was closed before it had stopped"}}
			b.addPoint("stopping", cited,
				"%s led before, its term was closed (%s), and it has not said that it stopped%s.",
				cand.Name, b.recordName(s.Sequence), until)
			return
		}
	}
}

// addHeldDown explains a hold-down, the period after losing the lead in which a
// candidate is not elected again.
func (b *answerBuilder) addHeldDown(cand *view.Candidate, obstacle view.Obstacle, until string) {
	cited := []citation{{cand.HeldDown.By, "since then it is held down"}}
	endedBy := b.recordName(cand.HeldDown.By)
	if _, ok := b.inquiry.getOrRequest(cand.HeldDown.Yield); !ok {
		b.addPoint(obstacle.Name, cited, "%s is held down since its term was ended (%s)%s.",
			cand.Name, endedBy, until)
		return
	}

	// The hold-down may stem from another component of the group.
	lead := "the lead"
	record, ok := b.inquiry.getOrRequest(cand.HeldDown.By)
	if ok && record.event.Component != b.component.Name {
		lead += " of " + record.event.Component
	}
	if until == "" {
		until = ", until it passes its checks again"
	}

	cause := b.yieldCause(cand.HeldDown.Yield)
	cited = append(cited, cause.citations(cand.Name)...)
	cited = append(cited, citation{cand.HeldDown.Yield, "it had " + cand.Name + " give the lead up"})
	b.addPoint(obstacle.Name, cited,
		"%s is held down since it gave %s up (%s), which it was told to (%s) %s%s.",
		cand.Name, lead, endedBy, b.recordName(cand.HeldDown.Yield), b.causeText(cause), until)
}

// addHealth adds the reason why the candidate is not healthy: a silent agent, an
// expired lease, failed checks, or an unknown health.
func (b *answerBuilder) addHealth(cand *view.Candidate, obstacle view.Obstacle) {
	switch obstacle.Name {
	case "silent":
		cited := []citation{{cand.Silent.Sequence, "its agent is silent"}}
		b.addPoint(obstacle.Name, cited, "The agent of %s is silent (%s): %s.",
			cand.Name, b.recordName(cand.Silent.Sequence), obstacle.Detail)
		return
	case "lapsed":
		cited := []citation{{cand.Expired, "its lease had lapsed"}}
		b.addPoint(obstacle.Name, cited,
			"The lease of %s had lapsed (%s), and it has not spoken since.",
			cand.Name, b.recordName(cand.Expired))
		return
	}

	pointsBefore := len(b.Points)
	for _, name := range slices.Sorted(maps.Keys(cand.Checks)) {
		check := cand.Checks[name]
		switch {
		case len(check.Failed) > 0:
			b.addPoint(obstacle.Name, cite(check.Failed, "a failing run"), "%s of %s fails (%s)%s.",
				name, cand.Name, b.recordNames(check.Failed), reasonSuffix(check.Reason))
		case len(check.Cause) > 0:
			b.addPoint(obstacle.Name, cite(check.Cause, "a failing run"),
				"%s of %s failed (%s), and %s has not counted as passing since.",
				name, cand.Name, b.recordNames(check.Cause), cand.Name)
		}
	}
	if len(b.Points) > pointsBefore {
		return
	}

	// No check has failed, so the health is merely unknown.
	if cand.Silent != nil {
		cited := []citation{{cand.Silent.Sequence, "its agent went silent"}}
		b.addPoint(obstacle.Name, cited,
			"Nothing is known of the health of %s since its agent went silent (%s).",
			cand.Name, b.recordName(cand.Silent.Sequence))
		return
	}
	cited := []citation{{cand.JoinedAnew, "its health counts from here on"}}
	b.addPoint(obstacle.Name, cited, "Nothing is known of the health of %s since it joined (%s): %s.",
		cand.Name, b.recordName(cand.JoinedAnew), cmp.Or(obstacle.Detail, "no check has passed"))
}

// addFit adds the reason why a candidate does not lead although it is fit, such
// as its priority.
func (b *answerBuilder) addFit(cand *view.Candidate) {
	joined := b.recordName(cand.JoinedAnew)
	cited := []citation{{cand.JoinedAnew, "it may lead"}}
	switch term := b.component.Term; {
	case b.group.Paused && b.group.Policy.Election == policy.Managed && (term == nil || term.Released):
		b.addPoint("fit", cited, "Only the pause keeps %s (joined by %s) from being elected.", cand.Name, joined)
	case term != nil && !term.Released:
		cited = append(cited, citation{term.Epoch, "it opened the term"})
		b.addPoint("fit", cited,
			"Nothing keeps %s (joined by %s) from taking over, but %s leads since record %d: "+
				"that ends with a yield, a transfer or its term.",
			cand.Name, joined, term.Candidate, term.Epoch)
	case b.group.Policy.Election == policy.Managed:
		b.addPoint("fit", cited,
			"Nothing keeps %s (joined by %s) from leading; the projector has not elected anybody yet.",
			cand.Name, joined)
	default:
		b.addPoint("fit", cited,
			"Nothing keeps %s (joined by %s) from leading; "+
				"the elector, which is not this journal's, has not granted it.",
			cand.Name, joined)
	}

	// The ranking starts with the eligible candidates, best first. Name
	// those that are ahead of this one.
	for _, ranked := range b.group.RankCandidates(b.component, b.AsOf, view.Liveness{}) {
		if len(ranked.Obstacles) > 0 || ranked.Candidate == cand.Name {
			break
		}
		other := b.group.Candidates[ranked.Candidate]
		advantage := "joined earlier"
		if other.Priority != cand.Priority {
			advantage = fmt.Sprintf("has priority %d against %d", other.Priority, cand.Priority)
		} else if b.group.Load(other) != b.group.Load(cand) {
			advantage = fmt.Sprintf("leads %d components against %d", b.group.Load(other), b.group.Load(cand))
		}
		cited := []citation{{other.JoinedAnew, "it comes first"}}
		b.addPoint("fit", cited, "%s would be chosen before %s: it %s (%s).",
			other.Name, cand.Name, advantage, b.recordName(other.JoinedAnew))
	}
}
