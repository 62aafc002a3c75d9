package view

import (
	"github.com/leadership-journal/journald/journal"
)

// packedClaim is the claim of the newest term, without what the component has anyway. Where
// terms end in order that is all the evidence, and this form takes a tenth of the memory.
type packedClaim struct {
	Stated  timestamp `json:"stated" clock:"-"`
	Heard   timestamp `json:"heard"`
	Event   uint32    `json:"event,omitzero"`
	HasLock bool      `json:"lock,omitzero"` // the first of Component.Locks
	IsOver  bool      `json:"over,omitzero"`
}

// unpackClaim moves a packed claim into the evidence. Call it before the newest term changes.
func (v *View) unpackClaim(c *Component) {
	p := c.Claim
	if p.Heard == 0 {
		return
	}
	k := claim{Stated: p.Stated, Heard: p.Heard, Events: eventHashes{p.Event}, HadTerm: true, IsOver: p.IsOver}
	k.Session, k.Candidate = c.newestTerm()
	if p.HasLock && len(c.Locks) > 0 {
		k.Lock = c.Locks[0]
	}
	if c.Evidence == nil {
		c.Evidence, v.spareEvidence = v.spareEvidence, nil
	}
	c.Claim = packedClaim{}
	c.keepClaim(&k)
}

// packClaim replaces a component's claims if a packed one can say the same.
func (v *View) packClaim(c *Component) {
	e := c.Evidence
	if e == nil || len(e.Claims) != 1 {
		return
	}
	k := &e.Claims[0]
	newest, _ := c.newestTerm()
	hasLock := len(c.Locks) > 0 && c.Locks[0] == k.Lock
	if k.Session != newest || k.Events[1] != 0 || k.hasLock() != hasLock || !c.knowsPredecessorOf(k) {
		return
	}
	c.Claim = packedClaim{Stated: k.Stated, Heard: k.Heard, Event: k.Events[0], HasLock: hasLock, IsOver: k.IsOver}
	e.Claims = e.Claims[:0]
	if e.isEmpty() {
		c.Evidence, v.spareEvidence = nil, e
	}
}

// applyOrderlyGrant opens the term of a grant that is the first, or plainly comes after a revoked
// one, and reports whether it has. It is applyClaim for the usual case, without the unpacking.
func (f *recordApplier) applyOrderlyGrant(d *journal.Grant) bool {
	c := f.component
	isFirst := c.Epoch == 0 && c.Handover == nil && len(c.Sessions)+len(c.Locks) == 0
	if c.Term != nil || c.Evidence != nil || (!c.Claim.IsOver && !isFirst) || d.Follows != "" || c.endedSession(d.Session) != nil {
		return false
	}
	n := f.newClaim(d)
	isNewer := min(n.Stated, n.Heard) >= c.Claim.Stated
	if d.Lock != nil {
		isNewer = c.Claim.HasLock && len(c.Locks) > 0 && c.Locks[0].Kind == d.Lock.Kind && c.Locks[0].Revision < d.Lock.Revision
	}
	if !isFirst && (!isNewer || c.LastEndedTerm() == nil) {
		return false
	}
	c.recordLockRevision(d.Lock)
	c.Claim = packedClaim{}
	f.beginTerm(d, false, originGrant)
	c.Claim = packedClaim{Stated: n.Stated, Heard: n.Heard, Event: n.Events[0], HasLock: d.Lock != nil}
	return true
}
