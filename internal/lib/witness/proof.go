// Package witness proves that a leader's work has ended, so that nobody has to wait
// for its lease. In any doubt there is no proof. docs/internals/design.md has the arguments.
//
// kube/internal/witness is a copy of internal/lib/witness, which therefore uses only listwatch and the standard library of Go 1.22.
package witness

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"time"
)

// Proof states that all work of a holder has ended.
type Proof struct {
	Reason string    `json:"reason"` // for the record that ends the term; it names the witness
	At     time.Time `json:"at"`     // the last time at which the holder is known to have run
}

func newProof(what, witness string, at time.Time) *Proof {
	return &Proof{Reason: "failed: " + what + ", as witnessed by " + witness, At: at.UTC()}
}

// ByGuard returns the proof of a guard whose command has just ended.
func ByGuard() *Proof {
	return newProof("journald run was killed and its command has ended", "its guard", time.Now())
}

// LeaveTrace lets a later process prove the end of this one. No other process may ever use the id.
// Call it before the work begins, and erase after it. erase is valid after an error too.
func LeaveTrace(id string) (erase func(), err error) { return leaveTrace(id, "") }

// LeaveMarkedTrace is like [LeaveTrace], but children inherit no descriptor. They need the marker in their environment.
func LeaveMarkedTrace(id string) (marker string, erase func(), err error) {
	marker = "_JOURNALD_TRACE_" + digest(id) + "=1" // a nested leader must not replace it
	erase, err = leaveTrace(id, marker)
	return marker, erase, err
}

func digest(id string) string {
	sum := sha256.Sum256([]byte(id))
	return hex.EncodeToString(sum[:16])
}

// AwaitTrace returns the kernel's proof that the owner of a trace has ended. It returns
// nil if ctx ends, or if this machine has no such trace.
func AwaitTrace(ctx context.Context, id string) *Proof {
	for wait := 5 * time.Millisecond; ; wait = min(2*wait, 250*time.Millisecond) {
		if proof, exists := CheckTrace(id); proof != nil || !exists || !pause(ctx, wait) {
			return proof
		}
	}
}

// pause reports false if ctx has ended.
func pause(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
