package journal

import (
	"strings"
	"time"

	"github.com/leadership-journal/journald/policy"
)

// The events in this file are the orders with which operators intervene in
// elections. Each embeds an [Order] with the actor and the reason. journald
// itself also publishes some of them, and then adds a [Decision].

// Transfer orders a component's leader to hand over to another candidate.
type Transfer struct {
	To    string `json:"to,omitzero"`    // if empty, the best candidate is chosen
	Force bool   `json:"force,omitzero"` // elect the candidate even if it is not fit
	Order
	*Decision // set if the projector carries out a [Schedule]
	unknownMembers
}

// Schedule orders a [Transfer] for a later time. A [Reject] cancels it.
type Schedule struct {
	At    time.Time `json:"at"`
	To    string    `json:"to,omitzero"`
	Force bool      `json:"force,omitzero"`
	Order
	unknownMembers
}

// Exclude keeps a candidate from being elected.
type Exclude struct {
	Candidate string    `json:"candidate"`
	Until     time.Time `json:"until,omitzero"` // if zero, it lasts until an Include
	Order
	unknownMembers
}

// Include ends a candidate's exclusion.
type Include struct {
	Candidate string `json:"candidate"`
	Order
	*Decision // set if the projector ended an exclusion that had expired
	unknownMembers
}

// Pause stops journald from electing leaders in a group, and from telling them
// to step down. It still publishes leaders and raises alerts.
type Pause struct {
	Until time.Time `json:"until,omitzero"` // if zero, it lasts until a Resume
	Order
	unknownMembers
}

// Resume ends a group's pause.
type Resume struct {
	Order
	*Decision // set if the projector ended a pause that had expired
	unknownMembers
}

// Mute announces maintenance of a group or a component. Alerts that begin during it are recorded, but nobody is notified.
type Mute struct {
	Until time.Time `json:"until"`
	Order
	unknownMembers
}

// Unmute cancels a [Mute]. The projector writes one for each alert that has outlasted its mute.
type Unmute struct {
	Alert string `json:"alert,omitzero"` // the name of that alert
	Order
	*Decision
	unknownMembers
}

// Unnamed stands for the journal of an object that names none.
const Unnamed = "unnamed"

// TargetPrefix tells the name of a target from the id of a journal in [Policy.Adopts].
const TargetPrefix = "target:"

// AdoptedTarget returns the name of the target whose refusals the record lifts, or "".
func (d *Policy) AdoptedTarget() string {
	if name, ok := strings.CutPrefix(d.Adopts, TargetPrefix); ok {
		return name
	}
	return ""
}

// Policy replaces a group's settings, and optionally the targets in which its
// leaders are published.
type Policy struct {
	Policy  policy.Policy `json:"policy"`
	Targets *[]Target     `json:"targets,omitzero"` // if nil, the targets stay the same

	// Overrides is set if the projector repeats an operator's policy with other
	// Services. It is a digest of the configuration that stays without effect.
	Overrides string `json:"overrides,omitzero"`

	// Settles is set if the projector only states that no candidate uses a longer
	// lease than this policy's any more. It is the sequence of the policy's record.
	Settles uint64 `json:"settles,omitzero"`

	// Adopts is the id of a journal, or [Unnamed], whose objects are to be taken
	// over, or [TargetPrefix] and the name of a target whose refusals are to be
	// lifted. Such a record changes no settings, and must repeat the present ones.
	Adopts string `json:"adopts,omitzero"`

	Order
	*Decision // set if the policy comes from the projector's configuration
	unknownMembers
	nestedUnknown policyUnknown // unknown members inside Policy and Targets
}
