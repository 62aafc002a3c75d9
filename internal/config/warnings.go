package config

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// targetConflicts returns the conflicts between two targets, for which [Load] fails: two Flink targets
// of one group that show the same component, or two groups that would both force elections
// through the same lock.
func (e *Effective) targetConflicts() Problems {
	var problems Problems
	for i := range e.Groups {
		g := &e.Groups[i]
		for j := range g.Targets {
			target := &g.Targets[j]
			key := fmt.Sprintf("groups[%d].targets[%d]", i, j)

			for _, other := range g.Targets[:j] {
				component, isShared := sharedComponent(&other, target)
				if !isShared {
					continue
				}
				if sameObject(&other, target) {
					problems = append(problems, e.problem(key,
						"target %s is the same object as target %s, and both have %s: remove one of them",
						target.Name, other.Name, component))
				} else {
					problems = append(problems, e.problem(key,
						"target %s is another Flink cluster than target %s, and both have %s: "+
							"the leaders of the clusters would be mixed up. Each cluster needs a group of its own",
						target.Name, other.Name, component))
				}
			}

			if other := e.otherReelectingGroup(i, target); other != "" {
				problems = append(problems, e.problem(key,
					"target %s is guarded by group %s too, and both have onErase: %s: "+
						"each would take the lock for a new election. Guard it in one group only",
					target.Name, other, policy.Reelect))
			}
		}
	}
	return problems
}

// otherReelectingGroup returns the name of another group that forces elections
// with the lock of the same object, or "". Only groups before group i are
// checked.
func (e *Effective) otherReelectingGroup(i int, t *journal.Target) string {
	if !reelects(&e.Groups[i].Policy, t) {
		return ""
	}
	for n := range e.Groups[:i] {
		g := &e.Groups[n]
		for j := range g.Targets {
			if sameObject(&g.Targets[j], t) && reelects(&g.Policy, &g.Targets[j]) {
				return g.Name
			}
		}
	}
	return ""
}

// reelects reports whether the policy allows journald to take the lock of a
// target, to make the external system elect again.
func reelects(p *policy.Policy, t *journal.Target) bool {
	if !t.Guarded || p.Authority != policy.Backend {
		return false
	}
	return p.OnErase.Default == policy.Reelect ||
		slices.Contains(slices.Collect(maps.Values(p.OnErase.Patterns)), policy.Reelect)
}

func sameObject(a, b *journal.Target) bool {
	return a.Kind == b.Kind && a.Namespace == b.Namespace && a.Object == b.Object && a.Path == b.Path
}

// sharedComponent returns a component that two targets of Flink clusters both
// show, or "".
func sharedComponent(a, b *journal.Target) (string, bool) {
	if !isFlinkTarget(a) || !isFlinkTarget(b) {
		return "", false
	}
	// A target without a list shows all components, and every Flink cluster has
	// a restserver.
	if len(a.Components) == 0 && len(b.Components) == 0 {
		return "a restserver", true
	}
	for _, component := range slices.Concat(a.Components, b.Components) {
		if a.Shows(component) && b.Shows(component) {
			return component, true
		}
	}
	return "", false
}

// isFlinkTarget reports whether a Flink cluster writes the target.
func isFlinkTarget(t *journal.Target) bool { return t.Layout == "flink" && (t.Guarded || t.Observe) }

// Warnings returns the settings that are valid but probably mistakes: they have
// no effect, or not the effect that their names suggest.
func (e *Effective) Warnings() Problems {
	problems := slices.Concat(e.warnOnErase("defaults.policy", &e.Defaults.Policy),
		e.warnOnLease("defaults.policy", &e.Defaults.Policy), e.warnOnOptional("defaults.policy", "", &e.Defaults.Policy))
	if e.NATS.Cluster.Name != "" && e.NATS.Replicas < 3 {
		problems = append(problems, e.problem("nats.replicas",
			"is %d, so the loss of one member of the cluster can stop or lose the journal. Set it to 3", e.NATS.Replicas))
	}
	for i := range e.Groups {
		g := &e.Groups[i]
		key := fmt.Sprintf("groups[%d]", i)
		problems = append(problems, e.warnOnErase(key+".policy", &g.Policy)...)
		problems = append(problems, e.warnOnLease(key+".policy", &g.Policy)...)
		problems = append(problems, e.warnOnOptional(key+".policy", g.Name, &g.Policy)...)

		isHandoverSet := e.origins[key+".policy.handover"].Kind != ""
		if isHandoverSet && g.Policy.Handover == policy.Lock && !canTakeLock(g) {
			problems = append(problems,
				e.problem(key+".policy.handover", "has no effect: %s needs an external election, "+
					"and a target with kind: k8s/election and observe: true", policy.Lock))
		}

		if e.origins[key+".policy.balance"].Kind != "" && g.Policy.Balance == policy.Even && g.Policy.Election != policy.Managed {
			problems = append(problems, e.problem(key+".policy.balance", "has no effect: %s needs election: managed", policy.Even))
		}

		if e.origins[key+".policy.lease.lockDelay"].Kind != "" && g.Policy.Lease.LockDelay > 0 && g.Policy.Election != policy.Managed {
			problems = append(problems, e.problem(key+".policy.lease.lockDelay",
				"has no effect without election: managed, unless the group is managed already; "+
					"the candidates of a Lease take it from JOURNALD_LOCK_DELAY"))
		}

		for j, t := range g.Targets {
			if writesToFlink(&t) {
				problems = append(problems, e.problem(fmt.Sprintf("%s.targets[%d]", key, j),
					"target %s writes to the ConfigMap of a Flink cluster, which erases the entries of others. "+
						"Set guarded: true, and authority: %s in the group's policy",
					t.Name, policy.Backend))
			}
			if t.Guarded && g.Policy.Authority != policy.Backend {
				problems = append(problems, e.problem(fmt.Sprintf("%s.targets[%d].guarded", key, j),
					"has no effect: target %s is only observed, "+
						"since the group's policy has authority: %s. Set authority: %s",
					t.Name, g.Policy.Authority, policy.Backend))
			}
		}
	}
	return problems
}

