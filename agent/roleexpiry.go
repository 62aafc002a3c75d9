package agent

import "time"

// orderExpiry ends a transfer while journald does not answer, and so can't withdraw it.
type orderExpiry struct {
	sequence uint64
	arrived  time.Time
}

// hasOrderExpired reports whether the order in the last standing has outlasted its lifetime, counted from the first call that saw it.
func (r *roleReporter) hasOrderExpired() bool {
	for _, t := range r.standing.Load().Terms {
		if t.Component != r.component || t.Yield == nil || t.Yield.Lifetime == 0 {
			continue
		}
		if r.expiry.sequence != t.Yield.Sequence {
			r.expiry = orderExpiry{sequence: t.Yield.Sequence, arrived: time.Now()}
		}
		return time.Since(r.expiry.arrived) >= time.Duration(t.Yield.Lifetime)
	}
	return false
}
