package patroni

import (
	"cmp"

	"github.com/leadership-journal/journald/internal/observer"
)

// judgeByStates is for the rules up to version 8, which take a holder that runs for a primary. They
// count the wait for a page from the old primary's last renewal, so that the time of a sound promotion could page.
func (c *Cluster) judgeByStates(holder string) *observer.MemberState {
	return &observer.MemberState{Leader: cmp.Or(c.Members[holder], &Member{}).fault(), Standbys: c.unfitStandbys(holder)}
}
