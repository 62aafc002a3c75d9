package refusals

import (
	"slices"
	"strings"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/view"
)

// recent returns the series that have not ended, in the order of compareSeries.
func (t *Tracker) recent() (all []Series) {
	t.mu.Lock()
	defer t.mu.Unlock()
	at := now()
	for _, s := range t.series {
		if !s.hasEnded(at) {
			all = append(all, *s)
		}
	}
	slices.SortFunc(all, compareSeries)
	return all
}

// Lasting returns the series of the clients that keep being refused.
func (t *Tracker) Lasting() []Series {
	return slices.DeleteFunc(t.recent(), func(s Series) bool { return s.IsStranger || (!s.IsLasting() && !t.keepsOut(&s)) })
}

// keepsOut reports whether a candidate has not come back after a refusal. Some exit at the first one, and so are refused no more.
func (t *Tracker) keepsOut(s *Series) bool {
	if now().Sub(s.First) < lastingTime {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, k := range t.candidates {
		if k.Identity != s.Identity {
			continue
		}
		if k.settle(t.denials); k.isShutOut() && s.hasDenied(k) {
			return true
		}
	}
	return false
}

// Concerns returns the finding for those, if there are any. Anybody may read it, so it has only the causes.
func (t *Tracker) Concerns() []api.Concern {
	lasting := t.Lasting()
	if len(lasting) == 0 {
		return nil
	}
	return []api.Concern{{
		Name: api.FindingRefusals, Severity: api.Warning,
		Detail: "journald keeps refusing clients for " + joinCauses(lasting) + "; `journald check` names those that you may see",
	}}
}

func joinCauses(all []Series) string {
	causes := make([]string, len(all))
	for i := range all {
		causes[i] = string(all[i].Cause)
	}
	slices.Sort(causes)
	return strings.Join(slices.Compact(causes), " and ")
}

// Concerning returns the recent series that concern a component of a group, which need not exist. g may be nil.
// While it lacks a leader, those of strangers that last come too, since they may be its candidates.
func (t *Tracker) Concerning(g *view.Group, group, component string) (found []Series) {
	recent := t.recent()
	if len(recent) == 0 {
		return nil
	}
	names, lacksLeader := candidatesOf(g, component)
	shutOut := t.shutOut(group, names)
	for _, s := range recent {
		isOwn := s.Group == group && (s.Component == component || (s.Component == "" && slices.Contains(names, s.Candidate)))
		switch i := slices.IndexFunc(shutOut, s.hasDenied); {
		case i >= 0 && isOwn: // it is no outsider, even if it has lost its role
			s.Candidate, s.IsOutsider = shutOut[i].Candidate, false
		case i >= 0 && s.Group == "" && s.Cause != Right:
			s.Subject, s.IsOutsider = shutOut[i].Subject, false
		case s.IsStranger && s.IsLasting() && lacksLeader:
		case !isOwn:
			continue
		}
		found = append(found, s)
	}
	return found
}

// candidatesOf returns the names of the holder and the candidates of a component.
func candidatesOf(g *view.Group, component string) (names []string, lacksLeader bool) {
	if g == nil || g.Components[component] == nil {
		return nil, true
	}
	c := g.Components[component]
	if c.Term != nil {
		names = append(names, c.Term.Candidate)
	}
	state, _ := g.Availability(c)
	return append(names, c.CandidateNames()...), state == view.Down || state == view.NotKnown
}

// shutOut returns those of some candidates whose credentials are refused.
func (t *Tracker) shutOut(group string, names []string) (found []candidate) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, name := range names {
		if k := t.candidate(group, name); k.isShutOut() {
			found = append(found, k)
		}
	}
	return found
}

func (s *Series) hasDenied(k candidate) bool {
	return !s.IsStranger && s.Identity == k.Identity && s.Cause == k.Denial.Cause && !k.Denial.At.Before(s.First)
}

// Hint implements [view.Refusals]. It goes into the journal and to receivers, so it has only the causes.
func (t *Tracker) Hint(g *view.Group, c *view.Component) string {
	all := slices.DeleteFunc(t.Concerning(g, g.Name, c.Name), func(s Series) bool { return s.IsOutsider })
	if len(all) == 0 {
		return ""
	}
	return "journald has refused requests for " + joinCauses(all) + ", which may be the cause"
}
