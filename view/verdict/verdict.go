// Package verdict has the results of applying a record. A client can compare the verdict
// of an acknowledgement with them, and need not compile package view for that.
package verdict

// Verdict is the result of applying a record.
type Verdict string

// The possible results of applying a record.
const (
	Applied         Verdict = "applied"         // the record took effect
	Duplicate       Verdict = "duplicate"       // an earlier record said the same
	Stale           Verdict = "stale"           // its session, process or health run is over
	UnknownSession  Verdict = "unknown-session" // its session was never granted
	Superseded      Verdict = "superseded"      // it reports a write of outdated leader info
	Void            Verdict = "void"            // it is a decision made on an outdated view
	Invalid         Verdict = "invalid"         // it is malformed, or an impossible order
	PendingApproval Verdict = "pending"         // it is an order that awaits approval
)
