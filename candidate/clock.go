package candidate

import "time"

// clock returns the time elapsed since an arbitrary, fixed moment. Leases are
// measured with it instead of the wall clock, which may be set back and would
// then prolong them. Only readings of the same clock can be compared.
type clock func() time.Duration
