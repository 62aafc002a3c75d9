package api

import "time"

// Timeline has the terms of many components in a range of time.
type Timeline struct {
	Sequence   uint64       `json:"sequence"` // newest record in the view
	Lanes      []Lane       `json:"lanes"`    // ordered by group and component
	Marks      []Mark       `json:"marks"`    // of these lanes and their groups, the oldest first
	Unobserved []Unobserved `json:"unobserved,omitempty"`
	Next       string       `json:"next,omitzero"`

	// CompleteFrom is set if the range is incomplete before this time.
	CompleteFrom time.Time `json:"completeFrom,omitzero"`
	// Indexing reports whether a repeated request will get more of it.
	Indexing bool `json:"indexing,omitzero"`
}

// Lane has the terms of a component, the newest first.
type Lane struct {
	Group     string       `json:"group"`
	Component string       `json:"component"`
	Terms     []LaneTerm   `json:"terms"`
	Targets   []TargetLane `json:"targets,omitempty"`
	// LedBefore reports whether a term began before the range.
	LedBefore bool `json:"ledBefore,omitzero"`
	// HasOlder reports whether there may be older terms in the range. The
	// timeline with an earlier end has them.
	HasOlder bool `json:"hasOlder,omitzero"`
	// Observed reports whether the leaders are only known from an observer.
	Observed        bool      `json:"observed,omitzero"`
	UnobservedSince time.Time `json:"unobservedSince,omitzero"` // the election can't be observed since then
}

// LaneTerm is a term in the timeline.
type LaneTerm struct {
	Epoch       uint64    `json:"epoch"`
	Candidate   string    `json:"candidate"`
	Since       time.Time `json:"since"`
	Confirmed   bool      `json:"confirmed,omitzero"`
	ConfirmedAt time.Time `json:"confirmedAt,omitzero"` // may be missing if it was before the range
	Ended       time.Time `json:"ended,omitzero"`       // missing if the term has not ended
	EndSequence uint64    `json:"endedBy,omitzero"`     // sequence of the record that ended it
	Reason      string    `json:"reason,omitzero"`      // reason in the revoke, or "superseded"
}

// Mark is a yield, an alert, a failed health run or a drift.
type Mark struct {
	Sequence  uint64    `json:"sequence"`
	Time      time.Time `json:"time"`
	Group     string    `json:"group"`
	Component string    `json:"component,omitzero"` // empty: the whole group
	Kind      string    `json:"kind"`               // yield, alert, health or drift
	Name      string    `json:"name,omitzero"`      // of the alert, the check or the target
	Candidate string    `json:"candidate,omitzero"` // of a health run
	Repeats   int       `json:"repeats,omitzero"`   // number of following marks that this one stands for
	Reason    string    `json:"reason,omitzero"`
}

// Unobserved is a time in which the observed elections of a group could not be
// observed.
type Unobserved struct {
	Group string    `json:"group"`
	Since time.Time `json:"since"`
	Until time.Time `json:"until"`
}

// TargetLane has the contents of a target for a component, the newest first.
type TargetLane struct {
	Name     string `json:"name"`
	Spans    []Span `json:"spans"`
	HasOlder bool   `json:"hasOlder,omitzero"` // as in [Lane]
}

// Span is a time in which the content and the state of a target did not change.
type Span struct {
	Since     time.Time `json:"since"`
	Ended     time.Time `json:"ended,omitzero"` // missing if it has not ended
	State     string    `json:"state"`
	Candidate string    `json:"candidate,omitzero"` // missing if the layout has none
	Address   string    `json:"address,omitzero"`   // missing: no leader
}
