package projector

import (
	"cmp"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// A process is overdue only by the time for which journald has listened (rule Listening). This
// file keeps the breaks of journald from cutting that time short, and from adding up.

const (
	stallAfter     = 2 * maxPollInterval
	longStallAfter = 10 * time.Second // the requests of clients have timed out
)

// Stalls sums up the times in which an instance did not run, as on an overloaded or frozen host.
type Stalls struct {
	Count         int
	Total         time.Duration
	Last          time.Duration
	At, Preceding time.Time // the ends of the last one and of the one before
}

// noteStall is called when the loop runs again. The caller must hold p.mu.
func (p *Projector) noteStall(now time.Time, at, length time.Duration) {
	s := &p.status.Stalls
	*s = Stalls{Count: s.Count + 1, Total: s.Total + length, Last: length, At: time.Now(), Preceding: s.At}
	p.core.NoteBreak(view.Break{Since: now.Add(-length), Until: now, IsShort: length < longStallAfter})
	p.core.leases.skipStall(at, length)
}

// NoteBreak tells the rules of a time in which no instance has listened.
func (c *Core) NoteBreak(b view.Break) { c.breaks = c.breaks.With(b) }

// count measures the time since a sign of a process, without journald's breaks.
type count struct {
	from         time.Duration
	wasRestarted bool // by a break since that sign, which happens only once
}

func (c *count) skipStall(at, length, limit time.Duration) {
	switch {
	case c.from == justNow:
	case length >= longStallAfter && !c.wasRestarted && c.from+limit > at-length:
		*c = count{from: at, wasRestarted: true}
	default:
		c.from = min(c.from+length, at)
	}
}

// skipStall leaves a stall out of all counts, since it can't tell a dead process from one that has found no journald.
func (l *leaseTracker) skipStall(at, length time.Duration) {
	for key, leases := range l.leases {
		g := l.view.Group(key.group)
		for _, lease := range leases {
			if g != nil && !lease.expired {
				lease.unrenewed.skipStall(at, length, l.duration(g, lease))
			}
			if _, isStale := l.liveness.Stale[lease.holder]; g != nil && !isStale {
				lease.unheard.skipStall(at, length, time.Duration(g.Policy.Health.StaleAfter))
			}
		}
	}
}

// restartCounts gives the process a full lease and all of health.staleAfter. Its next check may find that it has had them.
func (lease *candidateLease) restartCounts() {
	restarted := count{from: justNow, wasRestarted: true}
	lease.renewedAt, lease.lastSeen, lease.unrenewed, lease.unheard, lease.inherited = justNow, justNow, restarted, restarted, nil
}

// unheardProcesses returns those that have not been heard since their counts were restarted, the leaders
// first. It leaves out those whose silence has long been recorded, or does not matter.
func (l *leaseTracker) unheardProcesses(at time.Duration) []observer.Unheard {
	if !l.watchesHeartbeats || at-l.updatedAt > stallAfter {
		at = l.updatedAt // it has not listened since
	}
	var leaders, others []observer.Unheard
	for key, leases := range l.leases {
		for _, lease := range leases {
			if !lease.unheard.wasRestarted {
				continue
			}
			g, unheardFor := l.view.Group(key.group), at-max(lease.unheard.from, lease.unrenewed.from)
			if g == nil || unheardFor <= 0 || unheardFor > 2*time.Duration(g.Policy.Health.StaleAfter) {
				continue
			}
			u := observer.Unheard{
				Holder: lease.holder, Sequence: l.updatedSequence, For: policy.Duration(unheardFor),
				Revision: l.ownRevision(lease), UnrenewedFor: policy.Duration(at - lease.renewedAt),
			}
			if len(g.LedBy(key.name)) > 0 {
				leaders = append(leaders, u)
			} else if k := g.Candidates[key.name]; k != nil && k.Silent == nil {
				others = append(others, u)
			}
		}
	}
	longestFirst := func(a, b observer.Unheard) int { return cmp.Compare(b.For, a.For) }
	slices.SortFunc(leaders, longestFirst)
	slices.SortFunc(others, longestFirst)
	all := slices.Concat(leaders, others)
	return all[:min(len(all), maxOverdue)]
}

// ownRevision returns the revision of the key if that has a heartbeat of the incarnation, and otherwise 0.
func (l *leaseTracker) ownRevision(lease *candidateLease) uint64 {
	if h := l.heartbeats[candidateKey{lease.holder.Group, lease.holder.Candidate}]; h.Incarnation == lease.holder.Incarnation {
		return h.Revision
	}
	return 0
}

// inherit takes the counts of the instance or the watch before. They stay until a lease has taken them up.
func (l *leaseTracker) inherit(unheard []observer.Unheard) {
	for _, u := range unheard {
		l.inherited[u.Holder] = u
	}
}

// resumeCounts goes on with an inherited count, unless the process has shown a sign since.
//
// A renewal may have been lost with its bucket, just before the last instance stopped. So the lease can expire and
// page by that count, but its terms end before a full lease only if the key still has the same revision.
func (l *leaseTracker) resumeCounts(g *view.Group, lease *candidateLease, at time.Duration) {
	revision := l.ownRevision(lease)
	if u, ok := l.inherited[lease.holder]; ok {
		delete(l.inherited, lease.holder)
		if lease.unheard.wasRestarted && (revision == 0 || revision == u.Revision) && !g.MayShowSignAfter(lease.holder, u.Sequence) {
			from := at - time.Duration(u.For)
			lease.lastSeen, lease.unheard.from, lease.unrenewed.from = from, from, from
			lease.inherited = &inheritedRenewal{revision: u.Revision, at: at - time.Duration(u.UnrenewedFor)}
		}
	}
	if r := lease.inherited; r != nil && revision != 0 && revision == r.revision {
		lease.renewedAt = r.at
	}
}

// inheritedRenewal is the last heartbeat that the instance or the watch before has seen.
type inheritedRenewal struct {
	revision uint64
	at       time.Duration
}
