package search

import (
	"slices"
	"time"
)

// exception is a case that docs/reference/guarantees.md or docs/guides/report-a-lock.md takes out of a promise.
type exception string

const (
	unnoticedLoss    exception = "a former holder still claims the lock"
	concurrentClaims exception = "two claims without revisions are handled together"
	lateGrant        exception = "a single grant from before a rebuild arrives late"
	formerStore      exception = "a revision of the former store delays the holder"
	quickReturn      exception = "a program wins again while its agent is away for less than staleAfter"
	droppedName      exception = "an entry returns for a component that retention has forgotten"
	rebuiltRole      exception = "a rebuilt program looks like a former primary with outdated data"
	oldLock          exception = "a replica has its old lock unheard, after a move to managed elections"
	lateRelease      exception = "after a takeover, a holder's heartbeats arrive for a whole lease before its release"
	unknownLeader    exception = "a journal that has gone back elects beside a leader that it lacks"
	targetAhead      exception = "the target refuses an old copy of the journal"
)

func (j *judge) except(e exception) {
	if !slices.Contains(j.exceptions, e) {
		j.tell("EXCEPTION: %s", e)
		j.exceptions = append(j.exceptions, e)
	}
}

// excuseReturn returns the exception by which the target may show a term after a newer one, or "".
func (j *judge) excuseReturn(t, newer *term) exception {
	isLost, hasDeferred := j.isNewJournal && newer.firstGrantStored == 0, j.route.hasAgent && !newer.isHeld()
	if t.isManaged || newer.isManaged || (t.revision != nil && t.store == newer.store && !isLost && !hasDeferred) {
		return ""
	}
	isNews, goesByTime := t.firstGrantStored > newer.lastGrantStored, t.revision == nil && j.route.sendsGrants
	switch {
	case t.isClaimedAfterItsEnd && (isNews || goesByTime || !newer.isReported() || (t.revision != nil && t.store < newer.store)):
		return unnoticedLoss
	case isNews && t.revision == nil && t.lastClaimArrived < newer.lastGrantStored:
		return concurrentClaims
	case isNews && t.store < newer.store && j.route.sendsGrants && t.lock.noticedStore < newer.store:
		return lateGrant
	}
	return ""
}

// noteRevision is called when a grant is stored. A revision below that of a former store shows journald the rebuild.
func (l *lock) noteRevision(t *term) {
	switch known := l.highestStored; {
	case t.revision == nil:
	case known == nil || t.revision.Revision > known.revision.Revision:
		l.highestStored = t
	case t.store > known.store:
		l.noticedStore = t.store
	}
}

// isReported reports whether a term's holder still has the lock, and can tell journald.
func (t *term) isReported() bool {
	return t.isHeld() && t.replica.canReport()
}

// timeToShow returns the time within which the target must show a holder.
func (j *judge) timeToShow(t *term) time.Duration {
	for _, other := range j.terms {
		isRefusalLost := j.isNewJournal && j.route.sendsGrants // the holder's pauses between its grants have grown meanwhile
		if other.lock == t.lock && other.store < t.store && (isRefusalLost || j.mayPrevail(other, t)) {
			if time.Since(later(t.since, j.allCalmFrom())) > showWithin {
				j.except(formerStore)
			}
			return 15 * time.Minute // five minutes of reports, between which the package candidate waits up to as long
		}
	}
	return showWithin
}

// mayPrevail reports whether journald can't tell that a claim with a revision of a former store is older than a term.
// A lock report has a cursor, which shows that unless the term was not recorded yet, or its holder has fallen silent.
func (j *judge) mayPrevail(former, t *term) bool {
	if former.lastGrantStored <= t.wonAt {
		return false
	}
	isBeforeTerm := t.firstGrantStored == 0 || former.firstGrantStored < t.firstGrantStored
	return j.route.sendsGrants || isBeforeTerm || former.isClaimedAfterItsEnd
}

// hasLateRelease reports whether a managed holder has stopped its work and renews its lease, while the journal has its term as open.
func (j *judge) hasLateRelease(l *lock) bool {
	for _, t := range j.terms {
		if t.lock == l && t.isManaged && t.firstRevokeStored == 0 && t.replica.canReport() && j.breaks > 0 && l.sinceGoodNews > reportEvery {
			return true
		}
	}
	return false
}

// excuseOverlap returns the exception by which a term may begin to work beside another, or "".
func (j *judge) excuseOverlap(first, second *term) exception {
	switch {
	case first.isManaged && !second.isManaged:
		return oldLock
	case !first.isManaged && second.isManaged && (first.number > second.number || first.replica.node.mayStopTil.After(j.switchedAt)):
		return oldLock
	case first.since.Before(j.wentBackAt) && time.Since(j.wentBackAt) < j.lease:
		return unknownLeader
	}
	return ""
}

// noteWayBack is called when an earlier state of the journal serves again.
func (j *judge) noteWayBack(earlier *storage) {
	if j.wentBackAt = time.Now(); j.fence > earlier.log.Sequence() {
		j.lostFence = j.fence
	}
}

func (j *judge) isTargetAhead() bool { return j.lostFence != 0 && j.fence == j.lostFence }
