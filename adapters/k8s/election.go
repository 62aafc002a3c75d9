package k8s

import (
	"github.com/leadership-journal/journald/internal/wire/kubewire"
	"github.com/leadership-journal/journald/journal"
)

// election is the [entryReader] for the lock of another system's election: the
// holder of the lock is the leader of the component. If journald has taken the
// lock to force an election, there is no leader.
//
// An expired lock still names its last holder. Expiry depends on time, not on
// the object, and is left to [lockState].
type election struct {
	component string
	kind      kubewire.Kind // kind of object that has the lock
}

func (l election) entries(o *kubewire.Object) map[string]*journal.LeaderInfo {
	lock, _ := o.Lock(l.kind)
	leader := lock.Leader()
	if leader == nil {
		return nil
	}
	return map[string]*journal.LeaderInfo{l.component: leader}
}
