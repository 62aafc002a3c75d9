package projector

import (
	"errors"
	"slices"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// A start without a configuration file is more often a slip than an order to
// give up all groups, and a new data directory does not know the file. So a group
// that would lose its managed election or a target keeps its policy, and its leaders go on.
//
// Its targets are not touched, because the file also had the addresses of their
// backends, and the defaults may lead to another cluster. They fail instead,
// which raises an alert.

var errMissingFile = errors.New("journald was started without the configuration file that has this target: " +
	"start it with --config, with an empty file to remove the target")

// lacksFile reports whether a group keeps the policy of a missing file. g may be nil.
func (c *Core) lacksFile(g *view.Group) bool {
	if !c.withoutFile || g == nil || g.FromFile == nil {
		return false
	}
	if g.FromFile.Overrides != "" && c.discovers {
		return false // the record only repeats an operator's policy
	}
	endsElection := g.FromFile.Policy.Election == policy.Managed && c.defaultPolicy(g).Election != policy.Managed
	return endsElection || slices.ContainsFunc(g.FromFile.Targets, c.needsFile)
}

func (c *Core) needsFile(spec journal.Target) bool { return !isService(spec) || !c.discovers }

// isSuspended reports whether a target must not be connected.
func (c *Core) isSuspended(group string, spec journal.Target) bool {
	return c.lacksFile(c.view.Group(group)) && c.needsFile(spec)
}

// connect returns a target, unless it is suspended. The caller must not hold p.mu.
func (p *Projector) connect(group string, spec journal.Target) (Target, error) {
	isSuspended := false
	if p.cfg.WithoutFile {
		p.Read(func(*view.View) { isSuspended = p.core.isSuspended(group, spec) })
	}
	if isSuspended {
		return nil, errMissingFile
	}
	return p.targets.get(group, spec)
}

// GroupsWithoutFile returns the groups that keep their policy because of [Config.WithoutFile].
func (p *Projector) GroupsWithoutFile() (names []string) {
	if !p.cfg.WithoutFile {
		return nil
	}
	p.Read(func(v *view.View) {
		for name, g := range v.Groups() {
			if p.core.lacksFile(g) {
				names = append(names, name)
			}
		}
	})
	return names
}

func (p *Projector) logMissingFile() {
	if groups := p.GroupsWithoutFile(); len(groups) > 0 {
		p.cfg.Logger.Warn("started without the configuration file of the last run; its groups keep their policies, "+
			"but their targets are not written: start journald with --config, with an empty file to remove them",
			"groups", len(groups), "first", slices.Min(groups))
	}
}

// duties lists what journald does for a group by its policy. The caller must hold p.mu.
func (p *Projector) duties(group string) (duties []string) {
	g := p.core.View().Group(group)
	if g == nil {
		return nil
	}
	if g.Policy.Election == policy.Managed {
		duties = append(duties, "managed election")
	}
	for _, spec := range withoutServices(g.Targets) {
		duties = append(duties, "target "+spec.Name)
	}
	return duties
}

// warnOfEndedDuties returns the log calls for a policy record, since the file may
// be the wrong one. The caller must hold p.mu.
func (p *Projector) warnOfEndedDuties(r *journal.Record, before []string) (logCalls []func()) {
	for _, duty := range before {
		if !slices.Contains(p.duties(r.Event.Group), duty) {
			logCalls = append(logCalls, func() {
				p.cfg.Logger.Warn("a new policy removes a target or a managed election",
					"group", r.Event.Group, "removed", duty, "sequence", r.Sequence)
			})
		}
	}
	return logCalls
}
