package agent

import (
	"maps"
	"slices"
	"sync"

	"github.com/leadership-journal/journald/health"
	"github.com/leadership-journal/journald/policy"
)

// roleChecks sums up the health checks for a lock report. journald takes each report for
// a run, so the policy's thresholds are applied here, or one failed run would count many times.
type roleChecks struct {
	mu     sync.Mutex
	byName map[string]checkState
}

type checkState struct {
	reason    string // of the last failure
	inARow    int    // failed runs or, if it is negative, passed ones
	isFailing bool   // by the thresholds
}

func (c *roleChecks) add(run health.Result, p *policy.Health) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.byName[run.Check]
	if run.Pass {
		s.inARow = min(s.inARow, 0) - 1
	} else {
		s.inARow, s.reason = max(s.inARow, 0)+1, run.Reason
	}
	s.isFailing = s.inARow >= p.FailureThreshold || (s.isFailing && -s.inARow < p.SuccessThreshold)
	c.byName[run.Check] = s
}

// fault returns why the program is unhealthy, or "". As in other elections, one failed run is enough to pass over a standby.
func (c *roleChecks) fault(leads bool) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(c.byName)) {
		if s := c.byName[name]; s.isFailing || (!leads && s.inARow > 0) {
			return name + ": " + s.reason
		}
	}
	return ""
}