// The longest times without a renewal after the loss of one NATS server. Embedded
// servers elect early; others wait for NATS's timeout of up to 9 s.
const (
	embeddedElection = 6 * time.Second
	externalElection = 10 * time.Second
)

// warnOnLease returns a warning if the loss of one NATS server can end the terms
// of healthy leaders. Their work stops two thirds of a lease after the last
// renewal, which is not new when the server is lost.
func (e *Effective) warnOnLease(key string, p *policy.Policy) Problems {
	if p.Election != policy.Managed || e.NATS.Replicas == 1 {
		return nil
	}
	election := embeddedElection
	if !e.NATS.Embedded {
		election = externalElection
	}

	lease := time.Duration(p.Lease.Duration)
	interval := policy.HolderInterval(min(time.Duration(p.Lease.RenewEvery), time.Duration(p.Health.StaleAfter)/3, lease/3))
	bearable := lease/3*2 - interval
	if bearable >= election {
		return nil
	}
	enough := ((election+policy.HolderInterval(time.Duration(p.Lease.RenewEvery)))/2*3 + time.Second - 1).Truncate(time.Second)
	return Problems{e.problem(key+".lease.duration",
		"%s lets a leader outlast %s without a renewal, but after the loss of a NATS server an election can take %s, "+
			"so healthy leaders may lose their terms. Set it to %s or more",
		lease, bearable.Round(100*time.Millisecond), election, enough)}
}

// canTakeLock reports whether the group has an external election with a lock
// that journald can take.
func canTakeLock(g *Group) bool {
	return g.Policy.Election != policy.Managed &&
		slices.ContainsFunc(g.Targets, func(t journal.Target) bool {
			return t.Kind == "k8s/election" && t.Observe
		})
}

// writesToFlink reports whether a target writes entries to the ConfigMap that
// Flink's elector locks.
func writesToFlink(t *journal.Target) bool {
	return t.Kind == "k8s/configmap" && strings.HasSuffix(t.Object, "-cluster-config-map") &&
		!t.Guarded && !t.Observe
}

// warnOnErase returns a warning if the policy at key sets onErase to restore. A
// group that only inherits the value gets none, so the warning appears once.
func (e *Effective) warnOnErase(key string, p *policy.Policy) Problems {
	key += ".onErase"
	isSet := e.origins[key].Kind != ""
	restores := p.OnErase.Default == policy.Restore
	for _, action := range p.OnErase.Patterns {
		restores = restores || action == policy.Restore
	}

	if !isSet || !restores {
		return nil
	}
	return Problems{e.problem(key,
		"restore acts as %s: a running Flink cluster erases any entry of a component "+
			"that it has not confirmed. Set %s, or %s to make Flink elect a new leader",
		policy.Alert, policy.Alert, policy.Reelect)}
}

func (e *Effective) problem(key, format string, args ...any) *Problem {
	return &Problem{From: locate(e.origins, key), Key: key, Text: fmt.Sprintf(format, args...)}
}

// wildcards are the parts of a pattern that don't stand for themselves.
var wildcards = regexp.MustCompile(`[*?]|\[[^]]*]`)

// warnOnOptional returns a warning for the first pattern that no name of a component can match.
func (e *Effective) warnOnOptional(key, group string, p *policy.Policy) Problems {
	if key += ".optional"; e.origins[key].Kind == "" || p.Optional == "" {
		return nil
	}
	for pattern := range strings.SplitSeq(string(p.Optional), ",") {
		sample := strings.ReplaceAll(wildcards.ReplaceAllString(pattern, "a"), `\`, "")
		if journal.CheckComponent(sample) != nil {
			return Problems{e.problem(key, "the pattern %q can match no component, so those that it means will page; "+
				`a name has no spaces or braces, and several patterns need a list, as in ["preview-*", nightly]`, pattern)}
		}
		if rest, hasGroup := strings.CutPrefix(pattern, group+"/"); hasGroup {
			return Problems{e.problem(key, "the pattern %q is compared with a component's name without its group; did you mean %q?", pattern, rest)}
		}
	}
	return nil
}
