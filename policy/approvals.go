package policy

import (
	"cmp"
	"errors"
	"slices"
	"time"
)

// ForcedTransfer is a value for [Approvals.Orders] that requires approval only
// for forced transfers of leadership, whereas "transfer" covers all of them.
const ForcedTransfer = "forced-transfer"

const defaultApprovalTime = 15 * time.Minute

// Approvals configures a two-person rule: an operator's order of a listed kind
// has no effect until a second identity approves it. The zero value requires no
// approvals.
type Approvals struct {
	// Orders lists the operator's orders that need the approval of a second
	// identity, such as "pause", "transfer" or [ForcedTransfer].
	Orders []string `json:"orders,omitempty"`
	// Within is the time limit for the approval. 0 means 15 minutes.
	Within Duration `json:"within,omitzero"`
}

// IsZero reports whether nothing is set. The JSON of the policy then omits the
// approvals, so the hashes of older journals stay the same.
func (a Approvals) IsZero() bool { return a.Equal(Approvals{}) }

// Equal reports whether both have the same settings.
func (a Approvals) Equal(b Approvals) bool {
	return a.Within == b.Within && slices.Equal(a.Orders, b.Orders)
}

// TimeLimit returns the time after which a pending order expires.
func (a Approvals) TimeLimit() time.Duration {
	return cmp.Or(time.Duration(a.Within), defaultApprovalTime)
}

func (a Approvals) validate() error {
	var errs []error
	for _, kind := range a.Orders {
		errs = append(errs, validateValue("approvals.orders", kind,
			"transfer", ForcedTransfer, "exclude", "include", "pause", "resume", "withdraw", "policy"))
	}
	if a.Within != 0 {
		errs = append(errs, validatePositive("approvals.within", a.Within))
	}
	return errors.Join(errs...)
}
