// Package verdict has the results of applying a record. A client can compare the verdict
// of an acknowledgement with them, and need not compile package view for that.
package verdict

// Verdict is the result of applying a record. Only an applied record changes a term, or the leader that the targets must show.
type Verdict string

// The possible results of applying a record.
const (
	Applied         Verdict = "applied"         // the record took effect
	Duplicate       Verdict = "duplicate"       // an earlier record said the same
	Stale           Verdict = "stale"           // its session, process or health run is over
	UnknownSession  Verdict = "unknown-session" // its session was never granted
	Superseded      Verdict = "superseded"      // it reports a write to a target, but a newer intent or fence exists
	Void            Verdict = "void"            // it is a decision made on an outdated view, or by a replaced instance
	Invalid         Verdict = "invalid"         // it is no valid event, or an order that can't be carried out
	PendingApproval Verdict = "pending"         // it is an order that awaits approval
)
