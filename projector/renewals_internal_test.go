package projector

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/alive"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// A renewal that has waited for a frozen instance may be that of a holder that has died since.
func TestOnlyPromptRenewalsProveWork(t *testing.T) {
	l, g, start := renewalLog{}, &view.Group{Policy: policy.Default()}, time.Now()
	g.Policy.Lease.RenewEvery = policy.Duration(3 * time.Second)
	for i, step := range []struct{ arrived, proven int }{{0, 0}, {2, 2}, {30, 2}, {30, 2}, {32, 32}, {37, 32}, {42, 37}} {
		c := &alive.Change{Received: start.Add(time.Duration(step.arrived) * time.Second)}
		c.Incarnation, c.Revision = "1", uint64(i+1)
		l.heartbeatReceived(c, g)
		if until := l[c.Key].proof.until; i == 0 {
			require.Zero(t, until, "it may be from before the watch")
		} else {
			require.Equal(t, time.Duration(step.proven)*time.Second, until.Sub(start), step)
		}
	}
}
