package why

import (
	"time"
)

// Answer explains the state of a component, or why a candidate does not lead
// it. It consists of statements (Points) and their evidence (Chain). A point
// such as
//
//	jm-2 leads since record 12: the lease of jm-1 had lapsed (9).
//
// cites journal records by sequence, and the chain has a [Link] for each.
type Answer struct {
	Group     string `json:"group"`
	Component string `json:"component"`

	// Candidate is empty if the question is about the component itself.
	Candidate string `json:"candidate,omitzero"`

	// Sequence and AsOf are the newest record and the time that the answer
	// takes into account.
	Sequence uint64    `json:"sequence"`
	AsOf     time.Time `json:"asOf"`

	Points []Point `json:"points"` // facts, the most important one first
	Chain  []Link  `json:"chain"`  // records that caused the facts, by sequence
}

// Point is one fact in the answer.
type Point struct {
	// About is the topic of the fact: leader, downtime, shown, yield, hold, alert,
	// target, paused, led, fit, or the name of a reason against the
	// candidate.
	About string `json:"about"`

	Says    string   `json:"says"`              // a sentence that cites records
	Records []uint64 `json:"records,omitempty"` // sequences of those records
}

// Link is a record that caused a fact.
type Link struct {
	Sequence uint64    `json:"sequence"`
	Time     time.Time `json:"time"` // time of the record in the view, which never decreases
	Source   string    `json:"source"`
	Sender   string    `json:"sender,omitzero"` // verified or claimed; empty for a decision
	Kind     string    `json:"kind"`
	Subject  string    `json:"subject"` // GROUP or GROUP/COMPONENT
	Says     string    `json:"says"`    // content of the record, as a sentence
	Matters  string    `json:"matters"` // effect of the record on the answer
}
