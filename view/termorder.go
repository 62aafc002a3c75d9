package view

import (
	"fmt"
	"time"

	"github.com/leadership-journal/journald/journal"
)

// A service's grant says "I hold the lock", and may arrive long after that was true. It opens
// a term only if it is newer than the newest one: by the lock's revision, else by the chain of
// predecessors, else by the times of the reports (rule TermOrder).
//
// Times can be wrong, and revisions can begin anew. One late report looks just like either, but
// a former leader falls silent, while the true one goes on reporting. So a session that has only
// lost a comparison stays in doubt, and a further report can put it first (rule Correction).

const (
	// longestDelay is the lag above which reports that keep coming are taken for a wrong clock.
	longestDelay = 5 * time.Minute

	// A holder must report against a higher revision for this long, before revisions count as
	// fallen. One that was deposed, or whose clock is wrong, needs longestDelay.
	revisionsFallAfter = 10 * time.Second
	seriesFallsAfter   = time.Minute // the same for a series of holders
)

// ruling is the place of a claim beside the newest term.
type ruling struct {
	refusal   string // empty if the claim is the newer one
	isGuess   bool   // neither revisions nor predecessors prove it
	hasFallen bool   // it is the newer one despite a lower revision
}

// newestClaim returns the claim of the newest term. One that no service has reported has
// none, so its start stands for it.
func (c *Component) newestClaim() claim {
	session, _ := c.newestTerm()
	if k := c.Evidence.claimOf(session); k != nil {
		return *k
	}
	newest := claim{Session: session}
	if len(c.Terms) > 0 {
		newest.Stated = c.Terms[len(c.Terms)-1]
		newest.Heard = newest.Stated
	}
	return newest
}

// placeClaim compares a claim with the newest term. earlier is the holder's previous report, or nil.
func (f *recordApplier) placeClaim(d *journal.Grant, n, earlier *claim) ruling {
	c, newest := f.component, new(f.component.newestClaim())
	switch {
	case c.hasSeenHigherRevision(&n.Lock):
		return c.placeLowerRevision(n, earlier, newest)
	case n.hasHigherRevision(newest) && (!c.Evidence.hasFallen() || n.Stated >= c.Evidence.FellAt): // else it may be an old one
		return ruling{}
	case newest.Session == "", c.Evidence.descends(n, newest.Session), f.continuesHolding(d, false):
		return ruling{}
	case !n.isBefore(newest), n.showsWrongClock(earlier), f.ignoresTimeOf(n):
		return ruling{isGuess: true}
	}
	return ruling{isGuess: true, refusal: fmt.Sprintf("it is dated %s, before the last report of session %s; "+
		"if %s still leads, it must report again", formatTime(n.reportedAt()), newest.Session, n.Candidate)}
}

// isBefore compares the times of two reports. One in whole seconds, as from a shell, may
// have been made at any time in its second.
func (n *claim) isBefore(other *claim) bool {
	at := n.reportedAt()
	if at.Nanosecond() == 0 {
		return at.Before(other.reportedAt().Truncate(time.Second))
	}
	return at.Before(other.reportedAt())
}

// showsWrongClock reports whether a holder's second report is more likely misdated than late.
// Reports from a buffer arrive together, while those of a wrong clock keep their distance.
func (n *claim) showsWrongClock(earlier *claim) bool {
	switch {
	case earlier == nil:
		return false
	case n.namesPredecessor(), n.hasLock(): // a publisher with evidence is promised more, so it takes both signs
		return n.keepsPaceWith(earlier) && n.lag() > longestDelay
	}
	hasComeAlone := time.Duration(n.Heard-earlier.Heard) >= clockTolerance
	return n.keepsPaceWith(earlier) || (hasComeAlone && min(n.lag(), earlier.lag()) > longestDelay)
}

func (n *claim) keepsPaceWith(earlier *claim) bool {
	return (n.lag() - earlier.lag()).Abs() < min(clockTolerance, time.Duration(n.Stated-earlier.Stated)/2)
}

// ignoresTimeOf reports whether a grant without a named predecessor counts at its arrival.
// It does if the candidate's clock is known to be slow. It also does if the candidate may fold its
// group by older rules, since it would not see the refusal, and so never report again.
func (f *recordApplier) ignoresTimeOf(n *claim) bool {
	k := f.group.Candidates[n.Candidate]
	if k == nil || n.namesPredecessor() || f.component.Evidence.hasFallen() {
		return false
	}
	return k.mayFoldReleasedRules() || (k.Clock != nil && k.Clock.hasLag(n.lag()) && f.view.time.Sub(k.Clock.HeardAt) > 2*clockTolerance)
}

// placeLowerRevision refuses a claim, unless it shows that the lock's store was rebuilt or
// restored. It updates n.Insists.
func (c *Component) placeLowerRevision(n, earlier, newest *claim) ruling {
	// A former leader made all its reports before its successor's was stored. With a right
	// clock it therefore never insists, however late they arrive.
	if successor := c.Evidence.find(func(k *claim) bool { return k.hasHigherRevision(n) }); successor != nil && !newest.hasHigherRevision(n) {
		newest.Heard = max(newest.Heard, successor.Heard) // the successor has no term, since it was over on arrival
	}
	isMisdated := earlier != nil && n.keepsPaceWith(earlier) && n.lag() > longestDelay
	switch {
	case n.Stated <= newest.Heard && !isMisdated:
		n.Insists = 0
	case n.Insists <= newest.Heard:
		n.Insists = n.Heard
	}

	patience := revisionsFallAfter
	if n.HadTerm || n.isFromFuture() || isMisdated {
		patience = longestDelay
	}
	hasInsisted := n.Insists != 0 && time.Duration(n.Heard-n.Insists) >= patience
	isCorroborated := earlier != nil || n.Follows != newest.Session
	isSuccessor := isCorroborated && newest.hasHigherRevision(n) && c.Evidence.descends(n, newest.Session)
	if hasInsisted || isSuccessor || c.Evidence.risesAnew(n, newest) {
		return ruling{isGuess: true, hasFallen: true}
	}
	why := fmt.Sprintf("lock revision %d is lower than one seen before, so somebody was granted it since; "+
		"if the revisions began anew, %s must go on reporting", n.Lock.Revision, n.Candidate)
	return ruling{refusal: why, isGuess: n.Insists != 0 && n.Insists < n.Heard}
}

// risesAnew reports whether a claim is the third of rising revisions that insist against the
// newest term. Short terms show a fall this way, since none lasts until its second report.
func (e *evidence) risesAnew(n, newest *claim) bool {
	insists := func(k *claim) bool { return k.Insists > newest.Heard && !k.HadTerm && !k.isFromFuture() }
	precedes := func(k, next *claim) bool { return insists(k) && next.hasHigherRevision(k) && k.Stated < next.Stated }
	second := e.find(func(k *claim) bool { return precedes(k, n) })
	return insists(n) && second != nil && e.find(func(first *claim) bool {
		return precedes(first, second) && time.Duration(n.Heard-first.Insists) >= seriesFallsAfter
	}) != nil
}

// knownLock returns the highest known revision of a lock's kind, or nil.
func (c *Component) knownLock(lock *journal.Lock) *journal.Lock {
	for i := range c.Locks {
		if lock != nil && c.Locks[i].Kind == lock.Kind {
			return &c.Locks[i]
		}
	}
	return nil
}

func (c *Component) hasSeenHigherRevision(lock *journal.Lock) bool {
	known := c.knownLock(lock)
	return known != nil && lock.Revision < known.Revision
}
