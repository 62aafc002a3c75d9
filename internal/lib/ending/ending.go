// Package ending has what the server, the projector and the command line must agree on about the end of an election.
package ending

import (
	"slices"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// Dispatcher is the component of a Flink cluster that knows which jobs exist.
const Dispatcher = "dispatcher"

// IsForget reports whether an event is an operator's order to end an election, which `journald forget` sends.
func IsForget(data journal.Data) bool {
	d, ok := data.(*journal.Withdraw)
	return ok && d.Ends && journal.AsOrder(d) != nil
}

// StillLeads explains why such an order is refused.
func StillLeads(candidate, subject string) string {
	return candidate + " leads " + subject + "; stop it first"
}

// IsInUse reports whether journald writes a target for a component, and has not retired it.
func IsInUse(spec *journal.Target, c *view.Component) bool {
	t := c.Targets[spec.Name]
	return t != nil && !t.Retired && !spec.Guarded && !spec.Observe
}

// HasObjects reports whether any of the targets is in use for a component.
func HasObjects(targets []journal.Target, c *view.Component) bool {
	return slices.ContainsFunc(targets, func(spec journal.Target) bool { return IsInUse(&spec, c) })
}
