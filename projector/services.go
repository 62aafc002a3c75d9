package projector

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"reflect"
	"slices"
	"time"

	"encoding/json/v2"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// ServiceKind is the kind of the targets that route traffic to a leader. Unlike
// others they are discovered instead of configured, and are also written when a
// term ends, since a former leader must get no requests.
const ServiceKind = "k8s/service"

// Discover calls found with all targets of [ServiceKind] by their group, and again
// after each change, until ctx ends. It must not call found with a partial result.
type Discover func(ctx context.Context, found func(map[string][]journal.Target))

func isService(spec journal.Target) bool { return spec.Kind == ServiceKind }

func (p *Projector) discover(ctx context.Context) {
	p.cfg.Discover(ctx, func(services map[string][]journal.Target) {
		p.postToLoop(ctx, func() {
			if ctx.Err() == nil {
				p.core.setServices(services)
			}
		})
	})
}

func (c *Core) setServices(services map[string][]journal.Target) {
	c.services, c.knowsServices = services, true
	c.schedulePolicyChecks()
}

// withServices returns targets with the present Services of a group. Until those
// are discovered, the ones in the journal stay.
func (c *Core) withServices(group string, targets []journal.Target) []journal.Target {
	services := c.services[group]
	if g := c.view.Group(group); g != nil && c.discovers && !c.knowsServices {
		services = g.Targets
	}
	all := withoutServices(targets)
	for _, s := range services {
		if isService(s) && !slices.ContainsFunc(all, func(t journal.Target) bool { return t.Name == s.Name }) {
			all = append(all, s)
		}
	}
	return all
}

func withoutServices(targets []journal.Target) []journal.Target {
	return slices.DeleteFunc(append([]journal.Target{}, targets...), isService)
}

// nextPolicy returns the policy record that a group needs, or nil. file is the one
// for its configuration alone, and isListed tells whether that names the group.
func (c *Core) nextPolicy(group string, file *journal.Policy, isListed bool) *journal.Policy {
	g, next := c.view.Group(group), *file
	next.Targets = new(c.withServices(group, *file.Targets))
	if g == nil {
		return &next
	}

	isOperators := !isListed && g.Configured != 0 && g.FromFile == nil
	if isOperators || hasConfiguration(g.FromFile, file) {
		// Only Services can have changed. That must not undo an operator's policy,
		// so the record repeats it, and names the configuration by a digest.
		targets := c.withServices(group, g.Targets)
		if slices.EqualFunc(targets, g.Targets, func(a, b journal.Target) bool { return reflect.DeepEqual(a, b) }) {
			return nil
		}
		next.Policy, next.Targets, next.Reason = g.Policy, &targets, "the Services that follow its leaders have changed"
		if !hasConfiguration(&view.FromFile{Policy: g.Policy, Targets: targets}, file) {
			next.Overrides = digestOf(file)
		}
	}
	if g.FromFile.Matches(&next) {
		return nil
	}
	return &next
}

// hasConfiguration reports whether the journal has seen a configuration.
func hasConfiguration(seen *view.FromFile, file *journal.Policy) bool {
	switch {
	case seen == nil:
		return false
	case seen.Overrides != "":
		return seen.Overrides == digestOf(file)
	}
	return (&view.FromFile{Policy: seen.Policy, Targets: withoutServices(seen.Targets)}).Matches(file)
}

func digestOf(file *journal.Policy) string {
	text, _ := json.Marshal([]any{file.Policy, file.Targets}, json.Deterministic(true)) // it is a valid event's data
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:16])
}

// endsTraffic reports whether a record has ended the term of the published leader.
// A grant that only continues its holding has not.
func endsTraffic(c *view.Component, r *journal.Record) bool {
	if c.Shown != r.Sequence || c.Leader() == nil || c.Intent.Sequence == r.Sequence {
		return false
	}
	return c.Term == nil || !view.HoldsLock(c.Term.Candidate, c.Leader())
}

// refresh writes a target again, because something has changed that the journal
// does not know, such as the address of a pod.
func (c *Core) refresh(group, target, component string, isUndone bool) {
	g := c.view.Group(group)
	if !c.active || g == nil || g.TargetSpec(target) == nil || g.Components[component] == nil {
		return
	}
	w := c.verifyObject(c.targetObjectFor(g, g.TargetSpec(target), component), g.Components[component])
	w.needsLogEnd = true // an instance that was frozen must first learn of its successor
	w.isUndone = isUndone
	if !w.throttled {
		w.retryAt = time.Time{}
	}
}
