package foreign

import (
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/wire/lockrecord"
)

// At level Metadata a log shows who wrote a Lease and when, but not its holder or
// its duration. Only the holder keeps writing a Lease, so a pod leads from the
// first to the last write of a series. The time between two series is not known.

const (
	// podNameKey is among the extras of a user with the token of a pod.
	podNameKey = "authentication.kubernetes.io/pod-name"

	// The pause that ends a series is client-go's usual lease, or longer for a
	// Lease that is renewed less often.
	minPause, maxPause = 15 * time.Second, time.Minute
)

// observePod records a write at level Metadata, and reports whether it could.
// It can't if the writer has no pod's token, like the parts of the control plane that use client certificates.
func (a *auditLog) observePod(write observation, e *auditEvent) bool {
	pods := e.User.Extra[podNameKey]
	if e.Level != "Metadata" || write.object.resource != "leases" || write.object.name == "" || len(pods) != 1 || pods[0] == "" {
		return false
	}
	write.lock, write.byPod = lockrecord.Record{Holder: pods[0], Duration: minPause}, true
	a.addObservation(write)
	a.objects[write.object].podWrites++
	a.podWrites++
	return true
}

// findSeries merges slow renewals in a compacted list. It drops single writes,
// which may be those of a tool that sets a label.
func (list *observations) findSeries() {
	var pauses []time.Duration
	for i := 1; i < len(list.writes); i++ {
		if write, previous := &list.writes[i], &list.writes[i-1]; write.byPod && write.hasSameContent(previous) {
			pauses = append(pauses, write.at.Sub(previous.renewedAt))
		}
	}
	if slices.Sort(pauses); len(pauses) > list.podWrites/4 {
		for i := range list.writes {
			if list.writes[i].byPod {
				list.writes[i].lock.Duration = min(2*pauses[len(pauses)/2], maxPause)
			}
		}
		list.compact()
	}
	list.writes = slices.DeleteFunc(list.writes, func(o observation) bool { return o.byPod && o.at.Equal(o.renewedAt) })
	list.compact()
}
