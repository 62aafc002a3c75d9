package view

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
	v.lendEvidence(c)
	session, candidate := c.newestTerm()
	k := c.addClaim(session) // filled in place, since a copy stalls the processor
	k.Session, k.Candidate, k.HadTerm, k.IsOver = session, candidate, true, p.IsOver
	k.Stated, k.Heard, k.Events[0] = p.Stated, p.Heard, p.Event
	if p.HasLock && len(c.Locks) > 0 {
		k.Lock = c.Locks[0]
	}
	c.Claim = packedClaim{}
}

// lendEvidence spares a claim that will probably be packed again its allocations.
func (v *View) lendEvidence(c *Component) {
	if c.Evidence == nil {
		c.Evidence, v.spareEvidence = v.spareEvidence, nil
	}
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
