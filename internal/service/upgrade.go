package service

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/feature"
	"github.com/leadership-journal/journald/internal/lib/upgrade"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// Rules returns the version of the rules that the journal follows.
func (s *Service) Rules() (rules int) {
	s.opts.Projector.Read(func(v *view.View) { rules = v.Rules() })
	return rules
}

// PreviewUpgrade returns what the newest rules would change in this journal. It leaves the instances to the caller.
func (s *Service) PreviewUpgrade(ctx context.Context) (*api.Upgrade, error) {
	if err := s.AwaitJournalEnd(ctx); err != nil {
		return nil, err
	}
	u := &api.Upgrade{Rules: s.Rules(), Newest: view.Rules}
	if u.IsFinished() {
		return u, nil
	}
	u.Changes = upgrade.Changes(u.Rules, u.Newest)
	s.opts.Projector.Read(func(v *view.View) {
		for _, name := range slices.Sorted(maps.Keys(v.Groups())) {
			u.Unconfirmed = append(u.Unconfirmed, unconfirmedIn(v.Group(name))...)
		}
	})
	return u, s.checkWritable()
}

func unconfirmedIn(g *view.Group) (all []api.Unconfirmed) {
	if g.Policy.Election == policy.Managed {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(g.Components)) {
		if c := g.Components[name]; !c.HasEnded() && !c.FromObserver() {
			for _, candidate := range neverConfirmed(g, c) {
				all = append(all, api.Unconfirmed{Group: g.Name, Component: name, Candidate: candidate})
			}
		}
	}
	return all
}

// neverConfirmed judges the last holder, and earlier ones that are still candidates. Other names may be of pods that are long gone.
func neverConfirmed(g *view.Group, c *view.Component) []string {
	confirms := map[string]bool{}
	if t := c.Term; t != nil {
		confirms[t.Candidate] = t.Confirmed
	}
	for t := range c.EndedTerms {
		_, isJudged := confirms[t.Candidate]
		if k := g.Candidates[t.Candidate]; isJudged || len(confirms) == 0 || (k != nil && k.Joined != 0) {
			confirms[t.Candidate] = confirms[t.Candidate] || t.Confirmed != 0
		}
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(confirms)), func(name string) bool { return confirms[name] })
}

// AwaitNewestRules returns when the journal follows the rules of this program.
func (s *Service) AwaitNewestRules(ctx context.Context) error {
	for changed := s.opts.Projector.Changed(); s.Rules() < view.Rules; changed = s.opts.Projector.Changed() {
		select {
		case <-changed:
		case <-ctx.Done():
			return api.Unavailable("no active instance has begun the new rules yet, though one still may; " +
				"see `journald status`, and try again")
		}
	}
	return nil
}

// checkRulesAllow refuses an event that asks for something which the journal's rules would ignore.
func (s *Service) checkRulesAllow(ctx context.Context, events []journal.Event) error {
	for i := range events {
		name, needed := featureOf(events[i].Data)
		if name == "" || needed.In(s.Rules()) {
			continue
		}
		if err := s.AwaitJournalEnd(ctx); err != nil {
			return err
		}
		if !needed.In(s.Rules()) {
			return api.NewError(http.StatusConflict, "refused",
				"nothing was stored: "+name+" needs "+upgrade.Describe(int(needed))+", which begin with "+upgrade.Command)
		}
	}
	return nil
}

// featureOf names the part of an event that older rules lack, or returns "".
func featureOf(data journal.Data) (name string, needed feature.Feature) {
	switch d, isPolicy := data.(*journal.Policy); {
	case isPolicy && d.Policy.Optional != "":
		return "policy.optional", feature.WantedLeaders
	case isPolicy && d.Adopts != "":
		return "adopt", feature.OwnedTargets
	case data.Kind() == "mute", data.Kind() == "unmute":
		return data.Kind(), feature.Mutes
	}
	return "", 0
}
